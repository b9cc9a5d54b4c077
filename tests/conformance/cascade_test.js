'use strict';
// kv-semantics.md §16: cascades on the wire. tests/sm/tables has the worked examples up to 32, which need a stopped clock.

const assert = require('node:assert/strict');
const {execFileSync} = require('node:child_process');
const path = require('node:path');
const {after, before, describe, test} = require('node:test');
const {Client, RaftService, connect, grpc} = require('./lib/client');
const {Cluster, adminGet, waitFor} = require('./lib/server');
const {everyRole} = require('./lib/world');
const {status} = grpc;

const TRANSCRIPTS = path.join(__dirname, '../data/cascade-transcripts.tar.xz');
const ALL_KEYS = {key: '', key_end: '\u{10ffff}'};

const setSwitch = (leader, enable) => adminGet(leader, `/v1/features/set?feature=cascade_key&enable=${enable}`);

// A transcript has bytes as text.
const withBytes = (request) => JSON.parse(JSON.stringify(request), (name, value) => (name === 'value' ? Buffer.from(value) : value));

// Gives a message the form in which two sources can be compared: without the time of the proposal and without default values.
function normalized(value, name) {
  if (name === 'data') return Buffer.from(value).toString() || undefined;
  if (value === null || value === false || value === '' || name === 'proposed_at_ms') return undefined;
  if (typeof value !== 'object') return String(value) === '0' && name !== 'executed_branch' ? undefined : String(value);
  if (Array.isArray(value)) return value.length === 0 ? undefined : value.map((item) => normalized(item));
  const members = Object.entries(value).map(([each, member]) => [each, normalized(member, each)]).filter(([, member]) => member !== undefined);
  return name === 'meta' && members.length === 0 ? undefined : Object.fromEntries(members);
}

for (const name of ['cascade-1.jsonl', 'cascade-2.jsonl', 'cascade-3.jsonl']) {
  test(`upstream's transcript ${name} replays with the same answers, events and records`, async (context) => {
    const lines = execFileSync('tar', ['-xOf', TRANSCRIPTS, name], {encoding: 'utf8'}).trim().split('\n').map((line) => JSON.parse(line));
    const cluster = await Cluster.start(1);
    const client = await connect(cluster.nodes[0].address);
    const watch = client.begin('Watch', ALL_KEYS, {deadlineMs: 600_000});
    context.after(() => { watch.call.cancel(); client.close(); return cluster.stop(); });
    await watch.headers();
    let seen = 0;
    for (const [number, line] of lines.slice(0, -1).entries()) {
      const where = `line ${number + 1}: ${JSON.stringify(line.request)}`;
      if (line.call === 'Switch') {
        await setSwitch(cluster.nodes[0], line.request.enable);
        continue;
      }
      const isJson = line.call === 'KvApi';
      const {code, details, reply} = await client.call(line.call, isJson ? {data: JSON.stringify(line.request)} : withBytes(line.request));
      assert.equal(status[code], line.status, `${where}: ${details}`);
      if (code === status.OK) assert.deepEqual(normalized(isJson ? JSON.parse(reply.data) : reply), normalized(line.reply), where);
      else assert.equal(details, line.message, where);
      const {replies} = await watch.replies(seen + line.events.length);
      assert.deepEqual(normalized(replies.slice(seen).map(({event}) => event)), normalized(line.events), where);
      seen += line.events.length;
    }
    assert.deepEqual(normalized((await client.read({ListKV: {prefix: ''}})).replies), normalized(lines.at(-1).listing));
  });
}

const put = (key, more = {}) => ({put: {key, value: Buffer.from('x'), ...more}});
const enable = (key, more = {}) => ({enable_cascade: {owner: {key, ...more}}});
const bind = (key, owner) => ({put_cascade_key: {target: {key}, value: Buffer.from('1'), owner: {key: owner}}});
const remove = (key) => ({delete: {key}});

