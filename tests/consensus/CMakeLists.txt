add_library(consensus_test_cluster STATIC ../support/raft_cluster.cc)
target_include_directories(consensus_test_cluster PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(consensus_test_cluster PUBLIC metasrv_consensus PRIVATE metasrv_warnings)

metasrv_test(NAME consensus_script_test
             SOURCES script_test.cc ../support/script.cc
             READS_SOURCES script_test.cc
             DEPS consensus_test_cluster)
metasrv_test(NAME consensus_test
             SOURCES paper_test.cc identity_test.cc membership_test.cc catch_up_test.cc read_test.cc lease_test.cc snapshot_test.cc durability_test.cc load_test.cc
                     limits_test.cc progress_test.cc
             DEPS consensus_test_cluster)
metasrv_test(NAME consensus_property_test
             SOURCES quorum_property_test.cc log_property_test.cc random_cluster_test.cc
             DEPS consensus_test_cluster rapidcheck rapidcheck_gtest)

# Every state of small clusters within bounds; --large goes further.
file(GLOB explore_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/explore/*.cc")
add_executable(consensus_exhaustive exhaustive_main.cc ${explore_sources}
                                    "${PROJECT_SOURCE_DIR}/sim/cli/mutants.cc")
target_include_directories(consensus_exhaustive PRIVATE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(consensus_exhaustive PRIVATE metasrv_warnings consensus_test_cluster)
add_test(NAME consensus_exhaustive COMMAND consensus_exhaustive)
# It must be able to fail: a world that loses votes, messages that do not wait for the disk, and, where they are compiled in,
# planted bugs.
add_test(NAME consensus_exhaustive_notices_lost_votes
         COMMAND consensus_exhaustive --bounds elections --plant forgetful)
set_tests_properties(consensus_exhaustive_notices_lost_votes PROPERTIES
                     PASS_REGULAR_EXPRESSION "violation: election safety: term [0-9]+ has two leaders")
add_test(NAME consensus_exhaustive_notices_early_messages
         COMMAND consensus_exhaustive --bounds elections --plant impatient)
set_tests_properties(consensus_exhaustive_notices_early_messages PROPERTIES
                     PASS_REGULAR_EXPRESSION "violation: (a candidate's term is|votes are) durable first")
set(exhaustive_tests consensus_exhaustive consensus_exhaustive_notices_lost_votes
                     consensus_exhaustive_notices_early_messages)
if(METASRV_MUTANTS)
  foreach(mutant old-term-committed-by-count commit-index-not-capped ack-before-fsync vote-before-fsync vote-ignores-log
                 quorum-of-half read-without-quorum every-append-truncates previous-term-not-compared
                 ack-of-whole-log)
    add_test(NAME consensus_exhaustive_kills_${mutant} COMMAND consensus_exhaustive --mutant ${mutant})
    set_tests_properties(consensus_exhaustive_kills_${mutant} PROPERTIES PASS_REGULAR_EXPRESSION "violation: ")
    list(APPEND exhaustive_tests consensus_exhaustive_kills_${mutant})
  endforeach()
endif()
set_tests_properties(${exhaustive_tests} PROPERTIES LABELS consensus TIMEOUT 300)

# SCENARIOS.md names only what exists.
find_program(PYTHON3 NAMES python3 REQUIRED)
add_test(NAME consensus_scenarios COMMAND ${PYTHON3} "${CMAKE_CURRENT_SOURCE_DIR}/check_scenarios.py" "${PROJECT_SOURCE_DIR}")
set_tests_properties(consensus_scenarios PROPERTIES LABELS consensus ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
