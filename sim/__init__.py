"""Makes `sim` a package, so that the scripts that measure the simulator can import `sim.coverage` and `sim.mutants`."""
