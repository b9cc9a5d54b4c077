# The Debian package under real systemd. `prepare` makes the roots.
metasrv_python_tests(GROUP systemd NEEDS databend-metabench upstream-files NAMES deployment guides)
set_property(TEST systemd_deployment systemd_guides APPEND PROPERTY REQUIRED_FILES $<TARGET_OBJECTS:metasrv_static_names>)
