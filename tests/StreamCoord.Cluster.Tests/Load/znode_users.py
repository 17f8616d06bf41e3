"""Kazoo clients that make random calls without awaiting them, until standard input closes. A last session then reads everything.

usage: znode_users.py ZOOKEEPER PATH SEED

Prints what each client sends and receives as lines of JSON. Kazoo's API hides the zxids of replies and their order among events, so the
recorder wraps three methods of its connection. One thread calls them all.
"""

import itertools
import json
import random
import signal
import socket
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException, NodeExistsError
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.protocol.serialization import Watch

ADDRESS, ROOT, SEED = sys.argv[1:4]
JOURNAL, MEMBERS, FLAG = ROOT + "/journal", ROOT + "/members", ROOT + "/flag"
REGISTERS = [ROOT + "/a", ROOT + "/b"]
KINDS = {1: "Create", 15: "Create", 2: "Delete", 3: "Exists", 4: "GetData", 5: "SetData", 9: "Sync", 12: "GetChildren", -11: "Close"}
MULTI = 14
FAULTS = (KazooException, KazooTimeoutError)
STOP = threading.Event()
PRINTING = threading.Lock()
NUMBERS = itertools.count()


def describe_step(request):
    kind, flags = KINDS[request.type], getattr(request, "flags", 0)
    return {
        "kind": kind,
        "path": getattr(request, "path", "/"),
        "value": request.data.decode() if kind in ("Create", "SetData") else None,
        "isEphemeral": bool(flags & 1),
        "isSequential": bool(flags & 2),
        "watches": bool(getattr(request, "watcher", None)),
    }


def describe_result(request, result):
    kind = KINDS[request.type]
    if kind == "Create":
        return {"path": result} if isinstance(result, str) else {"path": result[0], "stat": result[1]}
    if kind == "GetData":
        return {"value": result[0].decode(), "stat": result[1]}
    if kind == "GetChildren":
        return {"children": result[0], "stat": result[1]}
    return {"stat": result} if kind in ("Exists", "SetData") else {}


def describe_reply(request, header, buffer, offset):
    if header.err or KINDS.get(request.type) == "Close":
        return {"error": header.err, "results": []}
    result = request.deserialize(buffer, offset)
    if request.type != MULTI:
        return {"error": 0, "results": [describe_result(request, result)]}
    errors = [each.code for each in result if isinstance(each, Exception) and each.code]
    return {"error": errors[0], "results": []} if errors else {"error": 0, "results": list(map(describe_result, request.operations, result))}


def connect(name):
    client = KazooClient(hosts=ADDRESS, timeout=10, connection_retry={"max_tries": -1, "delay": 0.05, "max_delay": 0.5})
    line = client._connection
    submit, read_response, read_event = line._submit, line._read_response, line._read_watch_event

    def record(what, **fields):
        with PRINTING:
            print(json.dumps({"client": name, "what": what, "atMs": time.monotonic() * 1000, **fields}), flush=True)

    def on_submit(request, timeout, xid=None):
        if request.type in KINDS or request.type == MULTI:
            record("call", xid=xid, steps=list(map(describe_step, getattr(request, "operations", [request]))))
        submit(request, timeout, xid)

    def on_response(header, buffer, offset):
        record("reply", xid=header.xid, zxid=header.zxid, **describe_reply(client._pending[0][0], header, buffer, offset))
        return read_response(header, buffer, offset)

    def on_event(buffer, offset):
        event = Watch.deserialize(buffer, offset)[0]
        record("event", type=event.type, path=event.path)
        read_event(buffer, offset)

    def on_state(state):
        record("connected" if state == KazooState.CONNECTED else "disconnected", session=client._session_id)

    line._submit, line._read_response, line._read_watch_event = on_submit, on_response, on_event
    client.add_listener(on_state)
    client.start_async()
    return client


def until_done(call):
    while True:
        try:
            return call()
        except NodeExistsError:
            return None
        except FAULTS:
            time.sleep(0.1)


def new_value():
    return f"value {next(NUMBERS)}".encode()


def start_call(client, member, draw):
    register, watch = draw.choice(REGISTERS), draw.choice([None, lambda _: None])
    choice = draw.randrange(100)
    if choice < 25:
        return client.create_async(JOURNAL + "/entry-", new_value(), sequence=True, include_data=True)
    if choice < 37:
        return client.set_async(draw.choice([register, FLAG]), new_value())
    if choice < 45:
        multi = client.transaction()
        multi.set_data(REGISTERS[0], new_value())
        multi.create(JOURNAL + "/entry-", new_value(), sequence=True)
        multi.set_data(draw.choice([REGISTERS[1], FLAG]), new_value())
        return multi.commit_async()
    if choice < 53:
        path = draw.choice([FLAG, member])
        return client.create_async(path, new_value(), ephemeral=path == member, include_data=True)
    if choice < 58:
        return client.delete_async(draw.choice([FLAG, member]))
    if choice < 78:
        return client.get_async(draw.choice([register, FLAG]), watch)
    if choice < 88:
        return client.exists_async(draw.choice([FLAG, member, JOURNAL]), watch)
    if choice < 96:
        return client.get_children_async(draw.choice([ROOT, MEMBERS]), watch, include_data=True)
    return client.sync_async("/")


def use(name):
    client, draw = connect(name), random.Random(f"{SEED}-{name}")
    while not STOP.wait(draw.random()):
        try:
            calls = [start_call(client, f"{MEMBERS}/{name}", draw) for _ in range(draw.randint(1, 8))]
            if draw.random() < 0.05 and (connection := client._connection._socket):
                connection.shutdown(socket.SHUT_RDWR)
            calls[-1].wait(30)
        except (*FAULTS, OSError):
            pass
    client.stop()


def read_everything(client):
    client.sync("/")
    for parent in (ROOT, MEMBERS, JOURNAL):
        for call in [client.get_async(f"{parent}/{child}") for child in client.get_children(parent, include_data=True)[0]]:
            if parent != MEMBERS:
                call.get()


def run():
    auditor = connect("the auditor")
    for path in (ROOT, JOURNAL, MEMBERS, *REGISTERS):
        until_done(lambda: auditor.create(path, new_value(), include_data=True))
    users = [threading.Thread(target=use, args=(f"user-{number}",)) for number in range(3)]
    for user in users:
        user.start()
    for user in users:
        user.join()
    until_done(lambda: read_everything(auditor))
    auditor.stop()


working = threading.Thread(target=run)
working.start()
sys.stdin.read()
STOP.set()
# After a failed test, a client may wait forever for a cluster that is gone.
signal.alarm(90)
working.join()