function admissionAndReads(world) {
  const write = async (operations) => {
    const {code, details, reply} = await world.client.transaction(operations);
    assert.equal(code, status.OK, details);
    return reply.responses;
  };
  const keys = async () => (await world.client.read({ListKV: {prefix: ''}})).replies.map(({key}) => key);
  // Makes the owner `o` with `targets`, leaves the switch at `isOn`, and returns the prefix of the links.
  const prepare = async (targets, isOn) => {
    await setSwitch(world.leader, true);
    const responses = await write([remove('o'), put('o'), enable('o'), ...targets.map((key) => bind(key, 'o'))]);
    await setSwitch(world.leader, isOn);
    return `__fd_cascade/${responses[2].put.current.meta.cascade_id}/`;
  };
  const assertRefused = ({code, details}, expected, text) => assert.deepEqual([code, details], [expected, text]);
  const assertInvalid = (result, text) => assertRefused(result, status.INVALID_ARGUMENT, `InvalidArgument: ${text}`);

  test('33 a cascade operation is refused while the switch is off, also in a branch that cannot run', async () => {
    await prepare([], false);
    assertRefused(await world.client.call('Transaction', {if_then: [put('k')], else_then: [enable('o')]}), status.FAILED_PRECONDITION,
      'cascade operations need the state-machine feature `cascade_key`, which is off; enable it with the admin API ' +
      '`/v1/features/set?feature=cascade_key&enable=true` after every node runs a version that has it');
    assert.deepEqual(await keys(), ['o']);
  });
  test('a follower redirects a KvTransaction before it looks at the switch', async () => {
    await prepare([], false);
    const {code} = await world.client.call('KvTransaction', {branches: [{operations: [enable('o')]}]});
    assert.equal(code, world.leads ? status.FAILED_PRECONDITION : status.UNAVAILABLE);
  });
  test('34 validation comes before the switch', async () => {
    await prepare([], false);
    assertInvalid(await world.client.transaction([enable('o'), bind('a', 'a')]), 'PutCascadeKey source: target and owner are the same key "a"');
  });
  test('35 the empty prefix cannot be deleted', async () => {
    await prepare([], false);
    assertInvalid(await world.client.transaction([{delete_by_prefix: {prefix: ''}}]),
      'DeleteByPrefix "" source: keys under __fd_cascade/ are reserved for cascade links');
  });
  test('36 the two calls name an absent owner differently', async () => {
    await prepare([], true);
    const operations = [{put_cascade_key: {target: {key: 'a'}}}];
    assertInvalid(await world.client.transaction(operations), 'PutCascadeKey source: owner is missing');
    assertInvalid(await world.client.call('KvTransaction', {branches: [{operations}]}), 'PutCascadeKey source: owner key is empty');
  });
  test('37 an owner cannot be required to be absent', async () => {
    await prepare([], true);
    assertInvalid(await world.client.transaction([enable('o', {match_seq: 0})]),
      'EnableCascade source: owner "o" with match_seq=0 must not exist, but an owner must exist');
  });
  test('38 an owner takes its targets along while the switch is off', async () => {
    await prepare(['a', 'b'], false);
    assert.equal((await write([remove('o')]))[0].delete.success, true);
    assert.deepEqual(await keys(), []);
  });
  test('39 a read hides an expired owner, but shows its target and link until the next entry', async () => {
    const links = await prepare(['a'], true);
    await write([put('o', {ttl_ms: 1})]);
    await waitFor('the owner to expire', async () => !(await keys()).includes('o'));
    assert.deepEqual(await keys(), [`${links}a`, 'a']);
    await write([]);
    assert.deepEqual(await keys(), []);
  });
  test('40 each watch gets the deletions in its range', async () => {
    const links = await prepare(['a', 'b'], true);
    const ranges = [[{key: 'b'}, ['b']], [{key: '__fd_', key_end: '__fe'}, [`${links}a`, `${links}b`]], [{key: 'a', key_end: 'z'}, ['o', 'a', 'b']]];
    const watches = ranges.map(([range]) => world.client.begin('Watch', range));
    await Promise.all(watches.map((watch) => watch.headers()));
    await write([remove('o')]);
    for (const [index, [, expected]] of ranges.entries()) {
      const {replies} = await watches[index].replies(expected.length);
      assert.deepEqual(replies.map(({event}) => [event.key, event.current]), expected.map((key) => [key, undefined]));
      watches[index].call.cancel();
    }
  });

  describe('the peer port', () => {
    let peer;
    before(() => { peer = new Client(world.node.raftAddress, {service: RaftService}); });
    after(() => peer.close());
    const errorOf = async (body) => JSON.parse((await peer.call('Forward', {data: JSON.stringify({forward_to_leader: 1, body})})).reply.error);
    const transaction = (request) => ({Write: {cmd: {Transaction: {condition: [], if_then: [{request}], else_then: [], operations: []}}}});
    const invalid = (msg, reason) => ({NetworkError: {InvalidArgument: {msg, source: {typ: null, msg: reason, source: null, context: [], backtrace: null}}}});

    test('refuses the writes that the client port refuses', async () => {
      assert.deepEqual(await errorOf(transaction(null)),
        invalid('forwarded transaction', 'TxnOp has no request: the operation is not known to this server'));
      assert.deepEqual(await errorOf({Write: {cmd: {UpsertKV: {key: 'k', seq: 'Any', value: 'AsIs'}}}}),
        invalid('upsert of key "k"', 'Operation::AsIs is no longer supported'));
      assert.deepEqual(await errorOf(transaction({DeleteByPrefix: {prefix: '_'}})),
        invalid('DeleteByPrefix "_"', 'keys under __fd_cascade/ are reserved for cascade links'));
    });
    test('refuses a cascade operation while the switch is off', async () => {
      await prepare([], false);
      assert.match((await errorOf(transaction({EnableCascade: {owner: {key: 'o', match_seq: null}}}))).DataError.ReadError.msg, /cascade_key/);
    });
    test('refuses a join with an unknown role or an unusable address', async () => {
      const causeOf = async (join) => (await errorOf({Join: {node_id: 9, endpoint: {addr: 'nowhere', port: 1}, ...join}})).DataError.ReadError.source.msg;
      assert.equal(await causeOf({role: 'Voter'}), 'invalid-role');
      assert.equal(await causeOf({endpoint: {addr: 'nowhere', port: 0}}), 'invalid-endpoint');
      assert.equal(await causeOf({raft_tls_advertise_address: 'no port'}), 'invalid-endpoint');
    });
  });
}

describe('a cluster of three', () => everyRole(3, {'admission and reads': admissionAndReads}));
