'use strict';
// A client of the meta service. Every call ends in a `Result`, whatever its kind and whether it failed. gRPC is @grpc/grpc-js, or
// with METASRV_CLIENT, the path of conformance-client, its C++ library.

const path = require('node:path');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');
const {text} = require('./protobuf');
const {tlsOf} = require('./trust');
const {Channel} = require(process.env.METASRV_CLIENT ? './cpp_channel' : './node_channel');

const PROTO = path.join(__dirname, '../../../src/proto');
// 64-bit numbers as text; what is not on the wire is absent.
const LOADING = {keepCase: true, longs: String, enums: String, bytes: Buffer, includeDirs: [PROTO]};

const PACKAGE = grpc.loadPackageDefinition(loader.loadSync('meta.proto', LOADING)).meta;
const MetaService = PACKAGE.MetaService.service;
const RaftService = PACKAGE.RaftService.service;

const HINT = 'x-databend-meta-leader-grpc-endpoint';
const TOKEN = 'auth-token-bin';
const CLIENT_VERSION = '260304000000';
const CALL_MS = 60_000;
const CHANNEL_OPTIONS = {'grpc.max_receive_message_length': -1, 'grpc.max_send_message_length': -1,
  'grpc.use_local_subchannel_pool': 1, 'grpc.enable_http_proxy': 0};

const asIs = (bytes) => bytes;

// The payload of a handshake: user and password are the fields 2 and 3 (§2.3).
const basicAuth = (username, password) => Buffer.concat([text(2, username), text(3, password)]);

// What became of a call: `code` and `details`, `replies` in order, `headers` (undefined for a Trailers-Only response), `trailers`.
class Result {
  replies = [];
  headers = undefined;

  get reply() {
    return this.replies[0];
  }
  get headerHint() {
    return this.headers?.get(HINT)[0];
  }
  get trailerHint() {
    return this.trailers.get(HINT)[0];
  }
}

// A call that is going on. `call` is the channel's: write(), end() and cancel(); the channel tells what happens. `done` is the
// promise of its Result, which is filled in as things arrive.
class Running {
  constructor() {
    this.result = new Result();
    this.waiting = [];
    this.done = new Promise((resolve) => { this.finish = resolve; });
  }

  onHeaders(headers) {
    this.happened(() => { this.result.headers = headers; });
  }
  onReply(reply) {
    this.happened(() => this.result.replies.push(reply));
  }
  onStatus({code, details, trailers}) {
    this.happened(() => Object.assign(this.result, {code, details, trailers}));
    this.finish(this.result);
  }
  happened(change) {
    change();
    this.waiting = this.waiting.filter(({condition, resolve}) => !(condition(this.result) && (resolve(this.result), true)));
  }

  // Waits until `condition` of the result holds, or fails when the call ends before.
  until(condition) {
    if (condition(this.result)) return Promise.resolve(this.result);
    return new Promise((resolve, reject) => {
      this.waiting.push({condition, resolve});
      this.done.then((result) => reject(new Error(`ended before: ${result.code} ${result.details}`)));
    });
  }
  headers() {
    return this.until((result) => result.headers !== undefined);
  }
  replies(count) {
    return this.until((result) => result.replies.length >= count);
  }
}

class Client {
  // `tls`: PEM of the `authority` to trust and, for mutual TLS, `key` and `certificate`.
  constructor(address, {service = MetaService, tls = tlsOf(address)} = {}) {
    this.service = service;
    this.channel = new Channel(address, tls, CHANNEL_OPTIONS);
    this.token = undefined;
  }

  close() {
    this.channel.close();
  }

  metadata(extra = {}) {
    const metadata = new grpc.Metadata();
    if (this.token) metadata.set(TOKEN, this.token);
    for (const [key, value] of Object.entries(extra)) {
      metadata.remove(key);
      for (const one of [value].flat()) if (one !== undefined) metadata.add(key, one);
    }
    return metadata;
  }

  // Begins a call. Streams of requests stay open unless `requests` are given.
  begin(name, requests, {metadata = {}, deadlineMs = CALL_MS, rawRequest = false, rawReply = false} = {}) {
    const method = {...this.service[name]};
    if (rawRequest) method.requestSerialize = asIs;
    if (rawReply) method.responseDeserialize = asIs;
    const running = new Running();
    const start = {request: method.requestStream ? undefined : requests, metadata: this.metadata(metadata), timeoutMs: deadlineMs};
    running.call = this.channel.begin(method, start, running);
    if (method.requestStream && requests !== undefined) {
      for (const request of requests) running.call.write(request);
      running.call.end();
    }
    return running;
  }

  // A whole call; `requests` is a list for streams of requests.
  call(name, requests = {}, options = {}) {
    return this.begin(name, requests, options).done;
  }

  handshakeRequest({version = CLIENT_VERSION, username = 'root', password = 'xxx', payload} = {}) {
    return {protocol_version: version, payload: payload ?? basicAuth(username, password)};
  }

  handshake(what) {
    return this.call('Handshake', [this.handshakeRequest(what)], {metadata: {[TOKEN]: undefined}});
  }

  // Keeps the token for all later calls.
  async login(what) {
    const result = await this.handshake(what);
    if (result.code !== grpc.status.OK) throw new Error(`handshake: ${result.code} ${result.details}`);
    this.token = result.reply.payload;
    return this;
  }

  kvApi(upsert, options) {
    return this.call('KvApi', {data: JSON.stringify({UpsertKV: upsert})}, options);
  }
  read(request, options) {
    return this.call('KvReadV1', {data: JSON.stringify(request)}, options);
  }
  transaction(ops, options) {
    return this.call('Transaction', {if_then: ops}, options);
  }
  // Writes the puts `putsOf(soon)`, which expire at `soon`: again, with more time, when they had expired before they were there.
  async putUntilSoon(putsOf) {
    for (let delay = 100; ; delay *= 4) {
      const soon = Date.now() + delay;
      const {code, details, reply} = await this.transaction(putsOf(soon).map((put) => ({put})));
      if (code !== grpc.status.OK) throw new Error(`transaction: ${code} ${details}`);
      if (reply.responses.every(({put}) => put.current)) return;
    }
  }
  // Returns the operations that delete all keys under `prefix`. A node refuses the empty one, because it includes the links.
  async deletionsOf(prefix) {
    if (prefix !== '') return [{delete_by_prefix: {prefix}}];
    return (await this.read({ListKV: {prefix}})).replies.map(({key}) => ({delete: {key}}));
  }
  put(key, value, options) {
    return this.transaction([{put: {key, value: Buffer.from(value)}}], options);
  }
}

async function connect(address, options) {
  return new Client(address, options).login();
}

module.exports = {Client, CLIENT_VERSION, HINT, LOADING, MetaService, PACKAGE, PROTO, RaftService, TOKEN, basicAuth, connect, grpc};
