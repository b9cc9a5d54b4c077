"""Who may use what: the one table behind the include test and the symbol test (docs/ARCHITECTURE.md draws it)."""

import re

# Names of third-party families and what their headers look like on disk.
THIRD_PARTY = {
    "protobuf": r"/google/protobuf/",
    "grpc": r"/(grpc|grpcpp|grpc\+\+)/",
    "absl": r"/absl/",
    "rocksdb": r"/rocksdb/",
    "spdlog": r"/spdlog/",
    "fmt": r"/fmt/",
    "isal": r"/isa-l/",
    "boost_utf": r"/boost/locale/",
    "toml": r"/toml\+\+/|/toml\.hpp$",
    "simdjson": r"/simdjson\.h$|/simdjson/",
    "nlohmann": r"/nlohmann/",
    "msgpack": r"/msgpack/|/msgpack\.hpp$",
    "cli11": r"/CLI/",
    "httplib": r"/httplib\.h$",
    "prometheus": r"/prometheus/",
    "lua": r"/lua5\.4/",
    "openssl": r"/openssl/",
    "curl": r"/curl/",
    "pugixml": r"/pugi(xml|config)\.hpp$",
    "nghttp2": r"/nghttp2/",
    "beast": r"/boost/beast/",
    "zstd": r"/zstd(_errors)?\.h$",
    "zlib": r"/(zlib|zconf)\.h$",
    "gtest": r"/gtest/|/gmock/",
    "rapidcheck": r"/rapidcheck",
}

VALUES_OF_CONSENSUS = r"src/consensus/(types|message|membership|identity|fitness)\.h"
MESSAGES = r"src/proto/\w+\.pb\.h"
WIRE_FORMAT = r"src/proto/wire_format\.h"
NET_STATUS = r"src/net/(status|limit)\.h"
BACKUP_FILES = r"src/(json|backup/file)/"
ARCHIVE = r"src/backup/archive/"
MEMORY_LIMIT = r"src/client/memory_limit\.h"  # for its structs
START_CHECKS = r"src/io/(objects/\w+|s3/location|posix/(bind_port|posix_file_system|socket_address|tls|tls_policy))\.h"  # what server/config asks before a start
SERVER = r"src/server/(?!config/|memory/|commands/|logging/(?!logger|filter))"  # what runs on every platform
STORES = r"src/io/real/((directory|log|objects|state)/)?\w+\.h"  # without RocksDB
OFFLINE_COMMANDS = r"src/ctl/(archive|backup|catalog|files|history|sources|tenant|terminal|values)/"

