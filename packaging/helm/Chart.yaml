apiVersion: v2
# The name of upstream's chart: the names and selectors of a release stay the same when it changes to this chart.
name: databend-meta
description: A replicated meta service for Databend, with 1, 3 or 5 nodes
type: application
version: 0.1.0
kubeVersion: ">=1.25.0-0"
