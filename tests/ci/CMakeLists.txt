metasrv_add_test(ci_nightly GROUP quick COMMAND ${PYTHON3} nightly_test.py)
metasrv_add_test(ci_hermetic GROUP quick COMMAND ${PYTHON3} hermetic_test.py)
metasrv_add_test(ci_groups GROUP quick COMMAND ${PYTHON3} groups_test.py "${CMAKE_COMMAND}")
metasrv_add_test(ci_vocabulary GROUP quick COMMAND ${PYTHON3} vocabulary_test.py)
