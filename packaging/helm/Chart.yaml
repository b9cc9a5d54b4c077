apiVersion: v2
# The name of upstream's chart: the names and selectors of a release stay the same when it changes to this chart.
name: databend-meta
description: A replicated meta service for Databend, with 1, 3 or 5 nodes
type: application
# Both follow the file RELEASE, which tests/e2e/version_test.py checks. `scripts/package --chart` adds the revision.
version: 0.8.0
appVersion: 1.2.934-cpp.8
kubeVersion: ">=1.25.0-0"
