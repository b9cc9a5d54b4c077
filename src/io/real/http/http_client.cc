#include "io/real/http/http_client.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>
#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <thread>
#include <utility>

namespace metasrv::io {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;
using FailureKind = HttpFailure::Kind;

constexpr milliseconds kCancelCheckInterval(50);
constexpr std::size_t kHeaderBytesMax = std::size_t{64} << 10U;
constexpr curl_off_t kBytesPerSecondMin = 32 << 10;

// The state of one request, which libcurl's callbacks read and write.
struct Transfer {
  const HttpRequest& request;
  HttpResponse response;
  std::size_t header_bytes = 0;
  std::array<char, CURL_ERROR_SIZE> error{};
};

std::size_t OnBody(char* data, std::size_t /*one*/, std::size_t size, void* context) {
  Transfer& transfer = *static_cast<Transfer*>(context);
  if (size > transfer.request.answer_bytes_max - transfer.response.body.size()) return 0;
  transfer.response.body.append(data, size);
  return size;
}

std::size_t OnHeader(char* data, std::size_t /*one*/, std::size_t size, void* context) {
  Transfer& transfer = *static_cast<Transfer*>(context);
  transfer.header_bytes += size;
  if (transfer.header_bytes > kHeaderBytesMax) return 0;
  const absl::string_view line = absl::StripAsciiWhitespace({data, size});
  if (absl::StartsWith(line, "HTTP/")) {
    const std::vector<std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 2));
    transfer.response.reason = words.size() == 3 ? words.back() : "";
    transfer.response.headers.clear();  // those of an interim response, or of a proxy
  } else if (const std::size_t colon = line.find(':'); colon != line.npos) {
    // A repeated header is a list (RFC 9110 §5.3), such as the two challenges of an admin port.
    std::string& value = transfer.response.headers[absl::AsciiStrToLower(line.substr(0, colon))];
    value += (value.empty() ? "" : ", ") + std::string(absl::StripAsciiWhitespace(line.substr(colon + 1)));
  }
  return size;
}

CURLcode OnTlsContext(CURL* /*easy*/, void* tls, void* context) {
  const bool is_usable = static_cast<Transfer*>(context)->request.configure_tls(static_cast<ssl_ctx_st*>(tls));
  return is_usable ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
}

std::unexpected<HttpFailure> HttpFailed(FailureKind kind, std::string cause) {
  return std::unexpected(HttpFailure{kind, std::move(cause)});
}

std::unexpected<HttpFailure> FailureOf(CURLcode code, const Transfer& transfer) {
  const std::string cause = transfer.error[0] != '\0' ? transfer.error.data() : curl_easy_strerror(code);
  switch (code) {
    case CURLE_WRITE_ERROR: return HttpFailed(FailureKind::kPermanent, "the answer is longer than the request allows");
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE: return HttpFailed(FailureKind::kUntrusted, cause);
    case CURLE_SSL_CONNECT_ERROR: return HttpFailed(FailureKind::kTlsHandshake, cause);
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT: return HttpFailed(FailureKind::kConnect, cause);
    case CURLE_OPERATION_TIMEDOUT: return HttpFailed(FailureKind::kConnectTimeout, cause);
    case CURLE_URL_MALFORMAT: return HttpFailed(FailureKind::kPermanent, cause);
    default: return HttpFailed(FailureKind::kTransfer, cause);
  }
}

using HeaderList = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

// Converts `headers` to libcurl's list. Returns null if memory runs out.
HeaderList ListOf(const Headers& headers) {
  // Without "Expect: 100-continue" a write takes one round trip.
  HeaderList list(curl_slist_append(nullptr, "Expect:"), curl_slist_free_all);
  for (const auto& [name, value] : headers) {
    if (list && curl_slist_append(list.get(), (name + ": " + value).c_str()) == nullptr) list.reset();
  }
  return list;
}

CURLcode Configure(CURL* easy, Transfer& transfer, const curl_slist* headers) {
  const HttpRequest& request = transfer.request;
  CURLcode first_error = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (first_error == CURLE_OK) first_error = curl_easy_setopt(easy, option, value);
  };
  set(CURLOPT_ERRORBUFFER, transfer.error.data());
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  set(CURLOPT_HTTPHEADER, headers);
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_PATH_AS_IS, 1L);
  set(CURLOPT_USERAGENT, "databend-meta");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // a timeout or Cancel does not wait for a DNS lookup
  set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(request.connect_timeout.count()));
  set(CURLOPT_MAXAGE_CONN, 15L);   // seconds; a firewall may have dropped a connection that was idle for longer
  set(CURLOPT_TCP_KEEPALIVE, 1L);  // with the system's nine probes, a dead link is detected within 40 s
  set(CURLOPT_TCP_KEEPIDLE, 20L);
  set(CURLOPT_TCP_KEEPINTVL, 2L);
  set(CURLOPT_WRITEFUNCTION, OnBody);
  set(CURLOPT_WRITEDATA, &transfer);
  set(CURLOPT_HEADERFUNCTION, OnHeader);
  set(CURLOPT_HEADERDATA, &transfer);
  if (!request.ca_file.empty()) {
    set(CURLOPT_CAINFO, request.ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (request.configure_tls) {
    set(CURLOPT_SSL_CTX_FUNCTION, OnTlsContext);
    set(CURLOPT_SSL_CTX_DATA, &transfer);
    set(CURLOPT_SSL_VERIFYPEER, 0L);
    set(CURLOPT_SSL_VERIFYHOST, 0L);
    set(CURLOPT_SSL_SESSIONID_CACHE, 0L);  // a resumed session would skip the verification
  }
  if (request.bypasses_proxy) {
    set(CURLOPT_PROXY, "");
    set(CURLOPT_FORBID_REUSE, 1L);  // libcurl repeats a request whose reused connection breaks
  }
  if (request.method == "PUT" || request.method == "POST") {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
  }
  return first_error;
}

curl_off_t BytesMoved(CURL* easy) {
  curl_off_t sum = 0;
  for (const CURLINFO direction : {CURLINFO_SIZE_UPLOAD_T, CURLINFO_SIZE_DOWNLOAD_T}) {
    if (curl_off_t bytes = 0; curl_easy_getinfo(easy, direction, &bytes) == CURLE_OK) sum += bytes;
  }
  return sum;
}

}  // namespace

