"""The scripts that measure the simulator import its folders `coverage` and `mutants`."""
