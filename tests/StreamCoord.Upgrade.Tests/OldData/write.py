#!/usr/bin/python3
"""Lets a release write a data directory and backups, and packs them beside this script as COMMIT.tar.gz.

Usage: write.py COMMIT [FOLDER]

FOLDER keeps the release's programs between runs. For a new release, add a line to RELEASES. Never write an archive again to make a test
pass: users have such data. The script needs Linux and the packages of tests/install.sh.

An archive has the folder `data`, the backups, and what they refer to. `data.json` and `backup.json` say what each must contain.
"""

import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from kafka.admin import ACL, ACLOperation, ACLPermissionType, KafkaAdminClient, ResourcePattern, ResourceType
from kazoo.client import KazooClient
from kazoo.security import make_acl, make_digest_acl

RELEASES = {
    "07b5af1": "",
    "b3bf390f": "users schemas wal quorum",
    "165b232b": "users schemas wal queues mirrors tier scheduled",
    "9037d417": "users schemas wal queues mirrors keys tables journals",
    "614b3174": "users schemas wal queues mirrors tier scheduled keys tables kept encryption",
    "5e345a00": "users schemas wal queues mirrors scheduled keys tables kept incremental",
}
HERE = os.path.dirname(os.path.abspath(__file__))
KAFKA = {"bootstrap.servers": "127.0.0.1:9092"}
WORK = "/mnt"


def build(commit, features, folder):
    projects = {"cli": "StreamCoord.Cli"}
    projects |= {"silo": "StreamCoord.Silo"} if commit == "07b5af1" else {}
    projects |= {"accounts": "Samples/Accounts"} if "journals" in features else {}
    with tempfile.TemporaryDirectory() as source:
        root = subprocess.check_output(["git", "-C", HERE, "rev-parse", "--show-toplevel"], text=True).strip()
        subprocess.run(["tar", "-x", "-C", source], input=subprocess.check_output(["git", "-C", root, "archive", commit]), check=True)
        for name, project in projects.items():
            quick = ["-p:RunAnalyzers=false", "-p:PrecompileForStart=false"]
            subprocess.run(["dotnet", "build", f"{source}/src/{project}", "-c", "Release", *quick], check=True)
            shutil.copytree(glob.glob(f"{source}/src/{project}/bin/Release/net*")[0], f"{folder}/{name}")


def until(condition):
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if condition():
                return
        time.sleep(0.2)
    raise TimeoutError(f"The wait in line {condition.__code__.co_firstlineno} has timed out.")


def http(path, body=None, port=8080):
    data = body and json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return response.read()


