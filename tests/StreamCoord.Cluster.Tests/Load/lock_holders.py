"""Kazoo clients that compete for a lock until standard input closes.

usage: lock_holders.py ZOOKEEPER PATH SEED KAFKA TOPIC

The fencing token is the czxid of the holder's lock znode. The holder makes one of two writes:
- a transaction that checks that its lock znode still exists and creates a znode under /writes, named after the token;
- a record with that name and the token in a header, sent by librdkafka to the fenced topic.
Prints each write and its outcome as a line of JSON. On SIGUSR1, dumps all thread stacks to standard error.
"""

import faulthandler
import json
import random
import signal
import sys
import threading
import time

from confluent_kafka import KafkaError, Producer
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, NoNodeError
from kazoo.handlers.threading import KazooTimeoutError

ADDRESS, PATH, SEED, KAFKA, TOPIC = sys.argv[1:6]
HOLDERS = 3
WRITES_MAX = 8
SESSION_SECONDS = 4
ACQUIRE_SECONDS = 10
APPEND_SECONDS = 3
PAUSE_SECONDS = 0.02
STOP = threading.Event()
PRINTING = threading.Lock()


def report(**line):
    with PRINTING:
        print(json.dumps(line), flush=True)


def connect():
    client = KazooClient(hosts=ADDRESS, timeout=SESSION_SECONDS, connection_retry={"max_tries": -1, "delay": 0.05, "max_delay": 0.5})
    client.start(ACQUIRE_SECONDS)
    return client


class Holder:
    def __init__(self, number, seed):
        self._number = number
        self._random = random.Random(seed)
        self._written = 0
        self._client = None
        self._producer = Producer(
            {
                "bootstrap.servers": KAFKA,
                "acks": "all",
                "linger.ms": 0,
                "request.timeout.ms": APPEND_SECONDS * 1000,
                "message.timeout.ms": APPEND_SECONDS * 1000,
                "socket.timeout.ms": APPEND_SECONDS * 1000,
                "reconnect.backoff.max.ms": 500,
                "topic.metadata.refresh.interval.ms": 1000,
                "log_level": 0,
            }
        )

    def run(self):
        while not STOP.is_set():
            try:
                self._client = self._client or connect()
                self._take_a_turn()
            except (KazooException, KazooTimeoutError) as failure:
                report(failure=type(failure).__name__)
                self._end()
        self._end()

    # Closing the session deletes its lock znode, whatever the outcome of earlier requests.
    def _end(self):
        if self._client:
            self._client.stop()
            self._client.close()
            self._client = None

    def _take_a_turn(self):
        lock = self._client.Lock(PATH + "/lock", str(self._number))
        if not lock.acquire(timeout=ACQUIRE_SECONDS):
            return
        node = PATH + "/lock/" + lock.node
        stat = self._client.exists(node)
        for _ in range(self._random.randint(1, WRITES_MAX)):
            if stat is None or not self._random.choice((self._write, self._append))(node, stat.czxid):
                break
            time.sleep(self._random.random() * PAUSE_SECONDS)
        lock.release()

    # True unless rejected. After an unknown outcome the client continues: it either still holds the lock or is fenced.
    def _write(self, node, token):
        self._written += 1
        name = f"{token}-{self._number}-{self._written}"
        transaction = self._client.transaction()
        transaction.check(node, 0)
        transaction.create(f"{PATH}/writes/{name}-", sequence=True)
        began = time.monotonic_ns()
        try:
            results = transaction.commit()
            outcome = "Refused" if isinstance(results[0], NoNodeError) else "Unknown" if isinstance(results[1], Exception) else "Written"
        except (KazooException, KazooTimeoutError):
            outcome = "Unknown"
        report(name=name, outcome=outcome, began=began, ended=time.monotonic_ns())
        return outcome != "Refused"

    def _append(self, _, token):
        self._written += 1
        name = f"{token}-{self._number}-{self._written}"
        outcomes = []

        def hear(error, _):
            outcomes.append("Written" if error is None else "Refused" if error.code() == KafkaError.POLICY_VIOLATION else "Unknown")

        began = time.monotonic_ns()
        self._producer.produce(TOPIC, name, partition=0, headers=[("streamcoord.fence", str(token))], on_delivery=hear)
        while not outcomes:
            self._producer.poll(0.1)
        # The producer retries automatically, so a rejected record may have been written by an earlier attempt.
        report(record=name, outcome="Written" if outcomes[0] == "Written" else "Unknown", began=began, ended=time.monotonic_ns())
        return outcomes[0] != "Refused"


def prepare():
    while not STOP.is_set():
        try:
            client = connect()
            client.ensure_path(PATH + "/lock")
            client.ensure_path(PATH + "/writes")
            client.stop()
            client.close()
            return
        except (KazooException, KazooTimeoutError) as failure:
            report(failure=type(failure).__name__)


def run_holders():
    prepare()
    holders = [threading.Thread(target=Holder(i, f"{SEED}-{i}").run) for i in range(HOLDERS)]
    for holder in holders:
        holder.start()
    for holder in holders:
        holder.join()


faulthandler.register(signal.SIGUSR1)
working = threading.Thread(target=run_holders)
working.start()
sys.stdin.read()
STOP.set()
# After a failed test, a holder may wait forever for a cluster that is gone.
signal.alarm(60)
working.join()
