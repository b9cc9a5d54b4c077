# Where the parts of an installation go; README.md tells why. Absolute paths honour DESTDIR.
include(GNUInstallDirs)
set(programs databend-meta databend-metactl databend-metabench)
install(TARGETS ${programs} RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT system)
if(METASRV_COMPILER_RUNTIME)
  foreach(library libstdc++.so.6 libgcc_s.so.1)
    file(REAL_PATH "${METASRV_COMPILER_RUNTIME}/${library}" file)
    install(FILES "${file}" DESTINATION "${METASRV_INSTALLED_RUNTIME}" RENAME ${library} COMPONENT system)
  endforeach()
endif()
install(FILES systemd/databend-meta.service DESTINATION /lib/systemd/system COMPONENT system)
install(FILES systemd/sysusers.conf DESTINATION lib/sysusers.d RENAME databend-meta.conf COMPONENT system)
install(FILES systemd/tmpfiles.conf DESTINATION lib/tmpfiles.d RENAME databend-meta.conf COMPONENT system)
install(FILES etc/databend-meta.toml DESTINATION share/databend-meta COMPONENT system)
install(DIRECTORY DESTINATION /etc/databend COMPONENT system)
install(DIRECTORY examples/ DESTINATION share/doc/databend-meta/examples COMPONENT system)
install(FILES helm/files/rules.yml helm/files/grafana.json DESTINATION share/doc/databend-meta/monitoring COMPONENT system)
install(CODE "execute_process(COMMAND \"${Python3_EXECUTABLE}\" \"${CMAKE_CURRENT_SOURCE_DIR}/install_docs.py\"
                \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/share/doc/databend-meta\" COMMAND_ERROR_IS_FATAL ANY)" COMPONENT system)
if(METASRV_OPTIMIZED_ROCKSDB)
  set(license /usr/share/doc/librocksdb-dev/copyright)
  install(FILES ${license} DESTINATION share/doc/databend-meta/licenses RENAME librocksdb-dev COMPONENT system)
endif()

# What the programs say about themselves, for `man` and for shells.
function(install_help program kind file)
  get_filename_component(directory "${file}" DIRECTORY)
  install(CODE "
    set(directory \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${directory}\")
    file(MAKE_DIRECTORY \"\${directory}\")
    execute_process(COMMAND \"$<TARGET_FILE:${program}>\" --help-as ${kind} COMMAND_ERROR_IS_FATAL ANY
                    OUTPUT_FILE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${file}\")" COMPONENT system)
endfunction()
foreach(program ${programs})
  install_help(${program} man share/man/man1/${program}.1)
  install_help(${program} bash share/bash-completion/completions/${program})
  install_help(${program} zsh share/zsh/vendor-completions/_${program})
  install_help(${program} fish share/fish/vendor_completions.d/${program}.fish)
endforeach()

# For scripts/package.
install(TARGETS ${programs} RUNTIME DESTINATION . COMPONENT archive EXCLUDE_FROM_ALL)
install(FILES etc/databend-meta.toml DESTINATION . COMPONENT archive EXCLUDE_FROM_ALL)
install(DIRECTORY systemd DESTINATION . COMPONENT archive EXCLUDE_FROM_ALL)
