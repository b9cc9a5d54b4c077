# The chart. Each story has a control plane of its own.
metasrv_python_test(kubernetes_chart chart_test.py)
metasrv_python_test(kubernetes_scaling rollout_test.py ARGUMENTS Scaling)
metasrv_python_test(kubernetes_faults rollout_test.py ARGUMENTS Faults)

metasrv_python_test(kubernetes_manifests rollout_test.py NIGHTLY ARGUMENTS Manifests)
metasrv_python_test(kubernetes_earlier_chart rollout_test.py NIGHTLY ARGUMENTS EarlierChart)
foreach(story Closing LostVolumes Takeover LargerVolume Bucket)
  string(REGEX REPLACE "([A-Z])" "_\\1" name "kubernetes${story}")
  string(TOLOWER "${name}" name)
  metasrv_python_test(${name} procedures_test.py NIGHTLY ARGUMENTS ${story} NEEDS upstream-files)
endforeach()
metasrv_python_test(kubernetes_engine engine_test.py NIGHTLY PYTHON "${PROJECT_SOURCE_DIR}/build/databend/bin/python")
