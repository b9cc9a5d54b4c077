# One node and small clusters over hand-made fakes; the simulator covers what goes wrong at random.
add_library(node_test_world STATIC "${PROJECT_SOURCE_DIR}/tests/support/node_world.cc")
target_include_directories(node_test_world PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(node_test_world PUBLIC metasrv_node PRIVATE metasrv_warnings)

metasrv_unit_tests(DEPS node_test_world consensus_test_cluster rapidcheck rapidcheck_gtest SHARDS 2)
