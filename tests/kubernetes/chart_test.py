"""Tests the manifests that the Helm chart renders. Exits with status 77 if helm is missing."""

import json
import os
import shutil
import tempfile
import tomllib
import unittest

import helm
from harness import databend_meta, read, write
from helm import SECURED, NAME


def pod_of(values):
    return helm.render(values)["StatefulSet", NAME]["spec"]["template"]


def config_text_of(values):
    return pod_of(values)["metadata"]["annotations"]["databend-meta/config"]


def config_of(values):
    return tomllib.loads(config_text_of(values))


def volume_at(path, mount=None, **source):
    return {"extraVolumes": [{"name": "extra", **source}], "extraVolumeMounts": [{"name": "extra", "mountPath": path, **(mount or {})}]}


class Manifests(unittest.TestCase):
    def expect_a_node_to_accept(self, values):
        """Lets the node check the rendered configuration, with stand-ins for the files of the Secrets."""
        with tempfile.TemporaryDirectory() as directory:
            for name in "auth/root", "auth/query", "auth/raft-secret", "backup-key/key":
                os.makedirs(os.path.dirname(f"{directory}/{name}"), exist_ok=True)
                write(f"{directory}/{name}", os.urandom(32).hex())
            write(f"{directory}/meta.toml", config_text_of(values).replace("/etc/databend", directory))
            done = databend_meta("-c", f"{directory}/meta.toml", "--single", "--raft-dir", f"{directory}/raft", "--cmd", "show-config")
        self.assertEqual(0, done.returncode, done.stderr)

    def test_the_chart_passes_the_linter(self):
        for values in ({}, SECURED):
            helm.run("lint", "--strict", helm.CHART, values=values)

    def test_bad_values_are_refused_by_name(self):
        for values, named in (({"replicaCount": 2}, "replicaCount"), ({"tls": {"secret": "a"}}, "secret"),
                              ({"backup": {"url": "file:///archive/meta"}}, "backup.claimName"),
                              ({"auth": {"secretName": "a", "users": [{"name": "b", "readOnly": True}]}}, "auth.users"),
                              ({"auth": {"secretName": "a", "users": [{"name": "b", "statusOnly": True}]}}, "auth.users"),
                              ({"fullnameOverride": "a" * 53}, "fullnameOverride"), ({"image": {"tag": "a"}}, "image.repository")):
            with self.subTest(named), self.assertRaisesRegex(ValueError, named):
                helm.run("template", helm.CHART, values=values)

    def test_a_bucket_needs_a_key_or_the_waiver(self):
        bucket = {"url": "s3://bucket/meta"}
        with self.assertRaisesRegex(ValueError, "backup.keySecretName, or backup.allowUnencrypted"):
            helm.render({"backup": bucket})
        self.assertTrue(config_of({"backup": bucket | {"allowUnencrypted": True}})["backup"]["allow_unencrypted"])

    def test_every_value_of_a_section_that_is_switched_off_is_refused_with_its_switch(self):
        schema = json.loads(read(os.path.join(helm.CHART, "values.schema.json")))["properties"]
        changed = {"users": [{"name": "query"}], "strict": False, "clients": False, "allowUnencrypted": True, "ifEmpty": "restore"}
        for section, switch in ("auth", "secretName"), ("tls", "secretName"), ("backup", "url"):
            for key in schema[section]["properties"].keys() - {switch}:
                with self.subTest(f"{section}.{key}"), self.assertRaisesRegex(ValueError, f"{section}.{switch} is not set.*remove {section}.{key}"):
                    helm.run("template", helm.CHART, values={section: {switch: "", key: changed.get(key, "a")}})

    def test_a_copy_of_the_default_values_renders(self):
        helm.run("template", helm.CHART, "--values", os.path.join(helm.CHART, "values.yaml"))

    def test_values_that_contradict_each_other_are_refused(self):
        directory = {"url": "/archive", "claimName": "shared"}
        for values, named in (({"backup": {"url": "s3://bucket", "keySecretName": "a", "allowUnencrypted": True}}, "remove backup.allowUnencrypted"),
                              ({"backup": directory | {"allowUnencrypted": True}}, "remove backup.allowUnencrypted"),
                              ({"backup": {"url": "S3://bucket"}}, "set backup.keySecretName"),
                              ({"auth": {"secretName": "a", "users": [{"name": "b"}, {"name": "b", "readOnly": True}]}}, "b twice"),
                              ({"auth": {"secretName": "a", "users": [{"name": "b"}, {"name": "raft-secret"}]}}, "be the raft secret"),
                              ({"serviceAccount": {"annotations": {"role": "archive"}}}, "serviceAccount.create")):
            with self.subTest(values), self.assertRaisesRegex(ValueError, named):
                helm.run("template", helm.CHART, values=values)

    def test_a_node_accepts_the_configuration_for_each_form_of_a_listen_address(self):
        for host in "0.0.0.0", "::", "[::]", "::0", "fd00::1", "::ffff:10.0.0.1", "fe80::1%eth0":
            with self.subTest(host):
                self.expect_a_node_to_accept({"listenHost": host})

    def test_a_node_accepts_the_configuration_for_each_form_of_an_archives_url(self):
        for url in ("/archive", "/archive/", "//archive/100%", "file:///archive/meta", "file:/archive/meta", "file://localhost/archive/meta",
                    "FILE://LOCALHOST/archive", "file:///%61rchive/a%20b", "file:///archive/a b", "file:////archive", "/mnt/../archive/meta",
                    "s3://bucket", "S3://bucket/meta?endpoint=http://[::1]:9000&region=eu-central-1"):
            with self.subTest(url):
                self.expect_a_node_to_accept({"backup": {"url": url, "claimName": "shared", "keySecretName": "key"}})
        self.expect_a_node_to_accept({"backup": {"url": "/mnt/nfs/meta"}} | volume_at("/mnt/nfs/", nfs={"server": "a", "path": "/"}))

    def test_a_node_accepts_the_configuration_with_each_waiver(self):
        for strict in True, False:
            self.expect_a_node_to_accept({"auth": {"secretName": "a", "users": [{"name": "query"}], "strict": strict},
                                          "backup": {"url": "s3://bucket", "allowUnencrypted": True}})

    def test_an_archive_that_would_be_lost_with_its_pod_is_refused(self):
        for url, values in (("/archives", {}), ("/archive/../tmp", {}), ("file:///archive/%2e%2e/tmp", {}), ("/%61rchive", {}), ("archive", {}),
                            ("file://archive/meta", {}), ("/data/databend-meta/archive", {}), ("/mnt", volume_at("/mnt", emptyDir={})),
                            ("/archive/a/b", volume_at("/archive/a", emptyDir={})), ("/mnt", volume_at("/mnt", {"readOnly": True}, nfs={}))):
            with self.subTest(url), self.assertRaisesRegex(ValueError, "on no shared storage"):
                helm.run("template", helm.CHART, values=values | {"backup": {"url": url, "claimName": "shared"}})

    def test_the_values_of_an_archive_apply_to_a_url_from_a_variable(self):
        variable = {"name": "METASRV_BACKUP_URL", "valueFrom": {"secretKeyRef": {"name": "archive", "key": "url"}}}
        config = config_of({"env": [variable], "backup": {"keySecretName": "archive", "retention": "30d"}})
        self.assertEqual({"key_file", "retention"}, config["backup"].keys())

    def test_the_immutable_fields_are_those_of_upstreams_chart(self):
        spec = helm.render({"takeover": True})["StatefulSet", NAME]["spec"]
        self.assertEqual((NAME, "Parallel"), (spec["serviceName"], spec["podManagementPolicy"]))
        self.assertEqual({"matchLabels": {"app.kubernetes.io/name": "databend-meta", "app.kubernetes.io/instance": "prod"}}, spec["selector"])
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Gi"}}}
        self.assertEqual([{"metadata": {"name": "data"}, "spec": claim}], spec["volumeClaimTemplates"])

    def test_the_service_is_headless_unless_it_has_to_keep_upstreams_cluster_ip(self):
        self.assertEqual("None", helm.render({"takeover": True})["Service", NAME]["spec"]["clusterIP"])
        self.assertNotIn("clusterIP", helm.render({"headless": False})["Service", NAME]["spec"])

    def test_a_takeover_replaces_upstreams_account_and_does_not_update_its_config_map(self):
        manifests = helm.render({"takeover": True})
        self.assertEqual("default", manifests["StatefulSet", NAME]["spec"]["template"]["spec"]["serviceAccountName"])
        self.assertNotIn(("ConfigMap", NAME), manifests)

    def test_services_budget_and_monitor_select_the_nodes(self):
        manifests = helm.render(SECURED)
        budget = manifests["PodDisruptionBudget", NAME]["spec"]
        self.assertEqual((1, "AlwaysAllow"), (budget["maxUnavailable"], budget["unhealthyPodEvictionPolicy"]))
        for selector in (budget["selector"]["matchLabels"], manifests["PodMonitor", NAME]["spec"]["selector"]["matchLabels"],
                         manifests["Service", NAME]["spec"]["selector"], manifests["Service", f"{NAME}-client"]["spec"]["selector"]):
            self.assertLessEqual(selector.items(), pod_of(SECURED)["metadata"]["labels"].items())

    def test_the_alerts_name_the_job_of_the_monitor(self):
        manifests = helm.render(SECURED)
        job = manifests["PodMonitor", NAME]["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["replacement"]
        rules = manifests["PrometheusRule", NAME]["spec"]["groups"][0]["rules"]
        self.assertEqual(read(os.path.join(helm.CHART, "..", "monitoring", "rules.yml")).count("- alert:"), len(rules))
        for rule in rules:
            self.assertIn(f'job="{job}"', rule["expr"])
        self.assertTrue(json.loads(manifests["ConfigMap", f"{NAME}-dashboard"]["data"]["databend-meta.json"])["panels"])

    def test_a_cpu_limit_below_one_core_turns_polling_off(self):
        for limit, polls in (("500m", False), (2, True)):
            self.assertEqual(polls, config_of({"resources": {"limits": {"cpu": limit}}})["raft_config"]["busy_poll"])

    def test_a_numeric_tag_keeps_its_digits_and_labels_are_valid_for_any_tag(self):
        self.assertEqual("a:20260101", pod_of({"image": {"repository": "a", "tag": 20260101}})["spec"]["containers"][0]["image"])
        labels = helm.render({"image": {"repository": "a", "tag": "1@sha256:" + "0" * 64}})["StatefulSet", NAME]["metadata"]["labels"]
        for value in labels.values():
            self.assertRegex(value, r"\A\w([-.\w]{0,61}\w)?\Z")

    def test_null_removes_any_optional_value_and_switches_no_protection_off(self):
        optional = json.loads(read(os.path.join(helm.CHART, "values.schema.json")))["properties"].keys() - {"replicaCount", "image", "persistence"}
        self.assertIn("stop_wait", config_of(dict.fromkeys(sorted(optional)))["raft_config"])
        config = config_of({"auth": {"secretName": "a", "strict": None, "users": None},
                            "tls": {"secretName": "b", "strict": None, "clients": None, "domain": None}})
        self.assertEqual((True, False), (config["grpc_auth"]["strict"], config["api_tls_optional"]))

    def test_a_service_account_and_extra_containers_reach_the_pod(self):
        values = {"serviceAccount": {"create": True, "annotations": {"role": "archive"}}, "extraContainers": [{"name": "proxy"}]}
        self.assertEqual({"role": "archive"}, helm.render(values)["ServiceAccount", NAME]["metadata"]["annotations"])
        spec = pod_of(values)["spec"]
        self.assertEqual((NAME, ["databend-meta", "proxy"]), (spec["serviceAccountName"], [item["name"] for item in spec["containers"]]))

    def test_the_tool_in_a_pod_has_one_writable_volume_for_its_temporary_state(self):
        for values, volume in ({}, "tmp"), (volume_at("/var/tmp", emptyDir={}), "extra"):
            mounts = pod_of(values)["spec"]["containers"][0]["volumeMounts"]
            self.assertEqual([{"name": volume, "mountPath": "/var/tmp"}], [mount for mount in mounts if mount["mountPath"] == "/var/tmp"])

    def test_a_copy_of_the_chart_works_as_a_dependency(self):
        with tempfile.TemporaryDirectory() as parent:
            shutil.copytree(helm.CHART, os.path.join(parent, "charts", "databend-meta"), symlinks=True)
            dependency = {"name": "databend-meta", "version": "*", "alias": "meta", "condition": "meta.enabled"}
            write(os.path.join(parent, "Chart.yaml"), json.dumps({"apiVersion": "v2", "name": "a", "version": "1.0.0", "dependencies": [dependency]}))
            rendered = helm.run("template", "prod", parent, values={"meta": helm.IMAGE | SECURED | {"enabled": True}})
        self.assertIn("alert: MetaNoLeader", rendered)


if __name__ == "__main__":
    helm.require()
    unittest.main(verbosity=2)
