#include "console/access.hpp"

#include <utility>

#include "hrana/call.hpp"

namespace ddb::console {

namespace {

net::HttpResponse console_refusal(int status, const std::string& reason) {
  net::HttpResponse response{status, "text/plain; charset=utf-8", reason + "\n", {{"X-Content-Type-Options", "nosniff"}}};
  if (status == 401) response.fields.emplace_back("WWW-Authenticate", R"(Basic realm="ddb-console", charset="UTF-8")");
  if (status == 405) response.fields.emplace_back("Allow", "GET, HEAD");
  return response;
}

/// Such a certificate can read all that the page shows by itself.
bool runs_cluster(const gateway::LoginAttempt& who) { return who.party && who.party->rank > proto::PeerRole::user; }

}  // namespace

std::expected<Visit, net::HttpResponse> read_visit(const net::HttpRequest& request, gateway::LoginAttempt who, bool has_keys,
                                                   bool encrypted) {
  const auto refused = [](int status, const std::string& reason) { return std::unexpected(console_refusal(status, reason)); };
  if (request.field("origin")) return refused(403, "other web pages cannot use the console");
  if (const auto host = request.field("host"); host && !has_keys && !hrana::is_this_machine(*host))
    return refused(403, "this console has no keys: call it localhost, or give it --certs");
  if (has_keys && !encrypted) return refused(403, "this console has keys: use https");
  if (request.path != "/" && request.path != "/paused") return refused(404, "the console has the pages / and /paused");
  if (request.method != "GET" && request.method != "HEAD") return refused(405, "the console changes nothing");
  hrana::Call named;
  if (const auto field = request.field("authorization")) (void)hrana::read_credentials(*field, named);
  if (has_keys && !named.password && !who.party) return refused(401, "log in as a superuser");
  who.role = named.password || !who.party ? named.role : who.party->name;
  return Visit{request.path == "/" ? View::live : View::paused, std::move(who), std::move(named.password)};
}

std::optional<net::HttpResponse> refuse_role(const Result<uint64_t>& role, const gateway::LoginAttempt& who,
                                             const sql::Access* access) {
  if (!role) return console_refusal(401, to_string(role.error()));
  const sql::Role* const known = access != nullptr ? access->find(*role) : nullptr;
  if (runs_cluster(who) || (known != nullptr && known->superuser)) return std::nullopt;
  return console_refusal(
      401, "the console is for superusers, and \"" + who.role + "\" is none");  // with 403, browsers ask for no other
}

net::HttpResponse page_response(std::string page) {
  return {200,
          "text/html; charset=utf-8",
          std::move(page),
          {{"Content-Security-Policy", std::string{content_policy} + "; frame-ancestors 'none'"},
           {"Cross-Origin-Resource-Policy", "same-origin"},
           {"X-Content-Type-Options", "nosniff"},
           {"Cache-Control", "no-store"}}};
}

}  // namespace ddb::console
