"""What packaging/ installs: the layout, configurations that load, a unit that names what is there, an archive that runs."""

import configparser
import glob
import json
import os
import re
import subprocess
import tempfile
import unittest

import main_jobs
from harness import PATIENCE_SECONDS, databend_meta, free_port, make_archive, read, write

BUILD = os.environ["METASRV_BUILD"]
CMAKE = os.environ["METASRV_CMAKE"]
EXAMPLE = "usr/share/databend-meta/databend-meta.toml"
LINK_STATIC = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "scripts", "packaging", "link-static")


def do_main_jobs(test, programs):
    """Runs a node, the tool and the benchmark from the directory `programs`."""
    directory = test.enterContext(tempfile.TemporaryDirectory(prefix="metasrv-e2e-"))
    address = f"127.0.0.1:{free_port()}"
    ports = ["--grpc-api-address", address, "--raft-api-port", str(free_port()), "--admin-api-address", f"127.0.0.1:{free_port()}"]
    node = test.enterContext(subprocess.Popen([f"{programs}/databend-meta", "--single", *ports], cwd=directory))
    test.addCleanup(node.kill)
    done = subprocess.run(["bash", "-ec", main_jobs.TOOL + main_jobs.BENCHMARK], capture_output=True, text=True, timeout=5 * PATIENCE_SECONDS,
                          env={"PATH": f"{programs}:/usr/bin:/bin", "TMPDIR": directory, "ADDRESS": address})
    test.assertEqual(0, done.returncode, done.stdout + done.stderr)
    node.terminate()
    test.assertEqual(0, node.wait(PATIENCE_SECONDS))


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.TemporaryDirectory(prefix="metasrv-e2e-")
        cls.root = cls.directory.name
        subprocess.run([CMAKE, "--install", BUILD, "--prefix", "/usr", "--component", "system"], check=True, capture_output=True,
                       env={**os.environ, "DESTDIR": cls.root})

    @classmethod
    def tearDownClass(cls):
        cls.directory.cleanup()

    def config(self, path, *flags):
        result = databend_meta("-c", os.path.join(self.root, path), *flags, "--cmd", "show-config")
        self.assertEqual(0, result.returncode, result.stderr)
        return json.loads(result.stdout.removeprefix("config:\n"))

    def test_every_file_is_where_the_guides_expect_it(self):
        for path in ("usr/bin/databend-meta", "usr/bin/databend-metactl", EXAMPLE, "lib/systemd/system/databend-meta.service",
                     "usr/lib/sysusers.d/databend-meta.conf", "usr/lib/tmpfiles.d/databend-meta.conf"):
            self.assertTrue(os.path.isfile(os.path.join(self.root, path)), path)
        self.assertTrue(os.access(os.path.join(self.root, "usr/bin/databend-meta"), os.X_OK))

    def test_the_programs_do_their_main_jobs(self):
        do_main_jobs(self, os.path.join(self.root, "usr/bin"))

    def test_the_programs_need_only_debians_libraries_and_those_of_their_installation(self):
        for program in glob.glob(os.path.join(self.root, "usr/bin/*")):
            libraries = dict(re.findall(r"(\S+) => (\S+)", subprocess.check_output(["ldd", program], text=True)))
            self.assertIn("libstdc++.so.6", libraries)
            for path in map(os.path.realpath, libraries.values()):
                if not path.startswith(os.path.realpath(self.root)):
                    owner = subprocess.run(["dpkg-query", "--search", "*" + path.removeprefix("/usr")], capture_output=True)
                    self.assertEqual(0, owner.returncode, f"no package of Debian has {path}")

    def test_no_configuration_is_supplied_or_overwritten(self):
        self.assertEqual([os.path.join(self.root, "etc/databend")], glob.glob(os.path.join(self.root, "etc/**/*"), recursive=True))

    def test_the_unit_runs_the_installed_server_as_the_guides_say(self):
        unit = configparser.ConfigParser(interpolation=None)
        unit.optionxform = str
        unit.read(os.path.join(self.root, "lib/systemd/system/databend-meta.service"))
        service = unit["Service"]
        self.assertEqual("/usr/bin/databend-meta --config-file /etc/databend/databend-meta.toml", service["ExecStart"].splitlines()[-1])
        self.assertEqual(("databend", "on-failure", "-/etc/default/databend-meta"),
                         (service["User"], service["Restart"], service["EnvironmentFile"]))
        self.assertIn("kill -HUP", service["ExecReload"])
        self.assertEqual("CAP_NET_BIND_SERVICE", service["AmbientCapabilities"], "ports below 1024 can be configured")
        owned = read(os.path.join(self.root, "usr/lib/tmpfiles.d/databend-meta.conf"))
        config = self.config(EXAMPLE)
        for directory in (config["service"]["raft_config"]["raft_dir"], config["log"]["file"]["dir"]):
            self.assertIn(f"d {directory} :0750 :databend :databend\n", owned)

    def test_the_default_configuration_is_one_node_on_the_usual_ports(self):
        config = self.config(EXAMPLE)
        raft = config["service"]["raft_config"]
        self.assertEqual(("127.0.0.1:28002", 9191, "localhost", 28004, 0, True, []),
                         (config["admin"]["api_address"], config["service"]["grpc"]["listen_port"],
                          config["service"]["grpc"]["advertise_host"], raft["raft_api_port"], raft["id"], raft["single"],
                          raft["join"]))
        self.assertEqual(("127.0.0.1", "127.0.0.1"), (config["service"]["grpc"]["listen_host"], raft["raft_listen_host"]))
        self.assertEqual(("WARN", "text", "/var/log/databend"),
                         tuple(config["log"]["file"][key] for key in ("level", "format", "dir")))

    def test_the_examples_are_three_nodes_of_one_cluster(self):
        files = sorted(glob.glob(os.path.join(self.root, "usr/share/doc/databend-meta/examples/*.toml")))
        nodes = [self.config(path)["service"]["raft_config"] for path in files]
        self.assertEqual([(number, True, ["meta-1:28004", "meta-2:28004", "meta-3:28004"]) for number in (1, 2, 3)],
                         [(node["id"], node["bootstrap_if_empty"], node["join"]) for node in nodes])
        self.assertEqual(["meta-1", "meta-2", "meta-3"], [node["raft_advertise_host"] for node in nodes])
        self.assertEqual(1, len({node["cluster_name"] for node in nodes}))


