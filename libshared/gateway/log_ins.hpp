// Handles a gateway's logins for all protocols: authenticates, delays after failures, counts and logs them (SE11).
#pragma once

#include "base/memory_budget.hpp"
#include "gateway/authenticator.hpp"
#include "gateway/sessions.hpp"
#include "net/connection.hpp"

namespace ddb::gateway {

class DefaultLimits;

/// What a connection tells about its client. The caller adds the role.
LoginAttempt login_attempt_of(const net::Connection& connection);

/// Belongs to one loop and its thread.
class LogIns {
 public:
  static constexpr Duration patience = std::chrono::seconds{30};  // with somebody who is to log in (SE5)

  struct Room {
    Authenticator::Room door;
    std::function<Instant()> now;
    std::function<void(Duration)> sleep;  // suspends the fiber
    /// Hears of each that has ended, in one line. `in`: he came in.
    std::function<void(bool in, const LoginAttempt& who, const std::string& how)> told = {};
    /// Of what those who came in did, as sql::SessionOptions::audit; empty: nobody wants to know.
    std::function<void(const LoginAttempt& who, std::string_view database, std::string_view tag, std::string_view object,
                       const Error* error)>
        audit = {};
    const Sessions* sessions = nullptr;  // nullptr: connections are not limited
    DefaultLimits* limits = nullptr;     // nullptr: sessions have none
  };
  /// `is_full` hears of each session that the gateway has no memory for.
  explicit LogIns(Room room, std::function<void()> is_full = {})
      : room_{std::move(room)}, door_{room_.door}, is_full_{std::move(is_full)} {}

  Method method() const { return door_.method(); }
  /// As Doorkeeper's.
  Result<std::optional<uint64_t>> recognize(const LoginAttempt& who);
  sql::ScramServer challenge(const LoginAttempt& who) const { return door_.challenge(who); }
  std::optional<Authenticator::HashChallenge> hash_challenge(const LoginAttempt& who) const { return door_.hash_challenge(who); }
  /// The end of a log-in: `proof` is what ScramServer::last() has said, or any text, if his answer was the right one. May suspend the caller. refused: he does not come in.
  Result<uint64_t> finish(const LoginAttempt& who, const Result<std::string>& proof);
  /// A whole log-in, for protocols that send the password itself; it is needed only if recognize() does not know the client.
  /// May suspend the caller. Errors: refused.
  Result<uint64_t> log_in(const LoginAttempt& who, const std::optional<std::string>& password);

  /// Returns the memory that the session of this number holds while it is open. `id`: of its role. Errors, both 53300 for the client:
  /// refused, the role has reached its CONNECTION LIMIT on this thread; of reserve_session().
  Result<MemoryReservation> admit_session(const LoginAttempt& who, uint64_t id, uint32_t session);
  DefaultLimits* limits() const { return room_.limits; }

  uint64_t failed() const { return failed_; }
  /// For the session of somebody who came in; he is copied.
  std::function<void(std::string_view tag, std::string_view object, const Error* error)> audit_of(
      const LoginAttempt& who, const std::string& database) const {
    if (!room_.audit) return {};
    return [this, who, database](std::string_view tag, std::string_view object, const Error* error) {
      room_.audit(who, database, tag, object, error);
    };
  }

 private:
  void tell(bool in, const LoginAttempt& who, const std::string& how) {
    if (!in) ++failed_;
    if (room_.told) room_.told(in, who, how);
  }

  const Room room_;
  Authenticator door_;
  Failures failures_;
  uint64_t failed_ = 0;
  const std::function<void()> is_full_;
};

}  // namespace ddb::gateway
