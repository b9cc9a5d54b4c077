# Databend's SQL engine and upstream's server, which scripts/install-databend installs with their own interpreter.
set(python "${PROJECT_SOURCE_DIR}/build/databend/bin/python")
metasrv_python_tests(GROUP gate PYTHON "${python}" NAMES objects)
# The restarts run in the gate, and again in the job, which covers every ordinary event.
metasrv_python_test(databend_restart_gate restart_test.py GROUP gate PYTHON "${python}")
metasrv_python_tests(GROUP databend PYTHON "${python}" NAMES
  differential failover guides locks membership names ownership prompt random_undo restart restore stall takeover twin undo)
