# Databend's SQL engine and upstream's server, which scripts/install-databend installs with their own interpreter.
metasrv_other_python_tests(PYTHON "${PROJECT_SOURCE_DIR}/build/databend/bin/python")
