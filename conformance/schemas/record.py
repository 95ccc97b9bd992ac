#!/usr/bin/env python3
# mypy: disable-error-code="import-not-found,import-untyped"
"""Record what Confluent's serializers write through a real broker: the fixture "schemas".

    pip install -r conformance/schemas/requirements.txt
    KAFKA_LIBS=DIR PYTHONPATH=conformance/lab conformance/schemas/record.py OUT

OUT gets broker-1/ and sent.jsonl, the keys and values before serialization. The registry is the
client's mock, whose contents this script writes to _schemas in Schema Registry's format.
"""

import argparse
import base64
import datetime
import decimal
import importlib
import json
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from confluent_kafka import Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import SerializationContext, StringSerializer
from kafkalab import Cluster

SOURCES = Path(__file__).resolve().parent / "sources"
TOPICS = ["avro", "protobuf", "json", "primitives", "undecodable", "_schemas"]
# The schema id in front of the payload, then in a header.
FRAMINGS: list[dict[str, Any]] = [{}, {"schema.id.serializer": header_schema_id_serializer}]
ORDERS: list[dict[str, Any]] = [
    {
        "id": 17,
        "customer": {"name": "Acme", "email": "a@example.com"},
        "total": 19.99,
        "status": "PAID",
        "items": ["tea", "cup"],
        "stock": {"tea": -3},
    },
    {"id": 0, "customer": {"name": "", "email": ""}, "total": 19.25, "status": "NEW", "items": [], "stock": {}},
    {
        "id": 2**63 - 1,
        "customer": {"name": 'Café 東京 <b>"\x1b\u202e', "email": "x"},
        "total": -0.05,
        "status": "PAID",
        "items": [""],
        "stock": {"a": 1, "b": 2},
    },
]
BINARY_FIELDS = {"token": b"\x00\xff\x10", "placed_at": datetime.datetime(2026, 11, 30, 1, 52, 9, 123000, datetime.timezone.utc)}

# The topic, then the key and the value, each after its serializer.
Message = tuple[str, Any, Any, Any, Any]


def avro_messages(registry: Any) -> Iterator[Message]:
    registry.register_schema("customer-avro", Schema((SOURCES / "shop/customer.avsc").read_text(), "AVRO"))
    schema = Schema((SOURCES / "order.avsc").read_text(), "AVRO", [SchemaReference("shop.Customer", "customer-avro", 1)])
    for conf in FRAMINGS:
        keys, values = AvroSerializer(registry, '"long"', conf=conf), AvroSerializer(registry, schema, conf=conf)
        for order in ORDERS:
            more = {"total": decimal.Decimal(str(order["total"])), "due": datetime.date(2026, 12, 24), "gift": order["id"] == 17}
            yield (
                "avro",
                keys,
                order["id"],
                values,
                order | BINARY_FIELDS | more | {"weight": 1.5, "rate": 0.1, "before": "NEW" if order["id"] else None},
            )
    yield "avro", keys, 17, values, None
    yield "primitives", AvroSerializer(registry, '"string"'), "order-17", AvroSerializer(registry, '"bytes"'), b"\x02raw"


def protobuf_messages(registry: Any, work: str) -> Iterator[Message]:
    protoc = [sys.executable, "-m", "grpc_tools.protoc", f"-I{SOURCES}", f"-I{sysconfig.get_path('purelib')}", f"--python_out={work}"]
    subprocess.run([*protoc, "order.proto", "shop/customer.proto"], check=True)
    sys.path.append(work)
    generated = importlib.import_module("order_pb2")

    def serializer(message: Any, conf: dict[str, Any]) -> Any:
        serialize = ProtobufSerializer(message, registry, conf)
        return lambda fields, context: serialize(message(**fields), context)

    for conf in FRAMINGS:
        keys, values = serializer(generated.Keys.OrderKey, conf), serializer(generated.Order, conf)
        for order in ORDERS:
            yield "protobuf", keys, {"id": order["id"]}, values, order | BINARY_FIELDS | {"due": {"year": 2026, "month": 12, "day": 24}}


