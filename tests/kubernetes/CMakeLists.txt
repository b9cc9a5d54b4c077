# Tests of the Helm chart. Each test class listed after STORIES starts its own control plane.
metasrv_python_tests(GROUP kubernetes NAMES chart)
metasrv_python_tests(GROUP kubernetes PYTHON "${PROJECT_SOURCE_DIR}/build/databend/bin/python" NAMES engine)
metasrv_python_stories(kubernetes rollout_test.py STORIES Scaling Faults Manifests PreviousRelease GROUP kubernetes)
metasrv_python_stories(kubernetes procedures_test.py STORIES Securing LostVolumes Takeover LargerVolume Bucket GROUP kubernetes
                       NEEDS upstream-files)
