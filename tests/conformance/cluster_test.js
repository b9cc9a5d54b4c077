'use strict';
const {everyRole} = require('./lib/world');

// A stall of the machine of up to 5 s causes no election.
everyRole(3, require('./cases/all'), {raftSettings: 'heartbeat_interval = 2500'});
