file(GLOB test_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_test.cc")
metasrv_test(NAME sim_test OPTIMIZED SOURCES ${test_sources} DEPS metasrv_simulation)

# Whole runs, through the program: many seeds, a share of them twice in another environment, and every seed that ever failed.
add_test(NAME sim_smoke COMMAND metasim --seeds 300 --twice --ctest-summary)
add_test(NAME sim_regressions COMMAND metasim --regressions ${PROJECT_SOURCE_DIR}/sim/seeds/regressions.txt)
find_program(PYTHON3 NAMES python3 REQUIRED)
add_test(NAME sim_shrink COMMAND ${PYTHON3} "${CMAKE_CURRENT_SOURCE_DIR}/shrink_test.py" $<TARGET_FILE:metasim>)
set_tests_properties(sim_smoke sim_regressions sim_shrink PROPERTIES LABELS sim)

# The planted bugs: every build checks that they apply, and the preset `mutants` that the simulator finds them.
add_test(NAME sim_plants_apply COMMAND ${PYTHON3} "${PROJECT_SOURCE_DIR}/sim/mutants/plant.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME sim_plant_script COMMAND ${PYTHON3} "${CMAKE_CURRENT_SOURCE_DIR}/plant_test.py")
set_tests_properties(sim_plants_apply sim_plant_script PROPERTIES LABELS sim)
if(METASRV_MUTANTS)
  add_test(NAME sim_mutants COMMAND metasim --mutants --seeds 2000)
  set_tests_properties(sim_mutants PROPERTIES LABELS sim TIMEOUT 3600)
endif()
