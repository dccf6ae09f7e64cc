#include "gateway/authenticator.hpp"

#include <algorithm>

#include "sql/access/password.hpp"
#include "sql/parse/access.hpp"

namespace ddb::gateway {

namespace {

constexpr size_t nonce_bytes = 18;
constexpr size_t hash_salt_bytes = 4;  // fixed by PostgreSQL's protocol

/// Maps random bytes to printable characters other than the comma.
std::string printable(BytesView drawn) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+/";
  std::string text;
  for (const char c : drawn) text += letters[static_cast<unsigned char>(c) % letters.size()];
  return text;
}

}  // namespace

Duration Failures::wait(const std::string& role, const std::string& address, Instant now) {
  const auto found = known_.find({role, address});
  if (found == known_.end()) return {};
  Known& known = found->second;
  if (now - known.last >= forgotten_after) return known_.erase(found), Duration{};
  const Duration step = std::min(wait_max, first_wait * (1 << std::min(known.count - 1, 10u)));
  const Instant turn = std::clamp(known.free, now, now + wait_max);
  known.free = turn + step;
  return turn - now;
}

void Failures::failed(const std::string& role, const std::string& address, Instant now) {
  if (known_.size() >= known_max) {
    std::erase_if(known_, [&](const auto& entry) { return now - entry.second.last >= forgotten_after; });
    if (known_.size() >= known_max)
      known_.erase(std::ranges::min_element(known_, {}, [](const auto& entry) { return entry.second.last; }));
  }
  Known& known = known_[{role, address}];
  ++known.count;
  known.last = now;
  known.free = std::max(known.free, now + std::min(wait_max, first_wait * (1 << std::min(known.count - 1, 10u))));
}

Error Authenticator::turned_away(const std::string& role) {
  return {Code::refused, "password authentication failed for user \"" + role + "\"", {}, {}};
}

Result<std::optional<uint64_t>> Authenticator::recognize(const LoginAttempt& who) const {
  const auto access = room_.access();
  const sql::Role* const role = access ? access->find(who.role) : nullptr;
  // A certificate that can read all rows directly needs no password for SQL.
  const bool runs_the_cluster = who.party && who.party->rank > proto::PeerRole::user;
  if (method() == Method::trust || runs_the_cluster) return role == nullptr ? sql::everybody : role->id;
  const bool known = (who.party && who.party->name == who.role) || (!who.local_user.empty() && who.local_user == who.role);
  if (known && role != nullptr && role->login) return role->id;
  if (method() == Method::password) return std::nullopt;
  return fail(Code::refused, "certificate authentication failed for user \"" + who.role + "\"",
              "it takes a certificate of that name: ddb-keys user " + who.role);
}

sql::ScramServer Authenticator::challenge(const LoginAttempt& who) const {
  const auto access = room_.access();
  const sql::Role* const role = access ? access->find(who.role) : nullptr;
  const auto verifier = role == nullptr ? std::nullopt : sql::parse_verifier(role->verifier);
  const Bytes secret = access ? access->secret : Bytes{};
  return {verifier.value_or(sql::mock_verifier(secret, who.role)), printable(room_.random(nonce_bytes)), who.binding};
}

std::optional<Authenticator::HashChallenge> Authenticator::hash_challenge(const LoginAttempt& who) const {
  const auto access = room_.access();
  const sql::Role* const role = access ? access->find(who.role) : nullptr;
  if (role == nullptr || !sql::is_md5_verifier(role->verifier)) return std::nullopt;
  Bytes drawn = room_.random(hash_salt_bytes);
  std::string answer = sql::md5_proof(role->verifier, drawn);
  return HashChallenge{std::move(drawn), std::move(answer)};
}

bool Authenticator::is_password(const std::string& name, std::string_view password) {
  if (password.size() > sql::password_bytes_max) return false;
  const auto access = room_.access();
  const sql::Role* const role = access ? access->find(name) : nullptr;
  const std::string stored = role == nullptr ? "" : role->verifier;
  if (digest_salt_.empty()) digest_salt_ = room_.random(nonce_bytes);
  const auto digest = [&](const std::string& text) { return sql::verifier_of(text, digest_salt_, 1).stored_key; };
  const Bytes claimed = digest(stored + std::string{password});
  if (const auto known = accepted_.find(name); known != accepted_.end() && known->second == claimed) return true;

  // Comparing salted digests reveals nothing by the time that it takes.
  const sql::Verifier verifier = sql::parse_verifier(stored).value_or(sql::mock_verifier(digest_salt_, name));
  const std::string computed = sql::is_md5_verifier(stored)
                                   ? sql::md5_verifier(password, name)
                                   : to_text(sql::verifier_of(sql::prepared(password), verifier.salt, verifier.iterations));
  if (digest(computed) != digest(stored)) return false;
  accepted_[name] = claimed;
  return true;
}

Result<uint64_t> Authenticator::admit(const LoginAttempt& who) const {
  const auto access = room_.access();
  const sql::Role* const role = access ? access->find(who.role) : nullptr;
  const bool in_time = role != nullptr && (role->valid_until == 0 || room_.unix_seconds() < role->valid_until);
  if (role == nullptr || role->verifier.empty() || !in_time) return std::unexpected(turned_away(who.role));
  if (!role->login) return fail(Code::refused, "role \"" + who.role + "\" is not permitted to log in");
  return role->id;
}

}  // namespace ddb::gateway
