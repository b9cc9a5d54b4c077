# Databend's SQL engine and upstream's server, which scripts/install-databend installs with their own interpreter.
set(python "${PROJECT_SOURCE_DIR}/build/databend/bin/python")
metasrv_python_tests(GROUP gate PYTHON "${python}" NAMES objects)
metasrv_python_tests(GROUP databend PYTHON "${python}" NAMES differential failover ownership prompt random_undo restore takeover undo)
