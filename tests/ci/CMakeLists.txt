metasrv_add_test(ci_nightly GROUP quick COMMAND ${Python3_EXECUTABLE} nightly_test.py)
metasrv_add_test(ci_hermetic GROUP quick COMMAND ${Python3_EXECUTABLE} hermetic_test.py)
metasrv_add_test(ci_groups GROUP quick COMMAND ${Python3_EXECUTABLE} groups_test.py "${CMAKE_COMMAND}")
metasrv_add_test(ci_vocabulary GROUP quick COMMAND ${Python3_EXECUTABLE} vocabulary_test.py)
