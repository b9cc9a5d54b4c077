'use strict';
// A channel that uses @grpc/grpc-js.

const grpc = require('@grpc/grpc-js');

class Channel {
  constructor(address, tls, options) {
    const credentials = tls ? grpc.credentials.createSsl(tls.authority, tls.key, tls.certificate)
      : grpc.credentials.createInsecure();
    // Node.js refuses an IP address as the server name of TLS.
    const name = tls ? {'grpc.ssl_target_name_override': 'localhost'} : {};
    this.client = new grpc.Client(address, credentials, {...name, ...options});
  }

  close() {
    this.client.close();
  }

  // Starts a call and reports its headers, replies and status to `listener`. `request` is for methods that take a
  // single request.
  begin(method, {request, metadata, timeoutMs}, listener) {
    const {path, requestStream, responseStream, requestSerialize: encode, responseDeserialize: decode} = method;
    const options = {deadline: Date.now() + timeoutMs};
    const done = (error, reply) => { if (!error) listener.onReply(reply); };
    const kinds = {
      unary: () => this.client.makeUnaryRequest(path, encode, decode, request, metadata, options, done),
      server: () => this.client.makeServerStreamRequest(path, encode, decode, request, metadata, options),
      client: () => this.client.makeClientStreamRequest(path, encode, decode, metadata, options, done),
      bidi: () => this.client.makeBidiStreamRequest(path, encode, decode, metadata, options),
    };
    const call = requestStream ? (responseStream ? kinds.bidi() : kinds.client())
      : (responseStream ? kinds.server() : kinds.unary());
    call.on('metadata', (headers) => listener.onHeaders(headers));
    call.on('status', ({code, details, metadata: trailers}) => listener.onStatus({code, details, trailers}));
    if (responseStream) {
      call.on('data', (reply) => listener.onReply(reply));
      call.on('error', () => {});  // the 'status' event already reports the error
    }
    return call;
  }
}

module.exports = {Channel};
