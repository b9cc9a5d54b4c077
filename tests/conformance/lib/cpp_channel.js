'use strict';
// A channel that uses gRPC's C++ library. This file encodes the messages, and conformance-client (cpp_client) makes the
// calls.

const {spawn} = require('node:child_process');
const path = require('node:path');
const {Metadata} = require('@grpc/grpc-js');
const protobuf = require('protobufjs');

const ORDERS = new protobuf.Root().loadSync(path.join(__dirname, '../cpp_client/orders.proto'), {keepCase: true});
const [Order, Event] = ['Order', 'Event'].map((name) => ORDERS.lookupType(`conformance.${name}`));
const KIND = ORDERS.lookupEnum('conformance.Kind').values;

const isBinary = (key) => key.endsWith('-bin');
const toHeaders = (metadata) => Object.entries(metadata.toJSON())
  .flatMap(([key, values]) => values.map((value) => ({key, value: Buffer.from(value)})));

function toMetadata({entries}) {
  const metadata = new Metadata();
  for (const {key, value} of entries) metadata.add(key, isBinary(key) ? Buffer.from(value) : Buffer.from(value).toString());
  return metadata;
}

// The conformance-client child process, which all channels share. It keeps Node.js alive only while calls are open, and
// exits when Node.js does.
class Program {
  constructor(file) {
    this.lastId = 0;
    this.calls = new Map();  // call id -> event handlers
    this.process = spawn(file, {stdio: ['pipe', 'pipe', 'inherit']});
    this.process.once('exit', (code, signal) => { throw new Error(`${file} ended: code ${code}, signal ${signal}`); });
    this.process.stdout.on('readable', () => this.read());
    for (const handle of [this.process, this.process.stdin, this.process.stdout]) handle.unref();
  }

  // Sends a control request to the child process. Returns the id of the channel or call that the request refers to.
  order(what, id = ++this.lastId) {
    const bytes = Order.encode({id, ...what}).finish();
    const length = Buffer.alloc(4);
    length.writeUInt32LE(bytes.length);
    this.process.stdin.write(length);
    this.process.stdin.write(bytes);
    return id;
  }

  begin(call, handlers) {
    const id = this.order({begin: call});
    this.calls.set(id, handlers);
    this.process.stdout.ref();
    return id;
  }

  read() {
    const {stdout} = this.process;
    for (;;) {
      this.length ??= stdout.read(4)?.readUInt32LE();
      const bytes = this.length && stdout.read(this.length);
      if (!bytes) return;
      this.length = undefined;
      this.dispatch(Event.decode(bytes));
    }
  }

  dispatch(event) {
    const handlers = this.calls.get(event.call);
    if (event.what === 'status') this.forget(event.call);
    handlers[event.what](event[event.what]);
  }

  forget(id) {
    this.calls.delete(id);
    this.order({close: {}}, id);
    if (this.calls.size === 0) this.process.stdout.unref();
  }
}

let program;

class Channel {
  constructor(address, tls, options) {
    program ??= new Program(process.env.METASRV_CLIENT);
    this.id = program.order({connect: {address, tls, options}});
  }

  close() {
    program.order({close: {}}, this.id);
  }

  // Starts a call and reports its headers, replies and status to `listener`. `request` is for methods that take a
  // single request.
  begin(method, {request, metadata, timeoutMs}, listener) {
    const {path: name, requestStream, responseStream, requestSerialize: encode, responseDeserialize: decode} = method;
    const kind = requestStream ? KIND.STREAMS : responseStream ? KIND.SERVER_STREAM : KIND.UNARY;
    const begin = {channel: this.id, method: name, kind, metadata: toHeaders(metadata), timeout_ms: timeoutMs};
    const id = program.begin(begin, {
      headers: (headers) => listener.onHeaders(toMetadata(headers)),
      reply: (bytes) => listener.onReply(decode(Buffer.from(bytes))),
      status: ({code, details, trailers}) => listener.onStatus(
        {code, details: Buffer.from(details).toString(), trailers: toMetadata(trailers)}),
    });
    // Does nothing once the call has ended.
    const order = (what) => { if (program.calls.has(id)) program.order(what, id); };
    const call = {
      write: (message) => order({write: encode(message)}),
      end: () => order({end: {}}),
      cancel: () => order({cancel: {}}),
    };
    if (!requestStream) {
      call.write(request);
      call.end();
    }
    return call;
  }
}

module.exports = {Channel};
