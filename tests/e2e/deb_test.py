"""Installs, upgrades, removes and purges the Debian package in a private copy of this system."""

import os
import re
import subprocess
import textwrap
import unittest

import main_jobs
from harness import BIN, ClusterTest, read, write

PACKAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "scripts", "package")
POSTRM = os.path.join(os.path.dirname(PACKAGE), "..", "packaging", "debian", "postrm")
VERSION = subprocess.run([os.path.join(BIN, "databend-meta"), "--help-as", "man"], capture_output=True, text=True,
                         check=True).stdout.partition("databend\\-meta ")[2].partition('"')[0].replace("\\-", "-")

# This script runs /script in an overlay of the root file system whose writes go to memory, so it leaves nothing behind. It runs in a private network
# namespace, so the default ports are free.
OVERLAY_SCRIPT = """
    set -e
    mount -t tmpfs tmpfs "$1"
    mkdir "$1/upper" "$1/work" "$1/root"
    mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"
    mount -t proc proc "$1/root/proc"
    mount --rbind /dev "$1/root/dev"
    mount -t tmpfs tmpfs "$1/root/run"
    mkdir "$1/root/packages"
    find "$2" -maxdepth 1 -name '*.deb' -exec cp {} "$1/root/packages" ';'
    cp "$3" "$1/root/packages"
    ip link set lo up 2>/dev/null || python3 -c 'import fcntl, socket, struct
fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sH14x", b"lo", 0x41))'
    exec chroot "$1/root" /bin/bash -e "/script"
"""


CAN_UNSHARE = subprocess.run(["unshare", "--mount", "--net", "true"], capture_output=True).returncode == 0