class Archive(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.place = tempfile.TemporaryDirectory(prefix="metasrv-e2e-")
        cls.archive = make_archive(cls.place.name)
        cls.directory = os.path.join(cls.place.name, "databend")
        os.mkdir(cls.directory)
        subprocess.run(["tar", "xzf", cls.archive], check=True, cwd=cls.directory)

    @classmethod
    def tearDownClass(cls):
        cls.place.cleanup()

    def test_the_archive_holds_programs_that_need_nothing_of_the_machine(self):
        self.assertRegex(self.archive, r"/databend-v[^/]+-unknown-linux-musl\.tar\.gz\Z")
        programs = [entry.path for entry in os.scandir(self.directory) if entry.is_file() and os.access(entry.path, os.X_OK)]
        self.assertLessEqual({"databend-meta", "databend-metactl"}, {os.path.basename(program) for program in programs})
        for program in programs:
            headers = subprocess.run(["readelf", "--wide", "--program-headers", "--dynamic", program], capture_output=True, text=True,
                                     check=True).stdout
            self.assertIn("DYNAMIC", headers)
            self.assertNotIn("INTERP", headers, f"{program} asks for a loader")
            self.assertNotIn("(NEEDED)", headers, f"{program} asks for a shared library")
            version = subprocess.run([program, "--version"], capture_output=True, text=True, timeout=60)
            self.assertEqual((0, ""), (version.returncode, version.stderr))

    def test_the_programs_do_their_main_jobs(self):
        do_main_jobs(self, self.directory)

    def test_the_archive_brings_the_unit(self):
        self.assertIn("Type=notify", read(os.path.join(self.directory, "systemd/databend-meta.service")))

    def test_the_archive_brings_the_license_of_every_library_that_is_in_it(self):
        self.assertLessEqual({"libc6-dev", "gcc", "libgrpc-dev", "librocksdb-dev", "libssl-dev", "libspdlog-dev",
                              "libsimdjson-dev", "prometheus-cpp-dev", "libcurl4-openssl-dev"},
                             set(os.listdir(os.path.join(self.directory, "licenses"))))

    def test_the_archive_lists_the_version_of_every_library_that_is_in_it(self):
        listed = dict(line.split() for line in read(os.path.join(self.directory, "libraries.txt")).splitlines()[1:])
        self.assertLessEqual({"glibc", "grpc", "rocksdb", "curl", "spdlog", "nlohmann-json3", "cli11", "zlib"}, set(listed))
        self.assertNotIn("googletest", listed)
        with open(os.path.join(self.directory, "databend-meta"), "rb") as program:
            self.assertTrue(f"OpenSSL {listed['openssl'].partition('-')[0]} ".encode() in program.read(), listed["openssl"])


class StaticLink(unittest.TestCase):
    """Links a small program as scripts/package links the real ones."""

    def setUp(self):
        self.build = self.enterContext(tempfile.TemporaryDirectory(prefix="metasrv-e2e-"))
        self.program = f"{self.build}/static"
        self.shell("""
            objects=src/bin/CMakeFiles/metasrv_static_names.dir
            mkdir -p $objects
            c++ -x c++ -c /dev/null -o $objects/static_names.cc.o
            printf '#include <condition_variable>\\nint main() { std::condition_variable unused; }' | c++ -x c++ -c - -o main.o
        """)

    def shell(self, script):
        subprocess.run(["bash", "-ec", script], cwd=self.build, check=True)

    def link(self, flags=""):
        write(f"{self.build}/build.ninja", "rule compile\n  command = c++ -o $out -c main.cc\n"
                                           f"rule link\n  command = : && c++ {flags} $in -o $out && :\n"
                                           "build main.o: compile\nbuild src/bin/small: link main.o\n")
        return subprocess.run([LINK_STATIC, self.build, "small", self.build, self.program], capture_output=True, text=True)

    def test_a_function_that_only_libstdcxx_calls_is_in_the_program(self):
        done = self.link()
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual(0, subprocess.run([self.program]).returncode)

    def test_a_compiler_that_adds_a_library_search_path_gives_a_program_that_starts(self):
        self.shell("c++ -dumpspecs | sed -n '/^.link_command:/,$p' | sed '2s,$, -rpath /opt/lib,' >conda.specs")
        self.assertEqual(0, self.link("-specs=conda.specs").returncode)
        self.assertEqual(0, subprocess.run([self.program]).returncode)

    def test_the_link_fails_if_no_library_has_a_weak_symbol_of_libstdcxx(self):
        self.shell("""
            cp "$(c++ -print-file-name=libstdc++.a)" .
            echo 'extern "C" [[gnu::weak]] void in_no_library(); void Call() { in_no_library(); }' | c++ -x c++ -c - -o weak.o
            ar r libstdc++.a weak.o
        """)
        done = self.link(f"-B{self.build}")
        self.assertEqual(1, done.returncode)
        self.assertIn("in_no_library", done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
