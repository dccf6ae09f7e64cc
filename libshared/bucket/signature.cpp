#include "bucket/signature.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <algorithm>

#include "backup/sodium.hpp"
#include "base/bytes.hpp"

namespace ddb::bucket {

namespace {

Bytes hmac_sha256(BytesView key, BytesView text) {
  Bytes digest(SHA256_DIGEST_LENGTH, '\0');
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), backup::octets(text), text.size(), backup::octets(digest),
       nullptr);
  return digest;
}

Bytes sha256_of(BytesView text) {
  Bytes digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(backup::octets(text), text.size(), backup::octets(digest));
  return digest;
}

}  // namespace

void sign(Headers& headers, std::string_view method, std::string_view url, std::string_view region,
          const Credentials& credentials, std::time_t now) {
  url.remove_prefix(url.find("://") + 3);
  const size_t path_end = std::min(url.find('?'), url.size()), host_end = std::min(url.find('/'), path_end);
  const std::string_view path = host_end < path_end ? url.substr(host_end, path_end - host_end) : "/";
  const std::string_view query = url.substr(std::min(path_end + 1, url.size()));
  const std::string date = fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(now)), day = date.substr(0, 8);
  headers["host"] = url.substr(0, host_end);
  headers["x-amz-date"] = date;

  std::string lines, names;
  for (const auto& [name, value] : headers) {
    lines += fmt::format("{}:{}\n", name, value);
    names.append(names.empty() ? "" : ";").append(name);
  }
  const std::string request =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", method, path, query, lines, names, headers.at("x-amz-content-sha256"));
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, region);
  Bytes key = "AWS4" + credentials.secret;
  for (const BytesView part : {BytesView{day}, region, BytesView{"s3"}, BytesView{"aws4_request"}}) key = hmac_sha256(key, part);
  const Bytes signature = hmac_sha256(key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", date, scope, to_hex(sha256_of(request))));
  headers["authorization"] = fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", credentials.id,
                                         scope, names, to_hex(signature));
}

}  // namespace ddb::bucket
