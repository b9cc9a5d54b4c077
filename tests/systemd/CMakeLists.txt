# Tests of the Debian package under real systemd. The script `prepare` builds the containers' root file systems.
metasrv_python_tests(GROUP systemd NEEDS databend-metabench upstream-files NAMES deployment)
metasrv_python_stories(systemd_guides guides_test.py STORIES NewCluster MigratedCluster GROUP systemd NEEDS databend-metabench upstream-files)
set_property(TEST systemd_deployment systemd_guides_new_cluster systemd_guides_migrated_cluster
             APPEND PROPERTY REQUIRED_FILES $<TARGET_OBJECTS:metasrv_static_names>)
