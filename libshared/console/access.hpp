// Decides what a request to the console asks for, and whether it may. It does no I/O.
//
// SE15. The page has every user's statements. Without keys the console serves this machine alone, and refuses a Host that is not this
//       machine's, as in HR4. With keys it serves only over TLS, and only superusers and the certificates that run the cluster.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "console/page.hpp"
#include "gateway/authenticator.hpp"
#include "net/http_server.hpp"

namespace ddb::console {

struct Visit {
  View view = View::live;
  gateway::LoginAttempt who{};
  std::optional<std::string> password{};
};

/// Returns the visit, or the response that refuses it. `who`: the client, without a role.
std::expected<Visit, net::HttpResponse> read_visit(const net::HttpRequest& request, gateway::LoginAttempt who, bool has_keys,
                                                   bool encrypted);

/// Of the role that a log-in has returned, or of its error. nullopt: it may see the page.
std::optional<net::HttpResponse> refuse_role(const Result<uint64_t>& role, const gateway::LoginAttempt& who,
                                             const sql::Access* access);

/// With the fields that keep browsers from storing it, and other pages from using it.
net::HttpResponse page_response(std::string page);

}  // namespace ddb::console
