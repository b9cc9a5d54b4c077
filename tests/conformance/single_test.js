'use strict';
const {everyRole} = require('./lib/world');

everyRole(1, require('./cases/all'));
