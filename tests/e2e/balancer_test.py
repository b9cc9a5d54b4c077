"""Runs every command that calls a cluster through one TCP balancer, from a network that has no route to the members and cannot resolve them."""

import concurrent.futures
import contextlib
import ctypes
import json
import os
import random
import socket
import subprocess
import threading
import unittest

from harness import BIN, STABLE_LEADER, TEMPLATE, ClusterTest, free_port, metactl, wait_for, write
from manual_test import commands_of
from names_test import HOSTS, run_with_own_hosts_file

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
OFFLINE = {"init", "raft-dir", "restore", "verify", "import", "filter-tenant", "dump-raft-log-wal", "backup status", "backup verify", "backup prune"}
NEED_THEIR_NODE = {"member force-quorum", "confirm-move"}


def leave_the_network():
    """Moves the calling thread, and the programs that it starts, into a network with nothing but loopback and no host names."""
    assert ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) == 0
    subprocess.run("ip link set lo up && mount --bind /dev/null /etc/hosts", shell=True, check=True)


def copy(source, sink):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def balance(listener, hosts):
    """Passes each connection to a random one of `hosts`, at the listener's port."""
    choices = random.Random(listener.getsockname()[1])
    with contextlib.suppress(OSError):
        while True:
            outer = listener.accept()[0]
            inner = socket.create_connection((choices.choice(hosts), listener.getsockname()[1]))
            for ends in (outer, inner), (inner, outer):
                threading.Thread(target=copy, args=ends, daemon=True).start()


