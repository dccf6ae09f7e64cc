// Decides what an HTTP request asks for, and whether it may. It does no I/O.
//
// HR4. A web page cannot use a gateway. Browsers let any page POST to this machine, and add the user's certificate; they also add
//      Origin, so a request with that field is refused. A gateway that trusts all clients of this machine also refuses a Host that
//      is not this machine's: otherwise a site could point its name at 127.0.0.1, and be of the same origin.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "env/clock.hpp"
#include "hrana/request.hpp"
#include "net/http_server.hpp"

namespace ddb::hrana {

constexpr size_t request_bytes_max = 16 << 20;

/// A POST to a pipeline or a cursor.
struct Call {
  Endpoint endpoint = Endpoint::pipeline;
  std::string database{};                 // empty: the main one
  std::string role{};                     // empty: none was named
  std::optional<std::string> password{};  // of the role
  Duration timeout{};                     // of each statement; zero: none
  Body body{};
};

/// Returns the call, or the whole response to a request that needs no stream: a refusal, or a client's question about versions.
/// `local_hosts_only`: see HR4.
std::expected<Call, net::HttpResponse> read_call(const net::HttpRequest& request, bool local_hosts_only);

/// `host`: the value of that field, with or without a port.
bool is_this_machine(std::string_view host);
/// Sets the call's role and password from the value of Authorization: "Basic" with base64 of ROLE:PASSWORD (RFC 7617), or "Bearer" with
/// the same as text, which is all that libSQL's clients can send. False: it is neither.
bool read_credentials(std::string_view field, Call& call);

/// An error of HTTP, after which the client gives up its stream.
net::HttpResponse refusal(int status, std::string_view code, std::string_view message);

}  // namespace ddb::hrana
