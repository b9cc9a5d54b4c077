"""Describes the world outside the project: the headers of libraries, and the headers and symbols that reach the machine."""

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

# <sys/types.h> and <arpa/inet.h> are missing here, because they only declare types and convert texts.
SYSTEM_CALL_HEADERS = re.compile(r"#include <(?:unistd|fcntl|pthread|poll|netdb|termios|pwd|dirent|spawn|linux/.*|netinet/.*|sys/(?!types).*)\.h>")

# Standard and system headers that a pure layer's own files must not name.
IMPURE_HEADERS = re.compile(
    r"#include \"io/mutex\.h\"|#include <(thread|mutex|shared_mutex|condition_variable|future|stop_token|semaphore|latch|barrier|random|chrono|ctime"
    r"|time\.h|fstream|filesystem|locale|unistd\.h|fcntl\.h|pthread\.h|poll\.h|netdb\.h|netinet/.*|arpa/.*|sys/.*"
    r"|fmt/(os|chrono)\.h|absl/(?!base/|strings/|time/(civil_)?time\.h).*)>")

# What a pure layer's object code must not ask of the outside: regular expressions on demangled undefined symbols.
IMPURE_SYMBOLS = [
    ("clock", r"^std::chrono::_V2::(system|steady)_clock::now|^std::chrono::_V2::high_resolution"
              r"|^(clock_gettime|gettimeofday|time|ftime|clock|timespec_get|localtime(_r)?|gmtime(_r)?|mktime)$"),
    ("zone", r"^absl::.*(load_time_zone|local_time_zone)"),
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
