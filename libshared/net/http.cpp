#include "net/http.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace ddb::net {

Result<std::optional<HttpRequest>> parse_http_request(std::string_view bytes) {
  const auto malformed = fail(Code::bad_data, "this port serves /metrics, /healthz and /readyz by HTTP");
  const std::string_view head = bytes.substr(0, http_head_bytes_max);
  // Clients of other protocols, such as psql, never send an empty line: they should not have to wait for a timeout.
  if (!head.empty() && (head.front() < 'A' || head.front() > 'Z')) return malformed;
  if (!head.contains("\n\r\n") && !head.contains("\n\n")) {
    if (head.size() == http_head_bytes_max) return fail(Code::too_long, "the head of the request is too long");
    return std::nullopt;
  }
  const std::string_view line = head.substr(0, head.find_first_of("\r\n"));
  if (std::ranges::count(line, ' ') != 2) return malformed;
  const size_t first = line.find(' '), last = line.rfind(' ');
  const std::string_view target = line.substr(first + 1, last - first - 1);
  if (!target.starts_with('/') || !line.substr(last + 1).starts_with("HTTP/1.")) return malformed;
  return HttpRequest{.method = std::string{line.substr(0, first)}, .path = std::string{target.substr(0, target.find('?'))}};
}

std::string http_response_head(std::string_view status, size_t body_bytes) {
  return fmt::format(
      "HTTP/1.1 {}\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\nContent-Length: {}\r\n"
      "Allow: GET, HEAD\r\nCache-Control: no-store\r\nConnection: close\r\n\r\n",
      status, body_bytes);
}

}  // namespace ddb::net
