'use strict';
// Runs all conformance cases over TLS.

const {after} = require('node:test');
const {Certificates, tlsSettings} = require('./lib/certificates');
const {everyRole} = require('./lib/world');

const certificates = new Certificates();
certificates.authority('ca');
certificates.issue('server', 'ca');
after(() => certificates.remove());

const settings = tlsSettings(certificates.file('server.crt'), certificates.file('server.key'));
everyRole(1, require('./cases/all'), {settings, tls: certificates.tls('ca')});
