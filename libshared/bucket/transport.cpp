#include "bucket/transport.hpp"

#include <curl/curl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <ctime>
#include <vector>

#include "base/assert.hpp"
#include "bucket/signature.hpp"

namespace ddb::bucket {

namespace {

constexpr size_t reply_bytes_max = 32 << 20;
constexpr long connect_seconds_max = 10;
constexpr long silence_seconds_max = 30;
constexpr long completion_seconds_max = 900;  // a server may take minutes to join the parts of an upload

std::string percent_encoded(std::string_view text, std::string_view kept = "-._~") {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte < 0x80 && std::isalnum(byte) != 0) || kept.contains(c)) encoded += c;
    else encoded += fmt::format("%{:02X}", unsigned{byte});
  }
  return encoded;
}

/// In the canonical form that sign() needs.
std::string url_of(const Settings& settings, const Request& request) {
  std::string url = settings.url;
  if (!request.file.empty()) url += "/" + percent_encoded(settings.prefix + request.file, "-._~/");
  char separator = '?';
  for (const auto& [name, value] : request.query)
    url += fmt::format("{}{}={}", std::exchange(separator, '&'), name, percent_encoded(value));
  return url;
}

std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers_of(const Settings& settings, const Request& request,
                                                              const Credentials& credentials) {
  Headers headers{{"x-amz-content-sha256", request.body != nullptr ? request.body->sha256_hex() : Payload{}.sha256_hex()}};
  if (!credentials.token.empty()) headers["x-amz-security-token"] = credentials.token;
  if (request.method == "PUT") headers["content-md5"] = request.body->md5_base64();  // Object Lock demands it
  if (request.body != nullptr) headers["content-type"] = "application/octet-stream";
  if (request.if_absent) headers["if-none-match"] = "*";
  // S3 refuses these on the parts of an upload, which inherit them from its beginning.
  if (request.body != nullptr && !request.query.contains("uploadId") && !settings.encryption.empty()) {
    headers["x-amz-server-side-encryption"] = settings.encryption;
    if (!settings.encryption_key.empty()) headers["x-amz-server-side-encryption-aws-kms-key-id"] = settings.encryption_key;
  }
  sign(headers, request.method, url_of(settings, request), settings.region, credentials, std::time(nullptr));
  curl_slist* list = nullptr;
  for (const auto& [name, value] : headers) list = curl_slist_append(list, fmt::format("{}: {}", name, value).c_str());
  return {list, curl_slist_free_all};
}

/// The archive's libcurl is Debian's, and does not know where other systems keep them.
const char* system_authorities() {
  for (const char* path : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"})
    if (::access(path, R_OK) == 0) return path;
  return nullptr;
}

struct BodyCursor {
  Payload* body;
  uint64_t offset = 0;
};

size_t give_body(char* buffer, size_t, size_t room, void* data) {
  auto& cursor = *static_cast<BodyCursor*>(data);
  const auto piece = cursor.body->read(cursor.offset, room);
  if (!piece) return CURL_READFUNC_ABORT;
  cursor.offset += piece->size();
  return piece->copy(buffer, room);
}

/// libcurl sends a request again if a connection that it had kept open turns out to be closed.
int seek_body(void* data, curl_off_t offset, int) {
  static_cast<BodyCursor*>(data)->offset = static_cast<uint64_t>(offset);
  return CURL_SEEKFUNC_OK;
}

size_t take_body(char* bytes, size_t, size_t count, void* data) {
  return static_cast<Bytes*>(data)->append(bytes, count).size() <= reply_bytes_max ? count : 0;
}

CURL* new_handle() {
  static const CURLcode started = curl_global_init(CURL_GLOBAL_DEFAULT);
  return started == CURLE_OK ? curl_easy_init() : nullptr;
}

}  // namespace

Transport::Transport(const Settings& settings) : settings_{settings}, curl_{new_handle(), curl_easy_cleanup} {
  DDB_ASSERT(curl_ != nullptr);
}

void Transport::configure(const Request& request) {
  CURL* const curl = curl_.get();
  curl_easy_setopt(curl, CURLOPT_URL, url_of(settings_, request).c_str());
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  curl_easy_setopt(curl, CURLOPT_USERAGENT, "ddb-backup");
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, connect_seconds_max);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME,
                   request.method == "POST" && request.body->size() > 0 ? completion_seconds_max : silence_seconds_max);
  if (!request.range.empty()) curl_easy_setopt(curl, CURLOPT_RANGE, request.range.c_str());
  if (const char* const file = settings_.authorities.empty() ? system_authorities() : settings_.authorities.c_str()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, file);
    curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
  }
}

std::string Transport::reply_header(const char* name) {
  curl_header* header = nullptr;
  return curl_easy_header(curl_.get(), name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value : "";
}

Result<Reply> Transport::send(const Request& request, const Credentials& credentials) {
  CURL* const curl = curl_.get();
  configure(request);
  Reply reply;
  BodyCursor cursor{request.body};
  std::array<char, CURL_ERROR_SIZE> reason{};
  const auto headers = headers_of(settings_, request, credentials);
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, reason.data());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &reply.body);
  if (request.body != nullptr) {
    // As a POST under the request's own method: for an upload, libcurl would wait for "100 Continue" even with a small body.
    curl_easy_setopt(curl, CURLOPT_POST, 1L);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body->size()));
    curl_easy_setopt(curl, CURLOPT_READFUNCTION, give_body);
    curl_easy_setopt(curl, CURLOPT_READDATA, &cursor);
    curl_easy_setopt(curl, CURLOPT_SEEKFUNCTION, seek_body);
    curl_easy_setopt(curl, CURLOPT_SEEKDATA, &cursor);
  }
  const CURLcode code = curl_easy_perform(curl);
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &reply.status);
  reply.etag = reply_header("ETag");
  reply.region = reply_header("x-amz-bucket-region");
  curl_easy_reset(curl);
  const std::string why = reason[0] != '\0' ? reason.data() : curl_easy_strerror(code);
  if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
    return fail(Code::refused, why, "name the authority of the server's certificate in AWS_CA_BUNDLE");
  if (code != CURLE_OK) return fail(Code::unavailable, why, "check the endpoint and the network");
  const bool is_content = request.method == "GET" && !request.file.empty() && reply.status / 100 == 2;
  if (!is_content) reply.xml = parse_xml(reply.body).value_or(Element{});
  return reply;
}

}  // namespace ddb::bucket