@unittest.skipUnless(CAN_UNSHARE, "a copy of the system is made by root, and not in a container that forbids it")
class DebTest(ClusterTest):
    def package(self):
        made = subprocess.run([PACKAGE, "--no-build", "--deb", self.directory], capture_output=True, text=True,
                              env={**os.environ, "DPKG_DEB_COMPRESSOR_LEVEL": "0"})  # The fastest level of xz.
        self.assertEqual(0, made.returncode, made.stderr)
        return made.stdout.strip()

    def next_version(self, package):
        """Builds a copy of `package` with a later version number, and returns its path."""
        content, later = self.path("content"), package.replace(VERSION, VERSION + "+next")
        subprocess.run(["dpkg-deb", "--raw-extract", package, content], check=True)
        control = os.path.join(content, "DEBIAN", "control")
        write(control, read(control).replace(f"Version: 1:{VERSION}", f"Version: 1:{VERSION}+next"))
        subprocess.run(["dpkg-deb", "-Znone", "--root-owner-group", "--build", content, later], check=True, stdout=subprocess.DEVNULL)
        return later

    def run_in_copy(self, script):
        """Runs `script` as root in the private copy of the system, and returns its output."""
        os.makedirs(self.path("copy"), exist_ok=True)
        write(self.path("script"), textwrap.dedent(script))
        outside = OVERLAY_SCRIPT.replace('exec chroot', f'cp "{self.path("script")}" "$1/root/script"; exec chroot')
        done = subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "bash", "-c", outside, "bash",
                               self.path("copy"), self.directory, POSTRM], capture_output=True, text=True, timeout=300)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def test_installed_upgraded_removed_and_purged(self):
        first = self.package()
        second = self.next_version(first)
        self.assertRegex(first, rf"/databend-meta_{re.escape(VERSION)}_\w+\.deb\Z")
        output = self.run_in_copy(f"""
            export DEBIAN_FRONTEND=noninteractive
            config=/etc/databend/databend-meta.toml
            start() {{
              setpriv --reuid databend --regid databend --clear-groups databend-meta --config-file $config >/dev/null &
              for i in $(seq 300); do databend-metactl status >/dev/null 2>&1 && return; sleep 0.1; done
              exit 1
            }}
            stop() {{ kill %1; wait %1; }}
            install() {{ apt-get install -q -y /packages/$1 >/dev/null; }}
            install {os.path.basename(first)}
            echo "after the installation: $(find /etc/databend /etc/systemd/system -name 'databend-meta*')"
            cp /usr/share/databend-meta/databend-meta.toml /etc/databend
            touch /etc/default/databend-meta
            start
            databend-metactl upsert --key kept --value before >/dev/null
            stop
            sed -i 's/^# One node/# Edited. One node/' $config
            install {os.path.basename(second)}
            echo "edited: $(grep -c Edited $config)"
            start
            echo "after the upgrade: $(databend-metactl get --key kept 2>/dev/null)"
            stop
            apt-get remove -q -y databend-meta >/dev/null
            echo "after the removal: $(ls -d /var/lib/databend/raft/df_meta $config /usr/bin/databend-meta 2>/dev/null | xargs)"
            apt-get purge -q -y databend-meta 2>&1
            left=$(ls -d /var/lib/databend/raft/df_meta /var/log/databend /etc/databend /etc/default/databend-meta 2>/dev/null | xargs)
            echo "after the purge: $left"
        """)
        self.assertIn("after the installation: \n", output)
        self.assertIn("edited: 1\n", output)
        self.assertRegex(output, r'after the upgrade: \{"seq":1,.*"data":\[98,101,102,111,114,101\]\}\n')
        self.assertIn("after the removal: /etc/databend/databend-meta.toml /var/lib/databend/raft/df_meta\n", output)
        self.assertIn("the data in /var/lib/databend/raft stays", output)
        self.assertIn("after the purge: /var/lib/databend/raft/df_meta\n", output)

        self.check_content()

    def test_the_programs_do_their_main_jobs(self):
        self.run_in_copy(f"""
            DEBIAN_FRONTEND=noninteractive apt-get install -q -y /packages/{os.path.basename(self.package())}
            test ! -e /usr/lib/databend-meta
            setpriv --reuid databend --regid databend --clear-groups databend-meta -c /usr/share/databend-meta/databend-meta.toml &
            {main_jobs.TOOL}
            {main_jobs.BENCHMARK}
            kill %1
            wait %1
        """)

    def test_a_purge_leaves_data_the_audit_trail_and_the_files_of_other_programs(self):
        log = "/var/log/databend/databend-meta-0@foo_cluster.2026-01-01-00.0"
        kept = ["/etc/databend/databend-query.toml", "/var/lib/databend/data/1/block.parquet", "/var/lib/databend/raft/df_meta/VERSION",
                f"{log}.audit.log", "/var/log/databend/databend-query.log"]
        output = self.run_in_copy(f"""
            for file in {" ".join(kept)} {log}.log; do install -D /dev/null $file; done
            sh /packages/postrm purge
            find /etc/databend /var/lib/databend /var/log/databend -type f
        """)
        self.assertEqual(kept, sorted(output.split()))

    def test_a_purge_leaves_an_empty_directory_of_another_package(self):
        output = self.run_in_copy("""
            mkdir -p /query/DEBIAN /query/var/log/databend /var/lib/databend/raft
            printf '%s\\n' 'Package: databend-query' 'Version: 1' 'Architecture: all' 'Maintainer: x' 'Description: x' >/query/DEBIAN/control
            dpkg-deb --build /query /query.deb >/dev/null
            dpkg --install /query.deb >/dev/null
            sh /packages/postrm purge
            find /var/lib /var/log -maxdepth 1 -name databend
        """)
        self.assertEqual(["/var/log/databend"], output.split())

    def check_content(self):
        """Checks that the package has manual pages and completions, and that its only conffile exempts the unit from needrestart."""
        conffile = self.path("content" + read(self.path("content/DEBIAN/conffiles")).strip())
        verdict = f'do "{conffile}"; print map {{ $nrconf{{override_rc}}{{$_}} }} ' \
                  'grep { "databend-meta.service" =~ $_ } keys %{$nrconf{override_rc}}'
        self.assertEqual("0", subprocess.run(["perl", "-e", verdict], capture_output=True, text=True, check=True).stdout)
        self.assertIn("\nopenssl ", read(self.path("content/usr/share/doc/databend-meta/libraries.txt")))
        for program in ("databend-meta", "databend-metactl", "databend-metabench"):
            for file in (f"man/man1/{program}.1.gz", f"bash-completion/completions/{program}", f"zsh/vendor-completions/_{program}",
                         f"fish/vendor_completions.d/{program}.fish"):
                self.assertGreater(os.path.getsize(self.path(f"content/usr/share/{file}")), 100, file)


if __name__ == "__main__":
    unittest.main(verbosity=2)
