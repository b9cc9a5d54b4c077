"""The layers, from the bottom up. docs/ARCHITECTURE.md draws them.

A layer is a folder with everything below it that has no row of its own. Paths are below `src`, except those of `sim`.
"""

import dataclasses
import enum
import functools
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Runs(enum.Enum):
    PRODUCTION = "production only"
    BOTH = "production and simulator"
    SIMULATOR = "simulator only"


PRODUCTION, BOTH, SIMULATOR = Runs


@dataclasses.dataclass(frozen=True)
class Layer:
    runs: Runs
    uses: str = ""  # the layers that it may include, and with them all that they may include
    libraries: str = ""  # the names of outside.THIRD_PARTY that it may include, beyond fmt and Abseil
    reaches: str = ""  # the names of outside.IMPURE_SYMBOLS that it may use, although it is simulated; in production, `file` exempts it from io::FileSystem


LAYERS = {
    "common":          Layer(BOTH, "", "isal simdjson"),
    "proto":           Layer(BOTH, "", "protobuf"),
    "consensus":       Layer(BOTH, "common"),
    "sm":              Layer(BOTH, "common proto", "protobuf"),
    "net":             Layer(BOTH, "common", "nghttp2 beast"),
    "io":              Layer(BOTH, "consensus", "boost_utf", "lock"),
    "json":            Layer(BOTH, "sm", "protobuf simdjson nlohmann"),
    "lifecycle":       Layer(BOTH, "io"),
    "rpc":             Layer(BOTH, "io net proto", "protobuf"),
    "report":          Layer(BOTH, "consensus json", "protobuf simdjson"),
    "backup":          Layer(BOTH, "io json", "protobuf simdjson nlohmann msgpack zlib", "lock"),
    "stores":          Layer(BOTH, "io sm", "protobuf", "lock"),
    "server/access":   Layer(BOTH, "io net", "openssl"),
    "node":            Layer(BOTH, "lifecycle sm", "protobuf"),
    "archive":         Layer(BOTH, "backup", "protobuf zstd openssl"),
    "stores/open":     Layer(BOTH, "stores backup lifecycle", "protobuf nlohmann", "lock"),
    "archive/writer":  Layer(BOTH, "archive node", "protobuf"),
    "restore":         Layer(BOTH, "archive stores/open", "protobuf", "lock"),
    "server/api":      Layer(BOTH, "node backup server/access", "protobuf nlohmann"),
    "server":          Layer(BOTH, "server/api archive/writer restore report rpc", "protobuf prometheus nlohmann"),
    "ctl/offline":     Layer(BOTH, "restore", "protobuf nlohmann zstd zlib", "lock zone"),

    "io/real/posix":   Layer(PRODUCTION, "io", "openssl", "file"),
    "io/real/http":    Layer(PRODUCTION, "io", "curl"),
    "io/real/host":    Layer(PRODUCTION, "io/real/posix", "", "file"),
    "io/real/rocks":   Layer(PRODUCTION, "io/real/posix stores", "protobuf rocksdb"),
    "io/real/s3":      Layer(PRODUCTION, "io/real/http", "openssl pugixml nlohmann"),
    "io/real/bucket":  Layer(PRODUCTION, "io/real/s3"),
    "io/real/daemon":  Layer(PRODUCTION, "io/real/host proto", "protobuf", "file"),
    "usage":           Layer(PRODUCTION, "common", "cli11"),
    "client":          Layer(PRODUCTION, "backup net io/real/http io/real/host", "protobuf grpc openssl"),
    "loadgen":         Layer(PRODUCTION, "client usage rpc", "protobuf cli11 nlohmann"),
    "config":          Layer(PRODUCTION, "client usage io/real/bucket server/api archive/writer", "protobuf toml cli11 openssl nlohmann", "file"),
    "logging":         Layer(PRODUCTION, "config server", "protobuf grpc spdlog nlohmann zlib", "file"),
    "process":         Layer(PRODUCTION, "logging io/real/daemon io/real/rocks", "protobuf nlohmann", "file"),
    "ctl/online":      Layer(PRODUCTION, "ctl/offline client report", "protobuf lua simdjson nlohmann zlib"),
    "ctl/init":        Layer(PRODUCTION, "ctl/offline config", "nlohmann openssl toml"),
    "ctl/cli":         Layer(PRODUCTION, "ctl/online ctl/init io/real/rocks", "protobuf cli11 nlohmann toml"),
    "bin":             Layer(PRODUCTION, "process ctl/cli loadgen"),

    "sim/model":       Layer(SIMULATOR, "consensus proto", "protobuf"),
    "sim/upstream":    Layer(SIMULATOR, "io", "nlohmann msgpack zlib"),
    "io/sim":          Layer(SIMULATOR, "stores", "protobuf"),
    "sim/base":        Layer(SIMULATOR, "sim/model io/sim server ctl/offline", "protobuf nlohmann"),
    "sim/storage":     Layer(SIMULATOR, "sim/base sim/upstream", "protobuf nlohmann"),
    "sim/cluster":     Layer(SIMULATOR, "sim/storage", "protobuf nlohmann"),
    "sim/operator":    Layer(SIMULATOR, "sim/cluster", "protobuf nlohmann"),
    "sim/checkers":    Layer(SIMULATOR, "sim/cluster", "protobuf nlohmann"),
    "sim/actors":      Layer(SIMULATOR, "sim/checkers sim/operator", "protobuf nlohmann"),
    "sim/runs":        Layer(SIMULATOR, "sim/actors", "protobuf nlohmann"),
    "sim/cli":         Layer(SIMULATOR, "sim/runs"),
}


def layer_of(path: str) -> str | None:
    """Returns the layer of a file such as `src/sm/bulk/spool.cc` or `sm/store.h`."""
    folders = pathlib.PurePath(path.removeprefix("src/")).parents
    return next((str(folder) for folder in folders if str(folder) in LAYERS), None)


@functools.cache
def sources() -> list[str]:
    """Returns the paths of all C++ files of `src` and `sim`, relative to the project's root."""
    return sorted(str(path.relative_to(ROOT)) for top in ("src", "sim") for path in (ROOT / top).rglob("*") if path.suffix in (".cc", ".h"))


def files_of(layer: str) -> list[pathlib.Path]:
    return [ROOT / path for path in sources() if layer_of(path) == layer]


@functools.cache
def visible_from(layer: str) -> set[str]:
    """Returns the layers whose headers `layer` may include, itself among them."""
    return {layer}.union(*map(visible_from, LAYERS[layer].uses.split()))


def is_pure(layer: str) -> bool:
    """Tells whether the layer is simulated, and shares nothing between threads."""
    return LAYERS[layer].runs != PRODUCTION and not LAYERS[layer].reaches
