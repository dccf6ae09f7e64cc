#include "gateway/log_ins.hpp"

#include <algorithm>

#include "gateway/session_memory.hpp"

namespace ddb::gateway {

LoginAttempt login_attempt_of(const net::Connection& connection) {
  const auto address = net::parse_address(connection.peer());
  const bool local = !address || address->is_local();
  return {.role = {},
          .address = local ? "" : address->host,
          .party = connection.party(),
          .local_user = local ? connection.local_user() : "",
          .binding = connection.binding()};
}

Result<std::optional<uint64_t>> LogIns::recognize(const LoginAttempt& who) {
  auto known = door_.recognize(who);
  if (!known) tell(false, who, known.error().message);
  if (known && *known) tell(true, who, who.party ? "certificate" : who.local_user.empty() ? "trust" : "local user");
  return known;
}

Result<uint64_t> LogIns::finish(const LoginAttempt& who, const Result<std::string>& proof) {
  const Duration wait = failures_.wait(who.role, who.address, room_.now());
  if (wait > Duration::zero()) room_.sleep(wait);
  const auto admitted = proof ? door_.admit(who) : std::unexpected(Authenticator::turned_away(who.role));
  if (admitted) failures_.succeeded(who.role, who.address);
  else failures_.failed(who.role, who.address, room_.now());
  tell(admitted.has_value(), who, admitted ? "password" : admitted.error().message);
  return admitted;
}

Result<MemoryReservation> LogIns::admit_session(const LoginAttempt& who, uint64_t id, uint32_t session) {
  const auto access = room_.sessions != nullptr ? room_.door.access() : nullptr;
  const sql::Role* const role = access ? access->find(id) : nullptr;
  const bool is_superuser = role == nullptr || role->superuser;
  const auto counts = [&](const Activity& other) { return other.role == id && other.process != session; };
  if (!is_superuser && role->connections_max >= 0 &&
      std::ranges::count_if(room_.sessions->list(), counts) >= role->connections_max)
    return fail(Code::refused, "too many connections for role \"" + role->name + "\"",
                "close one, or raise its CONNECTION LIMIT");
  auto reserved = reserve_session(is_superuser);
  if (!reserved) tell(false, who, to_string(reserved.error()));
  if (!reserved && is_full_) is_full_();
  return reserved;
}

Result<uint64_t> LogIns::log_in(const LoginAttempt& who, const std::optional<std::string>& password) {
  const auto known = recognize(who);
  if (!known) return std::unexpected(known.error());
  if (*known) return **known;
  if (!password) return fail(Code::refused, "this gateway needs a role and its password");
  if (!door_.is_password(who.role, *password)) return finish(who, std::unexpected(Authenticator::turned_away(who.role)));
  return finish(who, std::string{});
}

}  // namespace ddb::gateway
