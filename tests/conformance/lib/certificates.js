'use strict';
// Creates certificate authorities, certificates and a server's TLS settings for the tests.

const {execFileSync} = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');

// Keeps certificate authorities and certificates in a temporary directory.
class Certificates {
  constructor() {
    this.directory = fs.mkdtempSync(path.join(os.tmpdir(), 'metasrv-tls-'));
  }
  file(name) {
    return path.join(this.directory, name);
  }
  read(name) {
    return fs.readFileSync(this.file(name));
  }
  run(...args) {
    execFileSync('openssl', args, {cwd: this.directory, stdio: 'pipe'});
  }
  authority(name) {
    this.run('req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2',
      '-subj', `/CN=${name}`, '-keyout', `${name}.key`, '-out', `${name}.crt`);
  }
  issue(name, authority) {
    fs.writeFileSync(this.file(`${name}.ext`), 'subjectAltName=DNS:localhost,IP:127.0.0.1\n');
    this.run('req', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-subj', `/CN=${name}`,
      '-keyout', `${name}.key`, '-out', `${name}.csr`);
    this.run('x509', '-req', '-in', `${name}.csr`, '-CA', `${authority}.crt`, '-CAkey', `${authority}.key`, '-days', '2',
      '-CAcreateserial', '-extfile', `${name}.ext`, '-out', `${name}.crt`);
  }
  // Returns a client's TLS options: the trusted CA and, for mutual TLS, the key and certificate called `name`.
  tls(authority, name) {
    const own = name ? {key: this.read(`${name}.key`), certificate: this.read(`${name}.crt`)} : {};
    return {authority: this.read(`${authority}.crt`), ...own};
  }
  remove() {
    fs.rmSync(this.directory, {recursive: true, force: true});
  }
}

const tlsSettings = (cert, key) => `grpc_tls_server_cert = "${cert}"\ngrpc_tls_server_key = "${key}"\n`;

module.exports = {Certificates, tlsSettings};