# layer -> (own headers it may see, third-party families it may see). A layer always sees its own directory.
LAYERS = {
    "common": ([r"src/common/"], {"isal", "simdjson"}),
    "consensus": ([r"src/common/", r"src/consensus/"], set()),
    "net": ([r"src/common/", r"src/net/"], {"nghttp2", "beast"}),
    "client": ([r"src/common/", r"src/client/", r"src/sm/", r"src/io/\w+\.h", r"src/io/(http/|posix/(cipher_suites|posix_file_system|thread_workers|tls_policy)\.h)",
                BACKUP_FILES, NET_STATUS, VALUES_OF_CONSENSUS, MESSAGES], {"protobuf", "grpc", "openssl"}),
    "usage": ([r"src/common/", r"src/usage/"], {"cli11"}),
    "io": ([r"src/common/", r"src/io/\w+\.h", VALUES_OF_CONSENSUS], {"boost_utf"}),
    "sm": ([r"src/common/", r"src/sm/", MESSAGES, WIRE_FORMAT], {"protobuf"}),
    "rpc": ([r"src/common/", r"src/io/\w+\.h", r"src/net/", r"src/rpc/", VALUES_OF_CONSENSUS, MESSAGES, WIRE_FORMAT],
            {"protobuf"}),
    "lifecycle": ([r"src/common/", r"src/consensus/", r"src/io/directory_record\.h", r"src/node/lifecycle/"], set()),
    "node": ([r"src/common/", r"src/consensus/", r"src/sm/", r"src/io/\w+\.h", r"src/node/", MESSAGES, WIRE_FORMAT],
             {"protobuf"}),
    "json": ([r"src/common/", r"src/sm/", r"src/json/", MESSAGES], {"protobuf", "simdjson", "nlohmann"}),
    "report": ([r"src/common/", r"src/consensus/", r"src/json/json_write\.h", r"src/report/", MESSAGES], {"protobuf", "simdjson"}),
    "backup_file": ([r"src/common/", r"src/sm/", r"src/io/\w+\.h", VALUES_OF_CONSENSUS, BACKUP_FILES, MESSAGES],
                    {"protobuf", "simdjson", "nlohmann", "msgpack", "zlib"}),
    "archive": ([r"src/common/", r"src/sm/", r"src/io/\w+\.h", VALUES_OF_CONSENSUS, BACKUP_FILES, ARCHIVE, MESSAGES],
                {"protobuf", "zstd", "openssl"}),
    "archive_writer": ([r"src/common/", r"src/consensus/", r"src/sm/", r"src/io/\w+\.h", r"src/node/", BACKUP_FILES,
                       r"src/backup/(archive|writer)/", MESSAGES], {"protobuf"}),
    "io_sim": ([r"src/common/", r"src/sm/\w+\.h", r"src/io/\w+\.h", r"src/io/sim/", r"src/io/real/state/",
                VALUES_OF_CONSENSUS, MESSAGES], {"protobuf"}),
    "io_store": ([r"src/common/", r"src/sm/\w+\.h", r"src/io/\w+\.h", STORES, VALUES_OF_CONSENSUS, MESSAGES], {"protobuf"}),
    "stores": ([r"src/common/", r"src/sm/", r"src/io/\w+\.h", STORES, BACKUP_FILES, r"src/stores/", VALUES_OF_CONSENSUS,
                r"src/node/lifecycle/admission/open_plan\.h", MESSAGES], {"protobuf", "nlohmann"}),
    "restore": ([r"src/common/", r"src/sm/", r"src/io/\w+\.h", STORES, BACKUP_FILES, r"src/stores/", ARCHIVE, r"src/backup/restore/",
                VALUES_OF_CONSENSUS, MESSAGES], {"protobuf"}),
    "io_posix": ([r"src/common/", r"src/io/\w+\.h", r"src/io/posix/", VALUES_OF_CONSENSUS], {"openssl"}),
    "io_real": ([r"src/common/", r"src/sm/\w+\.h", r"src/io/\w+\.h", r"src/io/posix/", r"src/io/real/",
                 VALUES_OF_CONSENSUS, MESSAGES], {"protobuf", "rocksdb"}),
    "io_http": ([r"src/io/http/", r"src/io/mutex\.h"], {"curl"}),
    "io_s3": ([r"src/common/", r"src/io/\w+\.h", r"src/io/(http|s3)/"], {"openssl", "pugixml", "nlohmann"}),
    "io_objects": ([r"src/common/", r"src/io/\w+\.h", r"src/io/(http|objects|real/objects|s3)/"], set()),
    "server_access": ([r"src/common/", r"src/io/\w+\.h", r"src/net/", r"src/server/access/"], {"openssl"}),
    "server_api": ([r"src/common/", r"src/consensus/", r"src/sm/", r"src/io/\w+\.h", r"src/node/", BACKUP_FILES,
                    r"src/net/", r"src/server/(access|api)/", MESSAGES, WIRE_FORMAT], {"protobuf", "nlohmann"}),
    "server": ([r"src/common/", r"src/consensus/", r"src/sm/", r"src/io/\w+\.h", r"src/node/", BACKUP_FILES, r"src/net/",
                r"src/rpc/", r"src/report/", r"src/backup/(archive|writer|restore)/", STORES, r"src/stores/", SERVER, MESSAGES],
               {"protobuf", "prometheus", "nlohmann"}),
    "server_config": ([r"src/common/", r"src/consensus/", r"src/sm/", r"src/io/\w+\.h", r"src/node/", BACKUP_FILES, r"src/net/",
                       r"src/client/", r"src/usage/", r"src/server/(access|api|config|logging|memory|top)/", ARCHIVE,
                       r"src/backup/writer/options\.h", r"src/io/posix/thread_workers\.h", START_CHECKS, MESSAGES],
                      {"protobuf", "grpc", "spdlog", "toml", "cli11", "openssl", "nlohmann", "zlib"}),
    "server_commands": ([r"src/common/", r"src/consensus/", r"src/sm/", r"src/io/\w+\.h", r"src/node/", BACKUP_FILES,
                         r"src/net/", r"src/client/", r"src/report/", r"src/server/", r"src/backup/(archive|writer)/", MESSAGES],
                        {"protobuf", "nlohmann"}),
    "ctl_offline": ([r"src/common/", r"src/sm/", r"src/io/\w+\.h", STORES, BACKUP_FILES, r"src/stores/", MEMORY_LIMIT,
                     ARCHIVE, r"src/backup/restore/", OFFLINE_COMMANDS, VALUES_OF_CONSENSUS, MESSAGES],
                    {"protobuf", "nlohmann", "zstd", "zlib"}),
    "ctl_init": ([r"src/common/", r"src/io/\w+\.h", r"src/io/(objects/url|s3/location)\.h", r"src/client/", r"src/ctl/init/",
                  r"src/ctl/(terminal/terminal|backup/configured_member)\.h", r"src/server/(config/|api/limits\.h)"],
                 {"nlohmann", "openssl", "toml"}),
    "ctl": ([r"src/common/", r"src/sm/", r"src/io/\w+\.h", VALUES_OF_CONSENSUS, BACKUP_FILES, r"src/client/",
             r"src/usage/", r"src/ctl/", r"src/io/(http/|posix/(private_files|thread_workers)\.h)", NET_STATUS, ARCHIVE, STORES,
             r"src/stores/", r"src/backup/restore/", r"src/report/", r"src/consensus/abilities\.h", MESSAGES],
            {"protobuf", "cli11", "lua", "simdjson", "nlohmann", "toml", "zlib"}),
    "bench": ([r"src/common/", BACKUP_FILES, r"src/client/", r"src/usage/", r"src/bench/", r"src/sm/", r"src/io/\w+\.h",
               r"src/io/posix/", r"src/net/", r"src/rpc/", VALUES_OF_CONSENSUS, MESSAGES, WIRE_FORMAT],
              {"protobuf", "cli11", "nlohmann"}),
    "model": ([r"src/common/", VALUES_OF_CONSENSUS, MESSAGES, r"sim/model/"], {"protobuf"}),
}
# The simulator's layers above the model, in their order. Each sees the simulated product, its own folder and those before it.
SIMULATOR = ["base", "storage", "cluster", "checkers", "actors", "runs"]
SIMULATED = [r"src/common/", r"src/consensus/", r"src/sm/", r"src/io/\w+\.h", r"src/io/sim/", r"src/node/", BACKUP_FILES, r"src/net/", r"src/report/",
             r"src/rpc/", SERVER, STORES, r"src/stores/", r"src/backup/(archive|writer|restore)/", OFFLINE_COMMANDS, MEMORY_LIMIT, MESSAGES,
             r"sim/(model|upstream)/"]
