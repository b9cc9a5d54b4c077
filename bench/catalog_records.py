"""A seeded store of Databend's records, in Databend's encoding, as a backup or as the content of an etcd."""

import base64
import itertools
import json
import random
import time
import urllib.request
from collections.abc import Iterator
from typing import NamedTuple

from http2 import field

RECORDS_PER_TABLE = 10
FILES_PER_TABLE = 5
TABLES_PER_DATABASE = 1000
FIRST_ID = 1_000_000_000  # All ids have ten digits, so their keys sort as they do.
VERSION = b"\xa0\x06\x8c\x01\xa8\x06\x18"
BYTE_TEXTS = [str(byte) for byte in range(256)]


class Record(NamedTuple):
    key: str
    value: bytes
    expires: bool = False


def number(tag: int, value: int) -> bytes:
    """Returns a protobuf field with a number of up to 35 bits."""
    return bytes([tag << 3, *(value >> shift & 127 | 128 for shift in (0, 7, 14, 21)), value >> 28])


def long_field(tag: int, value: bytes) -> bytes:
    """Returns a protobuf field whose tag needs two bytes."""
    return bytes([tag << 3 & 127 | 130, tag >> 4]) + field(1, value)[1:]


class Catalog:
    """Each table has its name, its id list, its metadata, its reverse name, an owner and five copied files. Of the metadata, 90 %
    has 0.4 to 1 KB, 9 % has 4 KB and 1 % has 64 KB. A tenth of the databases belongs to the tenant `other`."""

    def __init__(self, records: int, seed: int) -> None:
        self.seed = seed
        self.tables = range(FIRST_ID, FIRST_ID + records // RECORDS_PER_TABLE)
        self.databases = self.tables[::TABLES_PER_DATABASE]
        self.expire_at = int(time.time()) + 86_400

    def database_of(self, table: int) -> int:
        return table - table % TABLES_PER_DATABASE

    def tenant_of(self, table: int) -> str:
        return "other" if table // TABLES_PER_DATABASE % 10 == 9 else "default"

    def metadata(self) -> Iterator[bytes]:
        draw = random.Random(self.seed)
        types = [field(3, long_field(draw.randrange(30, 45), b"") + VERSION) for _ in range(8)]
        columns = [field(1, field(1, draw.randbytes(draw.randrange(2, 8)).hex().encode()) + draw.choice(types) + VERSION) for _ in range(5000)]
        while True:
            count, = draw.choices((draw.randrange(6, 22), 100, 1700), (90, 9, 1))
            snapshot = field(1, b"snapshot_location") + field(2, f"1/2/_ss/h{draw.randbytes(16).hex()}_v4.mpk".encode())
            created = f"2026-12-24 13:05:07.{draw.randrange(10**9):09} UTC".encode()
            yield (field(1, b"".join(draw.choices(columns, k=count)) + VERSION) + field(5, snapshot) + field(6, b"FUSE")
                   + long_field(20, created) + long_field(21, created) + VERSION)

    def copied_files(self) -> Iterator[Record]:
        draw = random.Random(self.seed)
        for table, part in itertools.product(self.tables, range(FILES_PER_TABLE)):
            value = field(1, draw.randbytes(16).hex().encode()) + number(2, draw.randrange(2**30)) + VERSION
            yield Record(f"__fd_table_copied_files/{table}/load/part-{part}-{draw.randbytes(8).hex()}.parquet", value, True)

    def records(self) -> Iterator[Record]:
        """Yields all records in the order of their keys."""
        names = sorted((f"{self.tenant_of(id)}/db{id}", id) for id in self.databases)
        yield from (Record(f"__fd_database/{name}", str(id).encode()) for name, id in names)
        yield from (Record(f"__fd_database_by_id/{id}", field(5, b"default") + VERSION) for id in self.databases)
        for id in self.databases:
            yield Record(f"__fd_database_id_to_name/{id}", field(1, self.tenant_of(id).encode()) + field(2, f"db{id}".encode()) + VERSION)
        for id in sorted(self.tables, key=self.tenant_of):
            owned = field(2, field(1, b"default") + number(2, self.database_of(id)) + number(3, id))
            yield Record(f"__fd_object_owners/{self.tenant_of(id)}/table-by-id/{id}", field(1, b"public") + field(2, owned + VERSION) + VERSION)
        yield from (Record(f"__fd_table/{self.database_of(id)}/t{id}", str(id).encode()) for id in self.tables)
        yield from (Record(f"__fd_table_by_id/{id}", value) for id, value in zip(self.tables, self.metadata()))
        yield from self.copied_files()
        yield from (Record(f"__fd_table_id_list/{self.database_of(id)}/t{id}", number(1, id) + VERSION) for id in self.tables)
        for id in self.tables:
            yield Record(f"__fd_table_id_to_name/{id}", number(1, self.database_of(id)) + field(2, f"t{id}".encode()) + VERSION)

    def backup_lines(self) -> Iterator[str]:
        def line(text: str) -> str:
            return '["state_machine/0",{' + text + "}]\n"

        yield '["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}]\n'
        yield line(f'"Sequences":{{"key":"generic-kv","value":{2 * FIRST_ID}}}')
        yield line('"StateMachineMeta":{"key":"LastApplied","value":{"LogId":{"leader_id":{"term":1,"node_id":1},"index":5}}}')
        yield line('"StateMachineMeta":{"key":"LastMembership","value":{"Membership":{"log_id":null,'
                   '"membership":{"configs":[[1]],"nodes":{"1":{}}}}}}')
        yield line('"Nodes":{"key":1,"value":{"name":"1","endpoint":{"addr":"127.0.0.1","port":1}}}')
        for seq, (key, _, expires) in enumerate(self.records(), 1):
            if expires:
                yield line(f'"Expire":{{"key":{{"time_ms":{self.expire_at}000,"seq":{seq}}},"value":{{"seq":{seq},"key":"{key}"}}}}')
        for seq, (key, value, expires) in enumerate(self.records(), 1):
            meta = f'{{"expire_at":{self.expire_at}}}' if expires else "null"
            data = ",".join([BYTE_TEXTS[byte] for byte in value])
            yield line(f'"GenericKV":{{"key":"{key}","value":{{"seq":{seq},"meta":{meta},"data":[{data}]}}}}')

    def write_to_etcd(self, address: str) -> None:
        """Writes the records without leases, 128 at a time, which is etcd's default limit."""
        records = self.records()
        while batch := list(itertools.islice(records, 128)):
            puts = [{"requestPut": {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value).decode()}}
                    for key, value, _ in batch]
            with urllib.request.urlopen(f"http://{address}/v3/kv/txn", json.dumps({"success": puts}).encode(), timeout=60) as answer:
                answer.read()
