add_library(consensus_test_cluster STATIC ../support/raft_cluster.cc)
target_include_directories(consensus_test_cluster PUBLIC "${PROJECT_SOURCE_DIR}")
target_link_libraries(consensus_test_cluster PUBLIC metasrv_consensus PRIVATE metasrv_warnings)

metasrv_unit_tests(SOURCES ../support/script.cc DEPS consensus_test_cluster rapidcheck rapidcheck_gtest)

# Every state of small clusters within bounds; --large goes further.
file(GLOB explore_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/explore/*.cc")
add_executable(consensus_exhaustive exhaustive_main.cc ${explore_sources}
                                    "${PROJECT_SOURCE_DIR}/sim/cli/mutants.cc")
target_include_directories(consensus_exhaustive PRIVATE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(consensus_exhaustive PRIVATE metasrv_warnings consensus_test_cluster)
metasrv_add_test(consensus_exhaustive GROUP gate COMMAND consensus_exhaustive)
# It must be able to fail: a world that loses votes, messages that do not wait for the disk, and, where they are compiled in,
# planted bugs.
metasrv_add_test(consensus_exhaustive_notices_lost_votes GROUP gate COMMAND consensus_exhaustive --bounds elections --plant forgetful
                 PROPERTIES PASS_REGULAR_EXPRESSION "violation: election safety: term [0-9]+ has two leaders")
metasrv_add_test(consensus_exhaustive_notices_early_messages GROUP gate COMMAND consensus_exhaustive --bounds elections --plant impatient
                 PROPERTIES PASS_REGULAR_EXPRESSION "violation: (a candidate's term is|votes are) durable first")
if(METASRV_MUTANTS)
  foreach(mutant old-term-committed-by-count commit-index-not-capped ack-before-fsync vote-before-fsync vote-ignores-log
                 quorum-of-half read-without-quorum every-append-truncates previous-term-not-compared
                 ack-of-whole-log)
    metasrv_add_test(consensus_exhaustive_kills_${mutant} GROUP planted-bugs COMMAND consensus_exhaustive --mutant ${mutant}
                     PROPERTIES PASS_REGULAR_EXPRESSION "violation: ")
  endforeach()
endif()
