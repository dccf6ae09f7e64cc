// Reads the requests of HTTP/1.1 (RFC 9112) from a stream of bytes. It does no I/O.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"

namespace ddb::net {

constexpr size_t http_head_bytes_max = 8192;  // of the request line and all header fields

using HttpFields = std::vector<std::pair<std::string, std::string>>;  // names and values

struct HttpRequest {
  std::string method;
  std::string path;     // without the query, and not decoded
  HttpFields fields{};  // names are in lower case
  std::string body{};
  bool keep_alive = false;  // the client speaks HTTP/1.1, and may send more requests

  /// The value of the first field with this name, which is in lower case.
  std::optional<std::string_view> field(std::string_view name) const;
  bool operator==(const HttpRequest&) const = default;
};

class HttpReader {
 public:
  explicit HttpReader(size_t body_bytes_max);
  ~HttpReader();

  void feed(std::string_view bytes);
  /// nullopt: the request is not complete yet. Errors: bad_data, too_long; the stream cannot be read further then.
  Result<std::optional<HttpRequest>> next();

  /// The head of a request has been read, and its body is incomplete.
  bool is_in_body() const;
  /// That request has "Expect: 100-continue".
  bool expects_continue() const;
  /// What has been fed, and not yet returned by next().
  size_t held_bytes() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

/// Such as "Not Found".
std::string_view http_reason(int status);

/// Resolves the escapes of a URL, such as %20. A percent sign without two hexadecimal digits stays.
std::string percent_decoded(std::string_view text);

}  // namespace ddb::net