// Runs one request at a time, and owns the connections.
class HttpClient::Session {
 public:
  std::expected<HttpResponse, HttpFailure> Send(const HttpRequest& request, const std::atomic<bool>& is_cancelled) {
    Transfer transfer{.request = request, .response = {}};
    const HeaderList headers = ListOf(request.headers);
    const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy(curl_easy_init(), curl_easy_cleanup);
    if (!multi_ || !easy || !headers) return FailureOf(CURLE_OUT_OF_MEMORY, transfer);
    if (const CURLcode code = Configure(easy.get(), transfer, headers.get())) return FailureOf(code, transfer);
    if (const CURLMcode code = curl_multi_add_handle(multi_.get(), easy.get())) return FailureOfMulti(code);
    const auto ended = Run(easy.get(), request, is_cancelled);
    if (const CURLMcode code = curl_multi_remove_handle(multi_.get(), easy.get())) return FailureOfMulti(code);
    if (!ended) return std::unexpected(ended.error());
    const CURLcode code =
        *ended != CURLE_OK ? *ended : curl_easy_getinfo(easy.get(), CURLINFO_RESPONSE_CODE, &transfer.response.status);
    if (code != CURLE_OK) return FailureOf(code, transfer);
    return std::move(transfer.response);
  }

 private:
  static std::unexpected<HttpFailure> FailureOfMulti(CURLMcode code) {
    return HttpFailed(FailureKind::kPermanent, std::string("libcurl: ") + curl_multi_strerror(code));
  }

  std::expected<CURLcode, HttpFailure> Run(CURL* easy, const HttpRequest& request,
                                           const std::atomic<bool>& is_cancelled) {
    const auto start = steady_clock::now();
    auto last_progress = start;
    for (curl_off_t moved = 0; !is_cancelled;) {
      int count = 0;
      if (const CURLMcode code = curl_multi_perform(multi_.get(), &count)) return FailureOfMulti(code);
      if (const CURLMsg* done = curl_multi_info_read(multi_.get(), &count)) return done->data.result;
      const auto now = steady_clock::now();
      if (const curl_off_t bytes = BytesMoved(easy); bytes != moved) {
        moved = bytes;
        last_progress = now;
      }
      if (now - last_progress > request.stall_timeout) {
        return HttpFailed(FailureKind::kTimeout,
                          "timeout: no progress for " + std::to_string(request.stall_timeout.count()) + " ms");
      }
      if (now - start > request.timeout + std::chrono::seconds(moved / kBytesPerSecondMin)) {
        return HttpFailed(FailureKind::kTimeout, "timeout: the transfer is slower than 32 KiB/s");
      }
      const auto wait = static_cast<int>(kCancelCheckInterval.count());
      if (const CURLMcode code = curl_multi_poll(multi_.get(), nullptr, 0, wait, nullptr)) return FailureOfMulti(code);
    }
    return HttpFailed(FailureKind::kPermanent, "cancelled");
  }

  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_{curl_multi_init(), curl_multi_cleanup};
};

std::string HttpResponse::Header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? "" : found->second;
}

HttpClient::HttpClient() = default;
HttpClient::~HttpClient() = default;

std::expected<HttpResponse, HttpFailure> HttpClient::Send(const HttpRequest& request) {
  // The TLS policy and `configure_tls` work only through OpenSSL.
  static const bool has_openssl = curl_global_sslset(CURLSSLBACKEND_OPENSSL, nullptr, nullptr) == CURLSSLSET_OK;
  if (!has_openssl) return HttpFailed(FailureKind::kPermanent, "libcurl: this program needs its build with OpenSSL");
  static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (initialized != CURLE_OK) {
    return HttpFailed(FailureKind::kPermanent, std::string("libcurl: ") + curl_easy_strerror(initialized));
  }
  MutexLock lock(mutex_);
  if (idle_.empty()) idle_.push_back(std::make_unique<Session>());
  std::unique_ptr<Session> session = std::move(idle_.back());
  idle_.pop_back();
  lock.Unlock();
  auto response = session->Send(request, is_cancelled_);
  lock.Lock();
  idle_.push_back(std::move(session));
  return response;
}

void HttpClient::Pause(milliseconds span) const {
  for (; span.count() > 0 && !is_cancelled_; span -= kCancelCheckInterval) {
    std::this_thread::sleep_for(std::min(span, kCancelCheckInterval));
  }
}

std::int64_t ParseHttpDate(const std::string& text) { return curl_getdate(text.c_str(), nullptr); }

}  // namespace metasrv::io