@unittest.skipUnless(HOSTS in os.environ, "needs the right to make a mount namespace")
class Balancer(ClusterTest):
    def setUp(self):
        super().setUp()
        admin, grpc, raft = free_port(), free_port(), free_port()
        self.hosts = [f"127.0.1.{number}" for number in (1, 2, 3, 4)]
        write(os.environ[HOSTS], "".join(f"{host} meta-{host[-1]}\n" for host in self.hosts))
        template = (TEMPLATE.replace('advertise_host = "127.0.0.1"', 'advertise_host = "localhost"').replace('"localhost"', '"meta-{id}"')
                    .replace("127.0.0.1", "127.0.1.{id}").replace("{admin}", str(admin)).replace("{grpc}", str(grpc)) + STABLE_LEADER)
        for number in 1, 2, 3, 4:
            node = self.node(number, single=number == 1, join=[f"meta-1:{raft}"] if number > 1 else (), raft_port=raft, template=template)
            node.start("--backup-url", self.path("archive")).wait_started()
        self.outside = concurrent.futures.ThreadPoolExecutor(1, initializer=leave_the_network)
        self.addCleanup(self.outside.shutdown)
        for port in admin, grpc:
            listener = self.outside.submit(socket.create_server, ("127.0.0.1", port)).result()
            self.addCleanup(listener.close)
            threading.Thread(target=balance, args=(listener, self.hosts), daemon=True).start()
        self.address = f"127.0.0.1:{grpc}"
        self.environment = {**os.environ, "METACTL_ENDPOINTS": self.address, "METACTL_ARCHIVE": self.path("archive")}
        self.unrun = {" ".join((command, below)).strip() for command in commands_of("databend-metactl")
                      for below in commands_of("databend-metactl", command) or [""]}

    def tool(self, command, *arguments):
        self.unrun.discard(command)
        done = self.outside.submit(metactl, *command.split(), *arguments, env=self.environment).result()
        self.assertEqual(0, done.returncode, f"{command}: {done.stderr}")
        return done.stdout

    def json(self, command, *arguments):
        return json.loads(self.tool(command, *arguments, "--json"))

    def first_line(self, command, *arguments):
        self.unrun.discard(command)
        program = [os.path.join(BIN, "databend-metactl"), *command.split(), *arguments]
        with self.outside.submit(subprocess.Popen, program, stdout=subprocess.PIPE, text=True, env=self.environment).result() as process:
            line = process.stdout.readline()
            process.kill()
        return line

    def leader(self):
        return next(member["id"] for member in self.json("member list") if member["role"] == "leader")

    def test_every_command_works(self):
        self.assertEqual(4, self.json("wait-ready")["members"])
        self.use_keys()
        self.read_the_past()
        self.look_closer()
        self.control()
        self.assertEqual(OFFLINE | NEED_THEIR_NODE, self.unrun)

    def use_keys(self):
        self.tool("kv put", "app/a", "1")
        self.tool("upsert", "--key", "app/b", "--value", "2")
        self.assertEqual("1", self.tool("kv get", "app/a"))
        self.assertEqual([ord("2")], self.json("get", "--key", "app/b")["data"])
        self.assertEqual("app/a\t1\napp/b\t2\n", self.tool("kv list", "app/"))
        self.assertEqual("app/a\napp/b\n", self.tool("list", "--prefix", "app/"))
        self.assertEqual("PUT\tapp/a\t1\n", self.first_line("kv watch", "app/", "--initial"))
        self.assertIn("app/a", self.first_line("watch", "--prefix", "app"))
        self.assertEqual(2, self.json("sizes")["all"]["records"])
        self.assertIn("app 2\n", self.tool("keys-layout", "--live"))
        self.assertIn("49", self.tool("lua", "--script", f"print(metactl.to_string(metactl.new_grpc_client('{self.address}'):get('app/a').data[1]))"))
        self.assertIn("2 connections created", self.tool("bench-client-num-conn", "--num", "2"))
        self.assertGreater(self.json("export", "--db", self.path("export.jsonl"))["records"], 2)

    def read_the_past(self):
        before = self.json("backup now")["index"]
        self.tool("kv delete", "app/a")
        self.tool("delete", "--key", "app/b")
        wait_for("the deletions in the archive", lambda: "delete" in self.tool("history", "app/b"))
        self.assertIn("app/a", self.tool("diff", "--from", str(before)))
        self.assertEqual("1", self.tool("kv get", "app/a", "--at", str(before)))
        self.tool("undo", str(json.loads(self.tool("history", "app/a", "--json").splitlines()[-1])["index"]), "--apply")
        self.assertEqual("1", self.tool("kv get", "app/a"))

    def look_closer(self):
        self.assertEqual("serving", self.json("status")["verdict"])
        self.assertEqual(4, len(self.json("member-list")))
        self.assertEqual([1, 2, 3, 4], self.json("top")["nodes"])
        self.assertIn("metasrv_server_is_leader", self.tool("metrics"))
        self.assertEqual([], self.json("bug-report", self.path("report.json"))["missing"])

    def control(self):
        self.assertEqual({"triggered": True}, self.json("trigger-snapshot"))
        for enable, enabled in (("true", ["delete_first"]), ("false", [])) * 3:
            self.assertEqual(enabled, self.json("set-feature", "--feature", "delete_first", "--enable", enable)["enabled"])
        self.assertIn("delete_first", self.json("list-features")["features"])
        for successor in 2, 2, 4, 3:
            self.assertEqual(successor, self.json("transfer-leader", "--to", str(successor))["to"])
            self.assertEqual(successor, self.leader())
        self.assertEqual(self.json("transfer-leader")["to"], self.leader())
        self.tool("wait-ready")
        leader = self.leader()
        self.assertEqual({"id": leader, "can_stop": True}, self.json("member can-stop", f"meta-{leader}"))
        # From here on, only the member that is removed answers.
        others = [host for host in self.hosts if host != f"127.0.1.{leader}"]
        self.hosts[:] = [f"127.0.1.{leader}"]
        self.assertEqual({"removed": leader}, self.json("member remove", f"meta-{leader}", "--yes"))
        self.hosts[:] = others
        wait_for("three members", lambda: len(self.json("member list")) == 3)


if __name__ == "__main__":
    if HOSTS not in os.environ:
        run_with_own_hosts_file()
    unittest.main(verbosity=2)
