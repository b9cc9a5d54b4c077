# Writes the identity of the build: cmake -DSOURCE=<tree> -DOUTPUT=<file> -DROCKSDB=<name> -P WriteVersion.cmake
# It runs at every build, and touches the file only if the identity has changed.
file(READ "${SOURCE}/RELEASE" declared)
if(NOT declared MATCHES "\nrelease ([1-9][0-9]*)\n")
  message(FATAL_ERROR "${SOURCE}/RELEASE has no line `release NUMBER`")
endif()
set(RELEASE ${CMAKE_MATCH_1})

# Only the tree's own repository counts: an archive may be unpacked inside another one.
if(declared MATCHES "\ncommit ([0-9a-f]+ [0-9]+)\n")
  set(commit "${CMAKE_MATCH_1}")
elseif(EXISTS "${SOURCE}/.git")
  execute_process(COMMAND git "--git-dir=${SOURCE}/.git" log -1 --no-show-signature "--format=%H %ct" OUTPUT_VARIABLE commit)
endif()
if(NOT commit)
  message(WARNING "The revision is unknown, so the programs will report zeros. Build from a clone with git installed, or from `git archive`.")
  set(commit "0000000000 0")
endif()

string(SUBSTRING "${commit}" 0 10 REVISION)
string(REGEX MATCH " ([0-9]+)" ignored "${commit}")
set(ENV{SOURCE_DATE_EPOCH} ${CMAKE_MATCH_1})
string(TIMESTAMP COMMIT_TIME UTC)
configure_file("${SOURCE}/src/common/version.cc.in" "${OUTPUT}" @ONLY)
