metasrv_test(NAME io_sim_test
             SOURCES world_test.cc draws_test.cc clock_test.cc power_cut_test.cc network_test.cc
                     determinism_test.cc streams_test.cc routed_streams_test.cc
             DEPS metasrv_io_sim)
