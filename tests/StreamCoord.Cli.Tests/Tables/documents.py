"""Random JSON documents with drifting fields. Arguments: a seed to print them; also the silo and Trino to check their table."""

import datetime
import decimal
import json
import random
import sys
import urllib.request

COUNT = 10_000
chance = random.Random(sys.argv[1])
ODD = ["null", "true", "-0.0", "1e999", "1e-400", "1.0", "9007199254740993", "18446744073709551615", "0.1234567890123456789", '""',
       '"\\ud83d"', '"\\u0000\\n😀"', '"2016-12-31T23:59:60Z"', '"0001-01-01T00:00:00+02:00"', "[]", "{}", "[null,[{}]]", '{"0":{"0":1}}']
NAMES = ["id", "ID", "a.b", "", "größe", "kafka_rest", "kafka_key", "_row_id", 'q\\"', "\\udc00", *(f"f{i}" for i in range(40))]
ENDS = ["Z", ".000Z", ".120Z", ".123456Z", ".123456789Z", "+02:00"]


def value(kind, depth):
    if chance.random() < 0.03:
        return chance.choice(ODD)
    return [
        lambda: str(chance.randrange(-(2**63), 2**63)),
        lambda: repr(chance.uniform(-1e6, 1e6)),
        lambda: f'"t{chance.getrandbits(64)}é"',
        lambda: chance.choice(["true", "false"]),
        lambda: f'"2026-01-{chance.randrange(10, 29)}"',
        lambda: f'"2026-01-02T03:04:{chance.randrange(10, 60)}{chance.choice(ENDS)}"',
        lambda: "[" + ",".join(value(kind // 8 * 7, depth + 1) for _ in range(chance.randrange(4))) + "]",
        lambda: members(range(chance.choice([8] * 999 + [12])), 0, depth + 1),
    ][kind % (8 if depth < 2 else 6)]()


def members(fields, drift, depth):
    chosen = chance.sample(list(fields), len(fields) * 2 // 3)
    return "{" + ",".join(f'"{NAMES[i]}":{value(i + (drift if i % 5 == 0 else 0), depth)}' for i in chosen) + "}"


def parse(text):
    return json.loads(text, parse_float=decimal.Decimal, parse_int=decimal.Decimal)


def typed(node, has_null_lists):
    """Python takes True for 1. PyIceberg returns a list of structs that is null as empty."""
    if isinstance(node, dict):
        return {name: typed(each, has_null_lists) for name, each in node.items() if has_null_lists or each != []}
    return [typed(each, has_null_lists) for each in node] if isinstance(node, list) else (type(node), node)


def to_json(cell, column):
    kind = str(column)
    if cell is None:
        return None
    if kind.startswith("struct"):
        cells = cell.values() if isinstance(cell, dict) else cell
        filled = [(sources.get(str(field.field_id), [-1]), field, each) for field, each in zip(column.fields, cells) if each is not None]
        return {source[1]: to_json(each, field.field_type) for source, field, each in filled if source[0] >= 0}
    if kind.startswith("list"):
        return [to_json(item, column.element_type) for item in cell]
    if kind == "timestamptz":
        time = datetime.datetime.fromisoformat(str(cell).removesuffix(" UTC"))
        return time.strftime("%Y-%m-%dT%H:%M:%S.%f").removesuffix("000").removesuffix(".000") + "Z"
    return decimal.Decimal(repr(cell)) if kind in ("long", "double") else cell if kind == "boolean" else str(cell)


def parse_untyped(node, schema):
    if node is None or "type" not in schema:
        return node and parse(node)
    if isinstance(node, dict):
        return {name: parse_untyped(each, schema["properties"][name]) for name, each in node.items()}
    return [parse_untyped(each, schema["items"]) for each in node] if isinstance(node, list) else node


def merge(node, rest):
    if not isinstance(rest, dict) or not isinstance(node, (dict, list)) or node == []:
        return rest
    if isinstance(node, list):
        return [merge(each, rest[str(i)]) if str(i) in rest else each for i, each in enumerate(node)]
    return node | {name: merge(node.get(name), each) for name, each in rest.items()}


def query(sql):
    headers = {"X-Trino-User": "test", "X-Trino-Client-Capabilities": "PARAMETRIC_DATETIME", "X-Trino-Time-Zone": "UTC"}
    request = urllib.request.Request(f"{trino}/v1/statement", sql.encode(), headers)
    while request:
        page = json.load(urllib.request.urlopen(request))
        assert "error" not in page, json.dumps(page["error"])[:3000]
        yield from page.get("data", [])
        request = page.get("nextUri")


def check(rows, has_null_lists=True):
    assert sorted(row["kafka_offset"] for row in rows) == list(range(COUNT))
    for row in rows:
        offset = row["kafka_offset"]
        # The second version was registered halfway.
        document = parse_untyped(to_json(row, table.schema().as_struct()), versions[offset * 2 // COUNT])
        document = merge(document, parse(row["kafka_rest"] or "{}"))
        assert typed(document, has_null_lists) == typed(parse(documents[offset]), has_null_lists), ascii((documents[offset], document))
        assert row["kafka_key"] == f"u{offset}"


documents = [
    chance.choice(ODD) if chance.random() < 0.002 else members([*range(10), *range(10 + i // 350, 20 + i // 350)], i // 3_000, 0)
    for i in range(COUNT)
]
if len(sys.argv) == 2:
    print("\n".join(documents), end="")
    sys.exit()

import polars
from pyiceberg.catalog import load_catalog

silo, trino = sys.argv[2:]
files = {"s3.endpoint": silo, "s3.access-key-id": "streamcoord", "s3.secret-access-key": "unused", "s3.region": "us-east-1"}
table = load_catalog("streamcoord", uri=f"{silo}/iceberg", **files).load_table("default.documents")
sources = json.loads(table.properties["streamcoord.columns"])
versions = [json.load(urllib.request.urlopen(f"{silo}/subjects/documents-value/versions/{number}/schema")) for number in (1, 2)]
names = [field.name for field in table.schema().fields]
check(table.scan().to_arrow().to_pylist(), has_null_lists=False)
check([dict(zip(names, row)) for row in query("SELECT * FROM streamcoord.default.documents")])

total = sum(task.file.file_size_in_bytes for task in table.scan().plan_files())
counts = dict(query("SELECT day(kafka_timestamp), count(*) FROM streamcoord.default.documents GROUP BY 1"))
most = 0
for day in range(1, 31):
    start, end = (f"2026-01-{each:02}T00:00:00+00:00" for each in (day, day + 1))
    scan = table.scan(f"kafka_timestamp >= '{start}' and kafka_timestamp < '{end}'", selected_fields=("kafka_offset",))
    most = max(most, sum(task.file.file_size_in_bytes for task in scan.plan_files()))
    assert len(scan.to_arrow()) == counts[day]
assert list(query("SELECT count(*) FROM streamcoord.default.documents WHERE kafka_timestamp >= DATE '2026-01-30'")) == [[counts[30]]]
last = polars.col("kafka_timestamp") >= datetime.datetime.fromisoformat(start)
assert polars.scan_iceberg(table, storage_options=table.config | files).filter(last).select("kafka_offset").collect().height == counts[30]
print(f"{most * 30 / total:.2f}")
