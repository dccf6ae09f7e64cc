// As much of HTTP/1.1 (RFC 9112) as scrapers and health checks need: one request without a body for each connection.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace ddb::net {

constexpr size_t http_head_bytes_max = 8192;  // of the request line and all header fields

struct HttpRequest {
  std::string method;
  std::string path;  // without a query

  bool operator==(const HttpRequest&) const = default;
};

/// Of all that a client has sent so far. nullopt: the head is not complete yet. Errors: bad_data, too_long.
Result<std::optional<HttpRequest>> parse_http_request(std::string_view bytes);

/// The head of a response in plain text, after which the connection closes. `status`: such as "200 OK".
std::string http_response_head(std::string_view status, size_t body_bytes);

}  // namespace ddb::net