class Writer:
    """Writes through a release's own silo, and notes in `state` what was acknowledged."""

    def __init__(self, features, programs):
        self.features, self.programs = features, programs
        self.state = {"features": features, "topics": {}, "znodes": {}, "offsets": []}

    def tool(self, line, text=""):
        done = subprocess.run(["dotnet", f"{self.programs}/cli/streamcoord.dll", *line.split()], input=text, text=True, capture_output=True)
        assert done.returncode == 0, f"{line}: {done.stderr}{done.stdout}"
        return done.stdout

    def start(self, data, options, port=8080):
        program = [f"{self.programs}/cli/streamcoord.dll", "start"] if self.features else [f"{self.programs}/silo/StreamCoord.Silo.dll"]
        options = {"DataDirectory": data, "Authorization:Enabled": "true", "Authorization:SuperUsers": "User:ANONYMOUS"} | options
        arguments = [f"--StreamCoord:{key}={value}" for key, value in options.items()]
        silo = subprocess.Popen(["dotnet", *program, *arguments, "--Logging:LogLevel:Default=Warning"])

        def is_ready():
            assert silo.poll() is None, "The silo has exited."
            return http("/health/ready", port=port) is not None

        until(is_ready)
        return silo

    def start_main(self, schedule=False):
        # Without the reserve and with a small write-ahead log, the directory has no large files.
        options = {"Log:MaintenanceIntervalMs": 1000}
        options |= {"Log:WalBytes": 1 << 20} if "wal" in self.features else {}
        options |= {"Log:ReserveBytes": 0} if "queues" in self.features else {}
        options |= {"Cluster:Nodes": "127.0.0.1:11110", "Cluster:Voters": 1} if "quorum" in self.features else {}
        options |= {"Tier:Location": "tier", "Tier:UploadIntervalMs": 0} if "tier" in self.features else {}
        options |= {"Backup:KeyFile": "backup.keys"} if "encryption" in self.features else {}
        options |= {"Backup:Schedule": "* * * * *", "Backup:Target": "backups"} if schedule else {}
        options |= {"Backup:Incremental": "true"} if schedule and "incremental" in self.features else {}
        return self.start("data", options)

    def create(self, topic, partitions=1, configs=None):
        configs = configs or {}
        self.tool(f"topics create {topic} --partitions {partitions} " + " ".join(f"--config {k}={v}" for k, v in configs.items()))
        self.state["topics"][topic] = {"configs": configs, "partitions": [[] for _ in range(partitions)]}

    def produce(self, topic, pairs, partition=0, producer=None, **settings):
        """Writes one batch, and returns its records."""
        producer = producer if producer is not None else Producer(KAFKA | {"enable.idempotence": True, "linger.ms": 100} | settings)
        records, reports, now = [], [], int(time.time() * 1000)
        for i, (key, value) in enumerate(pairs):
            records.append({"timestamp": now - i, "key": key, "value": value, "headers": [f"n={i}"]})
            producer.produce(topic, value, key, partition, lambda *report: reports.append(report), timestamp=now - i, headers={"n": f"{i}"})
        assert producer.flush(60) == 0 and [error for error, _ in reports] == [None] * len(records), reports
        return [{"offset": message.offset()} | record for record, (_, message) in zip(records, reports)]

    def write(self, topic, pairs, partition=0, **settings):
        self.state["topics"][topic]["partitions"][partition] += self.produce(topic, pairs, partition, **settings)

    def note(self, topic):
        """Notes the records of a topic that the silo or an app has written."""
        consumer = Consumer(KAFKA | {"group.id": "reader", "enable.auto.commit": False, "enable.partition.eof": True})
        partitions = []
        for partition in sorted(consumer.list_topics(topic).topics[topic].partitions):
            consumer.assign([TopicPartition(topic, partition, 0)])
            partitions.append([])
            while not (message := consumer.poll(60)).error():
                key, value = (None if part is None else part.decode() for part in (message.key(), message.value()))
                headers = [f"{name}={text.decode()}" for name, text in message.headers() or []]
                record = {"offset": message.offset(), "timestamp": message.timestamp()[1], "key": key, "value": value, "headers": headers}
                partitions[-1].append(record)
            assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
        consumer.close()
        self.state["topics"][topic] = {"configs": {}, "partitions": partitions}
        return sum(map(len, partitions))

    def save(self, name):
        with open(f"{name}.json", "w") as file:
            json.dump(self.state | {"time": int(time.time() * 1000)}, file, indent=1)

    def records(self):
        self.create("orders", 3, {"retention.ms": "-1", "max.message.bytes": "500000"})
        for i, codec in enumerate(["none", "gzip", "snappy", "lz4", "zstd"]):
            self.write("orders", [(f"k{n}", f"{codec} grüße {n} " * 9) for n in range(4)], i % 2, **{"compression.type": codec})
        self.write("orders", [(None, "no key"), ("empty", "")])
        self.create("prices", configs={"cleanup.policy": "compact"})
        self.write("prices", [("apple", "3"), ("pear", "4"), ("fig", None)])
        self.create("payments")
        producer = Producer(KAFKA | {"transactional.id": "payer"})
        producer.init_transactions()
        for value in ["first", "aborted", "second"]:
            producer.begin_transaction()
            records = self.produce("payments", [("a", value), ("b", value)], producer=producer)
            if value == "aborted":
                producer.abort_transaction()
            else:
                producer.commit_transaction()
                self.state["topics"]["payments"]["partitions"][0] += records

    def commit(self, group, offsets):
        consumer = Consumer(KAFKA | {"group.id": group})
        done = consumer.commit(offsets=[TopicPartition("orders", *each) for each in enumerate(offsets)], asynchronous=False)
        assert not any(each.error for each in done), done
        consumer.close()
        self.state["offsets"] += [{"group": group, "topic": "orders", "partition": p, "offset": o} for p, o in enumerate(offsets)]

    def znodes(self, root):
        client = KazooClient("127.0.0.1:2181", auth_data=[("digest", "owner:secret")])
        client.start()
        private = [make_digest_acl("owner", "secret", all=True), make_acl("world", "anyone", read=True)]
        written = {client.create(path, data): data for path, data in [(root, b""), (f"{root}/db", b"a"), (f"{root}/queue", b"\0\xff")]}
        written |= {client.create(f"{root}/queue/job-", b"%d" % i, sequence=True): b"%d" % i for i in range(3)}
        written[client.create(f"{root}/private", "grüße".encode(), private)] = "grüße".encode()
        client.set(f"{root}/db", b"b")
        written[f"{root}/db"] = b"b"
        client.delete(f"{root}/queue/job-0000000001")
        del written[f"{root}/queue/job-0000000001"]
        for path, data in written.items():
            acl, stat = client.get_acls(path)
            self.state["znodes"][path] = {
                "data": data.hex(),
                "acl": [f"{entry.id.scheme}:{entry.id.id}:{entry.perms}" for entry in acl],
                "stat": [stat.czxid, stat.mzxid, stat.ctime, stat.mtime, stat.version, stat.cversion, stat.aversion, stat.numChildren],
            }
        client.stop()

    def acls(self):
        acl = ACL("User:alice", "*", ACLOperation.READ, ACLPermissionType.ALLOW, ResourcePattern(ResourceType.TOPIC, "orders"))
        admin = KafkaAdminClient(bootstrap_servers=KAFKA["bootstrap.servers"])
        assert admin.create_acls([acl])["succeeded"]
        admin.close()

    def users(self):
        self.tool("users set alice", "secret\n")

    def schemas(self):
        self.state["schemas"] = []
        for fields in [[], [{"name": "note", "type": "string", "default": ""}]]:
            schema = json.dumps({"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, *fields]})
            self.state["schemas"].append(json.loads(http("/subjects/invoices-value/versions", {"schema": schema})) | {"schema": schema})

    def queues(self):
        self.create("mails")
        self.tool("topics create dlq.mailers --config errors.deadletterqueue.group.enable=true")
        self.tool(
            "queues config mailers --set errors.deadletterqueue.topic.name=dlq.mailers --set errors.deadletterqueue.copy.record.enable=true"
        )
        self.write("mails", [(None, "completed"), (None, "waiting"), (None, "dead"), (None, "ready")])
        for verb, options in [("complete", ""), ("retry", "--delay 2400h"), ("reject", "--reason bounced")]:
            receipt = self.tool("queues take mailers mails --wait 20s").split()[0]
            self.tool(f"queues {verb} mailers {receipt} {options}")
        until(lambda: self.note("dlq.mailers"))

    def mirrors(self):
        ports = {"Kafka:": 1, "ZooKeeper:": 0, "Http:": 8081, "Orleans:Silo": 0, "Orleans:Gateway": 0}
        source = self.start("source", {f"{key}Endpoint": f"127.0.0.1:{port}" for key, port in ports.items()}, 8081)
        self.tool("topics create copied --partitions 1 --url http://127.0.0.1:8081")
        records = self.produce("copied", [("a", "1"), ("b", "2")], **{"bootstrap.servers": "127.0.0.1:1"})
        self.state["topics"]["copied"] = {"configs": {}, "partitions": [records]}
        for line in ["create east --kafka 127.0.0.1:1 --topic copied", "sync east", "pause east"]:
            self.tool(f"mirror {line}")
        stop(source, signal.SIGTERM)
        shutil.rmtree("source")

    def tier(self):
        tiered = {"remote.storage.enable": "true", "retention.ms": "-1", "local.retention.ms": "1000", "segment.ms": "1000"}
        self.create("archive", configs=tiered | {"file.delete.delay.ms": "0"})
        self.write("archive", [(f"k{n}", f"only in the tier {n}") for n in range(5)])
        time.sleep(2)
        self.write("archive", [("k5", "later")])
        until(lambda: not find(b"only in the tier", "data/**/*.log"))

    def keys(self):
        self.create("accounts", configs={"streamcoord.key.index": "true", "retention.ms": "-1"})
        self.write("accounts", [("ada", "100"), ("bob", "5"), ("ada", "70"), ("eve", "1"), ("eve", None)])

    def tables(self):
        self.create("clicks", configs={"streamcoord.table": "append"})
        self.state["rows"] = []
        for pages in [["home", "cart"], ["pay", "done"]]:
            self.write("clicks", [(None, page) for page in pages])
            self.state["rows"] += pages
            until(lambda: b'"total-records":"%d"' % len(self.state["rows"]) in http("/iceberg/v1/namespaces/default/tables/clicks"))

    def journals(self):
        subprocess.run(["dotnet", f"{self.programs}/accounts/Accounts.dll"], check=True)
        self.note("sample-accounts")

    def kept(self):
        self.create("mistake")
        self.write("mistake", [("a", "deleted"), ("b", "by mistake")])
        self.tool("topics delete mistake")
        self.state["kept"] = {"mistake": self.state["topics"].pop("mistake")}

    def cut_power(self, silo):
        """Kills the silo, and leaves its last record only in the write-ahead log, which frequent small writes turn on."""
        (segment,) = find(b"before the backup", "data/**/*.log")
        producer = Producer(KAFKA | {"enable.idempotence": True, "linger.ms": 0, "batch.num.messages": 1, "max.in.flight": 1})
        while not os.path.exists("data/wal"):
            self.write("late", [(None, "x")] * 100, producer=producer)
        self.write("late", [(None, "y")] * 200, producer=producer)
        for n in range(100):
            flushed = os.path.getsize(segment)
            self.write("late", [(None, f"not flushed {n}")], producer=producer)
            if find(b"not flushed %d" % n, "data/wal*"):
                break
        stop(silo, signal.SIGKILL)
        assert find(b"not flushed %d" % n, "data/wal*"), "The write-ahead log was not in use."
        os.truncate(segment, flushed)

    def run(self):
        if "encryption" in self.features:
            self.tool("backups add-key --key-file backup.keys")
        silo = self.start_main()
        self.records()
        self.commit("billing", [7, 3])
        self.znodes("/app")
        self.acls()
        for feature in ["users", "schemas", "queues", "mirrors", "tier", "keys", "tables", "journals"]:
            if feature in self.features:
                getattr(self, feature)()
        self.create("late")
        self.write("late", [("a", "before the backup")])
        stop(silo, signal.SIGTERM)

        if "scheduled" in self.features:
            silo = self.start_main(schedule=True)
            until(lambda: glob.glob("backups/*.tar"))
            # So that the last incremental backup extends another.
            self.write("orders", [("b", "between two backups")], 2)
            before = len(glob.glob("backups/*.tar"))
            until(lambda: len(glob.glob("backups/*.tar")) > before)
            stop(silo, signal.SIGTERM)
        silo = self.start_main()
        with open("backup.tar", "wb") as file:
            file.write(http("/v1/backups", {"-": 0}))
        self.save("backup")

        if "tables" in self.features:
            # These rows are then only in the table's files.
            self.tool("topics delete-records clicks --partition 0 --before 2 --yes")
            del self.state["topics"]["clicks"]["partitions"][0][:2]
        if "kept" in self.features:
            self.kept()
        self.commit("shipping", [1])
        self.znodes("/late")
        self.write("late", [("b", "after the backup")])
        self.cut_power(silo) if "wal" in self.features else stop(silo, signal.SIGTERM)
        self.save("data")


def stop(silo, how):
    silo.send_signal(how)
    assert silo.wait() == (0 if how == signal.SIGTERM else -how)


def find(content, pattern):
    def has(path):
        try:
            with open(path, "rb") as file:
                return content in file.read()
        except (FileNotFoundError, IsADirectoryError):
            return False

    return [path for path in glob.glob(pattern, recursive=True) if has(path)]


def anonymize(entry):
    entry.uid, entry.gid, entry.uname, entry.gname, entry.mtime = 0, 0, "", "", int(entry.mtime)
    return entry


def main(commit, folder=None):
    features = RELEASES[commit].split()
    if os.getpid() == 1:
        subprocess.run(f"ip link set lo up && hostname silo && mount --bind . {WORK}", shell=True, check=True)
        os.chdir(WORK)
        Writer(features, folder).run()
        assert not find(folder.encode(), "**"), "The data names a folder of this machine."
        with tarfile.open(f"{HERE}/{commit}.tar.gz", "w:gz") as archive:
            for name in sorted(os.listdir()):
                archive.add(name, filter=anonymize)
        return
    with tempfile.TemporaryDirectory() as temporary, tempfile.TemporaryDirectory() as work:
        folder = os.path.abspath(folder or temporary)
        if not os.path.exists(f"{folder}/cli"):
            build(commit, features, folder)
        # In namespaces of its own, the data gets no name, address or path of this machine, and no silo outlives the script.
        isolated = ["unshare", "--map-root-user", "--net", "--uts", "--pid", "--mount-proc", "--kill-child"]
        subprocess.run([*isolated, sys.executable, os.path.abspath(__file__), commit, folder], cwd=work, check=True)


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) in (2, 3) else sys.exit(__doc__)
