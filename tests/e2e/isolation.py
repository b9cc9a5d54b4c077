"""Private Linux namespaces for tests that need fixed ports or that run pods."""

import fcntl
import os
import socket
import struct
import subprocess
import sys

OWN_NETWORK = "METASRV_OWN_NETWORK"  # This environment variable is set in a process that runs in its own network namespace.
ISOLATED = "METASRV_OWN_PODS"  # This environment variable is set in a process that runs in the namespaces of `enter`.
REQUIREMENTS = "they need root, iproute2, and the right to make network, mount and PID namespaces"
# The test becomes process 1 of new namespaces, so no pod outlives it and no pod has a route to the machine's network.
UNSHARE = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
GATEWAY = "10.9.0.1"  # The address of the bridge that connects the pods.
# This command creates the bridge with a fixed MAC address. Otherwise the bridge would change its address as pods come and go, and the pods' ARP
# caches would become stale.
BRIDGE = ("ip link set lo up && ip link add name pods address 02:00:00:00:00:01 type bridge && "
          f"ip address add {GATEWAY}/24 dev pods && ip link set pods up")


def enter_own_network() -> bool:
    """Re-executes this program in a new network namespace, where this call returns True. Returns False if no namespace can be created."""
    if OWN_NETWORK in os.environ:
        with socket.socket() as any_socket:  # The ioctl SIOCSIFFLAGS brings the loopback interface up.
            fcntl.ioctl(any_socket, 0x8914, struct.pack("16sh14x", b"lo", 1))
        return True
    for isolate in (["unshare", "--net"], ["unshare", "--net", "--map-root-user"]):
        if subprocess.run([*isolate, "true"], capture_output=True).returncode == 0:
            os.execvpe(isolate[0], [*isolate, sys.executable, *sys.argv], {**os.environ, OWN_NETWORK: "yes"})
    return False


def connect(number: int) -> str:
    """Returns the shell command that connects a new network namespace to the bridge, with the address 10.9.0.NUMBER."""
    # The MAC address follows from the IP address, so that a replaced machine leaves no stale entry in the others' ARP caches.
    return (f"ip link add name eth0 address 02:00:00:00:00:{number:02x} type veth peer name pod{number} netns 1 && "
            f"nsenter --target 1 --net ip link set pod{number} master pods up && "
            f"ip address add 10.9.0.{number}/24 dev eth0 && ip link set eth0 up && ip link set lo up")


def is_possible() -> bool:
    """Returns whether this process may run pods, by trying each privileged step that a pod needs."""
    pod = f"{connect(2)} && mount -Br /etc /etc && mount --rbind /dev /dev && chroot --userspec=65532:65532 --groups=65532 / true"
    return subprocess.run([*UNSHARE, "sh", "-c", f"{BRIDGE} && unshare --net --mount sh -c '{pod}'; exit $?"], capture_output=True).returncode == 0


def enter() -> None:
    """Re-executes this program in the namespaces for pods, where this call returns. Exits with status 77 (skipped) if that is not possible."""
    if ISOLATED in os.environ:
        return
    if not is_possible():
        print(f"cannot run pods: {REQUIREMENTS}")
        sys.exit(77)
    command = [*UNSHARE, "sh", "-c", f'{BRIDGE} && exec "$@"', "sh", sys.executable, *sys.argv]
    os.execvpe(command[0], command, {**os.environ, ISOLATED: "yes"})
