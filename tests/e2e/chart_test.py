"""What the Helm chart renders. Exits with status 77 if helm is missing."""

import json
import os
import tomllib
import unittest

import helm
import pods
from harness import read
from helm import CLOSED, NAME


class Manifests(unittest.TestCase):
    def test_the_chart_passes_the_linter(self):
        for values in ({}, CLOSED):
            helm.run("lint", "--strict", helm.CHART, values=values)

    def test_bad_values_are_refused_by_name(self):
        for values, named in (({"replicaCount": 2}, "replicaCount"), ({"tls": {"secret": "a"}}, "secret"),
                              ({"backup": {"url": "file:///archive/meta"}}, "backup.claimName"),
                              ({"auth": {"secretName": "a", "users": [{"name": "b", "readOnly": True}]}}, "auth.users"),
                              ({"fullnameOverride": "a" * 53}, "fullnameOverride"), ({"image": {"repository": "a"}}, "image.tag")):
            with self.subTest(named), self.assertRaisesRegex(ValueError, named):
                helm.run("template", helm.CHART, values=values)

    def test_the_immutable_fields_are_those_of_upstreams_chart(self):
        spec = helm.render({"takeover": True})["StatefulSet", NAME]["spec"]
        self.assertEqual((NAME, "Parallel"), (spec["serviceName"], spec["podManagementPolicy"]))
        self.assertEqual({"matchLabels": {"app.kubernetes.io/name": "databend-meta", "app.kubernetes.io/instance": "prod"}}, spec["selector"])
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Gi"}}}
        self.assertEqual([{"metadata": {"name": "data"}, "spec": claim}], spec["volumeClaimTemplates"])

    def test_the_service_is_headless_unless_it_has_to_keep_upstreams_cluster_ip(self):
        self.assertEqual("None", helm.render({"takeover": True})["Service", NAME]["spec"]["clusterIP"])
        self.assertNotIn("clusterIP", helm.render({"headless": False})["Service", NAME]["spec"])

    def test_a_takeover_replaces_upstreams_account_and_neither_updates_its_config_map_nor_runs_a_hook(self):
        manifests = helm.render({"takeover": True})
        self.assertEqual("default", manifests["StatefulSet", NAME]["spec"]["template"]["spec"]["serviceAccountName"])
        self.assertNotIn(("ConfigMap", NAME), manifests)
        self.assertNotIn("Job", {kind for kind, _ in manifests})

    def test_services_budget_and_monitor_select_the_nodes_but_not_the_hook(self):
        manifests = helm.render(CLOSED)
        budget = manifests["PodDisruptionBudget", NAME]["spec"]
        self.assertEqual(1, budget["maxUnavailable"])
        for selector in (budget["selector"]["matchLabels"], manifests["PodMonitor", NAME]["spec"]["selector"]["matchLabels"],
                         manifests["Service", NAME]["spec"]["selector"], manifests["Service", f"{NAME}-client"]["spec"]["selector"]):
            self.assertTrue(pods.selects(selector, manifests["StatefulSet", NAME]["spec"]["template"]))
            self.assertFalse(pods.selects(selector, manifests["Job", f"{NAME}-shrink"]["spec"]["template"]))

    def test_the_alerts_name_the_job_of_the_monitor(self):
        manifests = helm.render(CLOSED)
        job = manifests["PodMonitor", NAME]["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["replacement"]
        rules = manifests["PrometheusRule", NAME]["spec"]["groups"][0]["rules"]
        self.assertEqual(read(os.path.join(helm.CHART, "..", "monitoring", "rules.yml")).count("- alert:"), len(rules))
        for rule in rules:
            self.assertIn(f'job="{job}"', rule["expr"])
        self.assertTrue(json.loads(manifests["ConfigMap", f"{NAME}-dashboard"]["data"]["databend-meta.json"])["panels"])

    def test_a_cpu_limit_below_one_core_turns_polling_off(self):
        for limit, polls in (("500m", False), (2, True)):
            config = helm.render({"resources": {"limits": {"cpu": limit}}})["ConfigMap", f"{NAME}-config"]["data"]["databend-meta.toml"]
            self.assertEqual(polls, tomllib.loads(config)["raft_config"]["busy_poll"])


if __name__ == "__main__":
    helm.require()
    unittest.main(verbosity=2)