for position, folder in enumerate(SIMULATOR):
    LAYERS[f"sim_{folder}"] = (SIMULATED + [f"sim/{lower}/" for lower in SIMULATOR[:position + 1]], {"protobuf", "nlohmann"})
# Every layer may use fmt and Abseil. IMPURE_HEADERS and IMPURE_SYMBOLS name the parts that would make the simulator nondeterministic.
for _, families in LAYERS.values():
    families.update({"absl", "fmt"})

# Layers that run the same in both worlds, or are the virtual one: time, randomness, threads and the outside are arguments.
PURE = ["common", "consensus", "net", "sm", "report", "rpc", "lifecycle", "node", "io_sim", "server_access", "server_api", "archive",
        "archive_writer", "server", "model", *(f"sim_{folder}" for folder in SIMULATOR)]

# Standard and system headers that a pure layer's own files must not name.
IMPURE_HEADERS = re.compile(
    r"#include \"io/mutex\.h\"|#include <(thread|mutex|shared_mutex|condition_variable|future|stop_token|semaphore|latch|barrier|random|chrono|ctime"
    r"|time\.h|fstream|filesystem|locale|unistd\.h|fcntl\.h|pthread\.h|poll\.h|netdb\.h|netinet/.*|arpa/.*|sys/.*"
    r"|fmt/(os|chrono)\.h|absl/(?!base/|strings/|time/(civil_)?time\.h).*)>")

# What a pure layer's object code must not ask of the outside: regular expressions on demangled undefined symbols.
IMPURE_SYMBOLS = [
    ("clock", r"^std::chrono::_V2::(system|steady)_clock::now|^std::chrono::_V2::high_resolution"
              r"|^(clock_gettime|gettimeofday|time|ftime|clock|timespec_get|localtime(_r)?|gmtime(_r)?|mktime)$"),
    ("time zone", r"^absl::.*(load_time_zone|local_time_zone)"),
    ("sleep", r"^(sleep|usleep|nanosleep|clock_nanosleep)$|^std::this_thread::"),
    ("random device", r"^std::random_device::|^(rand|srand|random|srandom|drand48|rand_r|getrandom|getentropy|arc4random)$"),
    ("thread", r"^std::thread::|^std::jthread|^(pthread_create|thrd_create|fork|vfork|clone|posix_spawnp?|system|popen)$"),
    ("lock", r"^std::condition_variable::|^pthread_(mutex|cond|rwlock)_"),
    ("socket", r"^(socket|connect|bind|listen|accept4?|send|sendto|sendmsg|recv|recvfrom|recvmsg|getaddrinfo|poll|epoll_\w+"
               r"|select|gethostname)$"),
    ("file", r"^(open|open64|openat|creat|fopen|fopen64|freopen|unlink|rename|mkdir|rmdir|opendir|read|write|pread|pwrite"
             r"|fsync|fdatasync|stat|tmpfile|mkstemp)$|^std::filesystem::|^std::basic_(filebuf|[io]?fstream)<"
             r"|^std::(__cxx11::)?basic_(filebuf|[io]?fstream)"),
    ("environment", r"^(getenv|secure_getenv|setenv|putenv)$"),
    ("locale", r"^(setlocale|localeconv)$|^std::locale::global"),
]
