metasrv_unit_tests(GROUP gate DEPS metasrv_sim_runs SHARDS 2)

# Whole runs, through the program. The gate has 300 fixed seeds; --twice repeats a tenth in another environment.
set(regressions "${PROJECT_SOURCE_DIR}/sim/seeds/regressions.txt")
metasrv_add_test(sim_hundred_seeds GROUP quick COMMAND metasim --first 1 --seeds 100 --ctest-summary)
metasrv_add_test(sim_two_hundred_seeds GROUP gate COMMAND metasim --first 101 --seeds 200 --twice --ctest-summary)
metasrv_add_test(sim_regressions GROUP quick COMMAND metasim --regressions "${regressions}")
metasrv_add_test(sim_report GROUP gate COMMAND ${Python3_EXECUTABLE} report_test.py $<TARGET_FILE:metasim> NEEDS metasim)
metasrv_add_test(sim_shrink GROUP end-to-end COMMAND ${Python3_EXECUTABLE} shrink_test.py $<TARGET_FILE:metasim> NEEDS metasim)

metasrv_add_test(sim_plant_script GROUP quick COMMAND ${Python3_EXECUTABLE} plant_test.py)
metasrv_add_test(sim_coverage_scripts GROUP gate COMMAND ${Python3_EXECUTABLE} coverage_test.py)
# Only the preset `mutants` applies the plants, so one that no longer applies fails no other build.
if(METASRV_MUTANTS)
  metasrv_add_test(sim_regression_plants GROUP planted-bugs COMMAND metasim --mutants --regressions "${regressions}")
  metasrv_add_test(sim_mutants GROUP planted-bugs NEEDS metasim
                   COMMAND ${Python3_EXECUTABLE} "${PROJECT_SOURCE_DIR}/sim/mutants/hunt.py" $<TARGET_FILE:metasim> "${regressions}" 4000
                   PROPERTIES TIMEOUT 7200)
  metasrv_add_test(sim_renewal GROUP planted-bugs COMMAND ${Python3_EXECUTABLE} renewal_test.py $<TARGET_FILE:metasim> NEEDS metasim)
else()
  metasrv_claim_test_files(renewal_test.py)
endif()
