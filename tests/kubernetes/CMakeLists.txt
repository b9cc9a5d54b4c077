# The chart. Each story has a control plane of its own.
metasrv_python_tests(GROUP kubernetes NAMES chart)
metasrv_python_tests(GROUP kubernetes PYTHON "${PROJECT_SOURCE_DIR}/build/databend/bin/python" NAMES engine)
metasrv_python_stories(kubernetes rollout_test.py STORIES Scaling Faults Manifests EarlierChart GROUP kubernetes)
metasrv_python_stories(kubernetes procedures_test.py STORIES Closing LostVolumes Takeover LargerVolume Bucket GROUP kubernetes
                       NEEDS upstream-files)
