#!/usr/bin/env python3
"""Runs a command in a network namespace that delays every packet between silos. Needs root.

    tests/Benchmarks/delay.py ROUND_TRIP_MS COMMAND...

It delays IP packets, unlike a proxy, so TCP's windows act as on a real network. Clients are not delayed. The cluster
benchmarks take their silo ports from STREAMCOORD_SILO_PORTS_FROM.
"""
import collections
import fcntl
import os
import select
import struct
import subprocess
import sys
import time

FIRST_PORT, LAST_PORT = 11100, 11199
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
INSIDE = "--inside-namespace"

# Packets that enter from the device are delivered; only those from local senders are routed to it.
ROUTES = f"""
ip link set lo up
ip link set delay mtu 65000 txqueuelen 10000 up
# Without an address besides the loopback one, getaddrinfo resolves no IPv4 address.
ip address add 192.0.2.1/32 dev delay
for device in all delay; do
    cd /proc/sys/net/ipv4/conf/$device
    echo 1 >route_localnet; echo 1 >accept_local; echo 0 >rp_filter
done
ip route add default dev delay src 127.0.0.1 table 7
ip rule add pref 10 iif lo ipproto tcp dport {FIRST_PORT}-{LAST_PORT} table 7
ip rule add pref 11 iif lo ipproto tcp sport {FIRST_PORT}-{LAST_PORT} table 7
ip rule add pref 20 table local
ip rule delete pref 0
"""


def run(one_way_seconds: float, command: list[str]) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"delay", IFF_TUN | IFF_NO_PI))
    subprocess.run(["sh", "-ec", ROUTES], check=True)
    child = subprocess.Popen(command, env=os.environ | {"STREAMCOORD_SILO_PORTS_FROM": str(FIRST_PORT)})
    os.nice(-10)
    packets: collections.deque[tuple[float, bytes]] = collections.deque()
    while packets or child.poll() is None:
        if select.select([device], [], [], max(0, packets[0][0] - time.monotonic()) if packets else 1)[0]:
            packets.append((time.monotonic() + one_way_seconds, os.read(device, 65536)))
        while packets and packets[0][0] <= time.monotonic():
            os.write(device, packets.popleft()[1])
    return child.returncode


if len(sys.argv) < 3:
    sys.exit(__doc__)
if sys.argv[1] != INSIDE:
    os.execvp("unshare", ["unshare", "--net", sys.executable, __file__, INSIDE, *sys.argv[1:]])
sys.exit(run(float(sys.argv[2]) / 2000, sys.argv[3:]))
