"""Kazoo clients that each take one lock and keep it. See LockClaims.cs for the input and output."""

import logging
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState

PRINTING = threading.Lock()


def claim(name: str, hosts: str, path: str, timeout_ms: str) -> None:
    retry = {"max_tries": -1, "delay": 0.05, "max_delay": 0.5}
    client = KazooClient(hosts, int(timeout_ms) / 1000, randomize_hosts=False, connection_retry=retry, command_retry=retry)
    is_acquired = False

    def report(state: str) -> None:
        nonlocal is_acquired
        with PRINTING:
            is_acquired = is_acquired and state != KazooState.LOST
            print(name, is_acquired and state == KazooState.CONNECTED, time.monotonic_ns(), flush=True)

    client.add_listener(report)
    client.start(timeout=60)
    lock = client.Lock(path)
    while not is_acquired:
        is_acquired = client.retry(lock.acquire)
    report(client.state)


logging.disable(logging.WARNING)
for line in sys.stdin:
    threading.Thread(target=claim, args=line.split(), daemon=True).start()
