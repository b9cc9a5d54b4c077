'use strict';
// Records which addresses use TLS, so that a test case can connect to any address in the same way.

const known = new Map();  // address -> the `tls` option of Client

const setTls = (address, tls) => known.set(address, tls);
const tlsOf = (address) => known.get(address);

module.exports = {setTls, tlsOf};
