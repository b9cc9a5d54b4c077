# Unity builds: the sources of a target are compiled in batches, so that each batch parses the standard library, protobuf and
# GoogleTest once. unity_batches.py chooses the batches. The source property SKIP_UNITY_BUILD_INCLUSION compiles a file alone.
option(METASRV_UNITY "Compile the sources of each target in batches" ON)
set(METASRV_UNITY_BATCH_SIZE 100 CACHE STRING "The average number of files in a batch")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC takes an included .cc file for a header, and warns when its classes use its anonymous namespace.
  set(METASRV_UNITY_WARNINGS -Wno-subobject-linkage)
  # These have false positives that depend on inlining (GCC bug 105329), so a new file could break another one of its batch.
  list(APPEND METASRV_UNITY_WARNINGS -Wno-restrict -Wno-error=array-bounds -Wno-error=free-nonheap-object
       -Wno-error=maybe-uninitialized -Wno-error=stringop-overflow -Wno-error=stringop-overread)
  # GCC collects garbage from 128 MiB on, which costs a batch a tenth of its time.
  add_compile_options(--param=ggc-min-heapsize=786432)
endif()

function(metasrv_targets_below directory result)
  get_directory_property(targets DIRECTORY "${directory}" BUILDSYSTEM_TARGETS)
  get_directory_property(subdirectories DIRECTORY "${directory}" SUBDIRECTORIES)
  foreach(subdirectory ${subdirectories})
    metasrv_targets_below("${subdirectory}" below)
    list(APPEND targets ${below})
  endforeach()
  set(${result} ${targets} PARENT_SCOPE)
endfunction()

# The sources of a target that may share a batch: written by hand, and without flags of their own.
function(metasrv_unity_candidates target result)
  get_property(sources TARGET ${target} PROPERTY SOURCES)
  get_property(directory TARGET ${target} PROPERTY SOURCE_DIR)
  list(FILTER sources INCLUDE REGEX "\\.cc$")
  set(candidates)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY "${directory}" NORMALIZE)
    cmake_path(IS_PREFIX PROJECT_BINARY_DIR "${source}" generated)
    get_source_file_property(skipped "${source}" TARGET_DIRECTORY ${target} SKIP_UNITY_BUILD_INCLUSION)
    get_source_file_property(definitions "${source}" TARGET_DIRECTORY ${target} COMPILE_DEFINITIONS)
    if(NOT generated AND NOT skipped AND NOT definitions)
      list(APPEND candidates "${source}")
    endif()
  endforeach()
  set(${result} ${candidates} PARENT_SCOPE)
endfunction()

# metasrv_unity_batch(<target> <batch> <sources>...)
# The sources also join <target>_files, which is not built by default. It gives each of them an entry of its own in
# compile_commands.json, for clang-tidy and editors.
function(metasrv_unity_batch target batch)
  set_source_files_properties(${ARGN} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${batch})
  if(NOT TARGET ${target}_files)
    add_library(${target}_files OBJECT EXCLUDE_FROM_ALL)
    foreach(property COMPILE_DEFINITIONS COMPILE_OPTIONS INCLUDE_DIRECTORIES LINK_LIBRARIES)
      get_property(value TARGET ${target} PROPERTY ${property})
      set_property(TARGET ${target}_files PROPERTY ${property} ${value})
    endforeach()
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
    target_compile_options(${target} PRIVATE ${METASRV_UNITY_WARNINGS})
  endif()
  target_sources(${target}_files PRIVATE ${ARGN})
endfunction()

# Called once, after the last target is declared.
function(metasrv_make_unity_batches)
  metasrv_targets_below("${PROJECT_SOURCE_DIR}" targets)
  set(seen)
  set(shared)
  foreach(target ${targets})
    metasrv_unity_candidates(${target} sources_${target})
    foreach(source ${sources_${target}})
      if(source IN_LIST seen)
        list(APPEND shared "${source}")
      endif()
    endforeach()
    list(APPEND seen ${sources_${target}})
  endforeach()

  set(listing "")
  foreach(target ${targets})
    # CMake keeps one batch name per source, so a source of several targets is compiled alone.
    list(REMOVE_ITEM sources_${target} ${shared})
    if(sources_${target})
      string(APPEND listing "${target};${METASRV_UNITY_BATCH_SIZE};${sources_${target}}\n")
    endif()
  endforeach()

  set(script "${PROJECT_SOURCE_DIR}/cmake/unity_batches.py")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${script}")
  file(WRITE "${PROJECT_BINARY_DIR}/unity_sources.txt" "${listing}")
  execute_process(COMMAND "${Python3_EXECUTABLE}" "${script}" "${PROJECT_SOURCE_DIR}" INPUT_FILE "${PROJECT_BINARY_DIR}/unity_sources.txt"
                  OUTPUT_VARIABLE batches COMMAND_ERROR_IS_FATAL ANY)
  cmake_language(EVAL CODE "${batches}")
endfunction()