def json_messages(registry: Any) -> Iterator[Message]:
    registry.register_schema("customer-json", Schema('{"type":"object","required":["name"]}', "JSON"))
    text = '{"title":"Order","type":"object","properties":{"customer":{"$ref":"customer.json"}}}'
    schema = Schema(text, "JSON", [SchemaReference("customer.json", "customer-json", 1)])
    for conf in FRAMINGS:
        for order in ORDERS:
            yield "json", StringSerializer(), f"order-{order['id']}", JSONSerializer(schema, registry, conf=conf), order


def registry_records(registry: Any) -> Iterator[tuple[dict[str, Any], dict[str, Any] | None]]:
    yield {"keytype": "NOOP", "magic": 0}, None
    yield {"keytype": "CONFIG", "subject": None, "magic": 0}, {"compatibilityLevel": "BACKWARD"}
    versions = [registry.get_version(subject, v) for subject in registry.get_subjects() for v in registry.get_versions(subject)]
    for entry in sorted(versions, key=lambda e: e.schema_id):
        schema, name = entry.schema, {"subject": entry.subject, "version": entry.version}
        value = name | {"id": entry.schema_id, "md5": uuid.UUID(entry.guid).bytes, "schema": schema.schema_str, "deleted": False}
        if schema.schema_type != "AVRO":
            value["schemaType"] = schema.schema_type
        if schema.schema_type == "PROTOBUF":  # the client sends a descriptor, and the registry stores text
            value["schema"] = (SOURCES / (entry.subject if entry.subject.endswith(".proto") else "order.proto")).read_text()
        if schema.references:
            value["references"] = [ref.to_dict() for ref in schema.references]
        yield {"keytype": "SCHEMA", **name, "magic": 1}, value


def to_json(value: Any) -> str:
    def convert(v: Any) -> Any:
        if isinstance(v, bytes):
            return base64.b64encode(v).decode()
        if isinstance(v, datetime.datetime):
            return v.isoformat(timespec="milliseconds").replace("+00:00", "Z")
        return float(v) if isinstance(v, decimal.Decimal) else v.isoformat()

    return json.dumps(value, default=convert, separators=(",", ":"))


def serialize_all(work: str) -> tuple[list[dict[str, Any]], list[str]]:
    """Return the records to produce and the lines of sent.jsonl."""
    registry = SchemaRegistryClient.new_client({"url": "mock://"})
    records, sent = [], []
    for topic, keys, key, values, value in [*avro_messages(registry), *protobuf_messages(registry, work), *json_messages(registry)]:
        headers: list[tuple[str, bytes]] = []
        record = {
            "key": keys(key, SerializationContext(topic, "key", headers)),
            "value": values(value, SerializationContext(topic, "value", headers)),
        }
        records.append(record | {"topic": topic, "headers": headers})
        sent.append(to_json({"topic": topic, "key": key, "value": value}) + "\n")
    for value in [b"\0\0\0\3\xe7unknown id", records[0]["value"][:9], b'{"id":17}']:
        records.append({"topic": "undecodable", "key": (17).to_bytes(8, "big"), "value": value})
    for key, value in registry_records(registry):
        records.append({"topic": "_schemas", "key": to_json(key), "value": value and to_json(value)})
    return records, sent


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=Path)
    parser.add_argument("--port", type=int, default=19700)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as work:
        records, sent = serialize_all(work)
        lab = Cluster(work, nodes=[1], port=args.port, config={"broker.session.timeout.ms": 60000})
        try:
            lab.up()
            for topic in TOPICS:
                lab.create(topic, {0: [1]}, cleanup_policy="compact" if topic == "_schemas" else "delete")
            producer = Producer({"bootstrap.servers": lab.bootstrap(), "compression.type": "lz4"})
            errors: list[Any] = []
            for record in records:
                producer.produce(**record, on_delivery=lambda error, _: errors.append(error))
            if producer.flush(60) or any(errors):
                sys.exit(f"not every record was acknowledged: {errors}")
            del producer
            lab.stop(1)
            lab.snapshot(str(args.out))
        finally:
            lab.down()
    (args.out / "sent.jsonl").write_text("".join(sent))
    shutil.copytree(SOURCES, args.out / "sources")


if __name__ == "__main__":
    main()
