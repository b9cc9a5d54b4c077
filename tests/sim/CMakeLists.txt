metasrv_unit_tests(SLOW DEPS metasrv_simulation SHARDS 2)

# Whole runs, through the program: many seeds, a share of them twice in another environment, and the regression seeds.
metasrv_add_test(sim_smoke COMMAND metasim --seeds 300 --twice --ctest-summary)
metasrv_add_test(sim_hundred_seeds_1 QUICK COMMAND metasim --first 1000 --seeds 100 --ctest-summary)
metasrv_add_test(sim_hundred_seeds_2 COMMAND metasim --first 1100 --seeds 100 --ctest-summary)
metasrv_add_test(sim_more_seeds COMMAND metasim --first 1200 --seeds 800 --ctest-summary PROPERTIES TIMEOUT 1200 COST 200)
metasrv_add_test(sim_regressions QUICK COMMAND metasim --regressions ${PROJECT_SOURCE_DIR}/sim/seeds/regressions.txt)
metasrv_add_test(sim_shrink COMMAND ${PYTHON3} shrink_test.py $<TARGET_FILE:metasim> NEEDS metasim)

# The planted bugs: every build checks that they apply, and the preset `mutants` that the simulator finds them.
metasrv_add_test(sim_plants_apply QUICK COMMAND ${PYTHON3} "${PROJECT_SOURCE_DIR}/sim/mutants/plant.py" "${PROJECT_SOURCE_DIR}")
metasrv_add_test(sim_plant_script QUICK COMMAND ${PYTHON3} plant_test.py)
metasrv_add_test(sim_coverage_scripts COMMAND ${PYTHON3} coverage_test.py)
metasrv_add_test(sim_offered_faults QUICK COMMAND ${PYTHON3} offered_faults_test.py)
if(METASRV_MUTANTS)
  metasrv_add_test(sim_mutants COMMAND metasim --mutants --seeds 2000 --regressions ${PROJECT_SOURCE_DIR}/sim/seeds/regressions.txt
                   PROPERTIES TIMEOUT 3600)
endif()
