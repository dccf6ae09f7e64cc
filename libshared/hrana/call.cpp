#include "hrana/call.hpp"

#include <charconv>
#include <utility>

#include "hrana/base64.hpp"
#include "hrana/response.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::hrana {

namespace {

using Refused = std::unexpected<net::HttpResponse>;

bool remove_suffix(std::string_view& text, std::string_view suffix) {
  if (!text.ends_with(suffix)) return false;
  text.remove_suffix(suffix.size());
  return true;
}

/// [/DATABASE]/v2, /v3, /v2/pipeline, /v3/pipeline or /v3/cursor.
struct Route {
  std::string database;
  std::optional<Endpoint> endpoint;  // nullopt: the client asks whether the version is served
};

std::optional<Route> route_of(std::string_view path) {
  Route route;
  if (remove_suffix(path, "/v3/cursor")) route.endpoint = Endpoint::cursor;
  else if (remove_suffix(path, "/v2/pipeline") || remove_suffix(path, "/v3/pipeline")) route.endpoint = Endpoint::pipeline;
  else if (!remove_suffix(path, "/v2") && !remove_suffix(path, "/v3")) return std::nullopt;
  if (!path.empty()) route.database = net::percent_decoded(path.substr(1));
  return route;
}

bool read_timeout(std::string_view field, Call& call) {
  uint32_t milliseconds = 0;
  const auto [end, error] = std::from_chars(field.data(), field.data() + field.size(), milliseconds);
  call.timeout = std::chrono::milliseconds{milliseconds};
  return error == std::errc{} && end == field.data() + field.size();
}

Refused wrong_method(const std::string& allowed) {
  net::HttpResponse response = refusal(405, "METHOD_NOT_ALLOWED", "this path takes " + allowed);
  response.fields.emplace_back("Allow", allowed);
  return Refused{std::move(response)};
}

}  // namespace

bool is_this_machine(std::string_view host) {
  const bool has_port = host.contains(':') && !host.ends_with(']');
  const auto address = net::parse_address(sql::to_lower(host) + (has_port ? "" : ":0"));
  return address && net::is_loopback(*address);
}

bool read_credentials(std::string_view field, Call& call) {
  const std::string_view scheme = field.substr(0, field.find(' '));
  field.remove_prefix(std::min(field.size(), field.find_first_not_of(' ', scheme.size())));
  std::optional<std::string> pair;
  if (sql::equal_nocase(scheme, "Basic")) pair = from_base64(field);
  if (sql::equal_nocase(scheme, "Bearer")) pair = field;
  if (!pair) return false;
  // Some other token, which may be a secret, must not appear as a role in logs and lists.
  const size_t colon = pair->find(':');
  if (colon == std::string::npos) return true;
  call.role = pair->substr(0, colon);
  call.password = pair->substr(colon + 1);
  return true;
}

net::HttpResponse refusal(int status, std::string_view code, std::string_view message) {
  net::HttpResponse response{status, "application/json", error_json(code, message) + "\n"};
  if (status == 401) response.fields.emplace_back("WWW-Authenticate", R"(Basic realm="ddb", charset="UTF-8")");
  if (status == 503) response.fields.emplace_back("Retry-After", "1");
  return response;
}

std::expected<Call, net::HttpResponse> read_call(const net::HttpRequest& request, bool local_hosts_only) {
  if (request.field("origin")) return Refused{refusal(403, "FORBIDDEN", "web pages cannot use a gateway: call it from a server")};
  if (const auto host = request.field("host"); host && local_hosts_only && !is_this_machine(*host))
    return Refused{refusal(403, "FORBIDDEN", "this gateway trusts its clients: call it localhost, or give it --auth password")};
  if (sql::equal_nocase(request.field("upgrade").value_or(""), "websocket"))
    return Refused{refusal(400, "WEBSOCKET_NOT_SERVED", "this gateway serves no WebSockets: use an http: or https: URL")};

  auto route = route_of(request.path);
  if (!route) return Refused{refusal(404, "NOT_FOUND", "POST to /v2/pipeline, /v3/pipeline or /v3/cursor: see ddb-http(7)")};
  if (!route->endpoint && request.method != "GET" && request.method != "HEAD") return wrong_method("GET, HEAD");
  if (!route->endpoint) return Refused{net::HttpResponse{.body = "ok\n"}};
  if (request.method != "POST") return wrong_method("POST");

  Call call{.endpoint = *route->endpoint, .database = std::move(route->database)};
  if (const auto field = request.field("authorization"); field && !read_credentials(*field, call))
    return Refused{refusal(401, "UNAUTHORIZED", "Authorization must be Basic, or Bearer ROLE:PASSWORD")};
  if (const auto field = request.field("statement-timeout"); field && !read_timeout(*field, call))
    return Refused{refusal(400, "BAD_REQUEST", "Statement-Timeout must be a number of milliseconds")};
  auto body = decode_body(request.body, call.endpoint);
  if (!body) return Refused{refusal(400, "BAD_REQUEST", to_string(body.error()))};
  call.body = *std::move(body);
  return call;
}

}  // namespace ddb::hrana
