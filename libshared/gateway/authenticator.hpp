// Decides how a client of a gateway must authenticate, and as which role (SE6, SE7, SE11). It does no I/O.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "proto/peer_role.hpp"
#include "sql/access/scram.hpp"
#include "sql/parse/access.hpp"

namespace ddb::gateway {

enum class Method : uint8_t {
  trust,        // any claimed role is accepted
  password,     // SCRAM, or what `certificate` accepts
  certificate,  // a certificate with the role's name, or the system user of a local socket
};

struct LoginAttempt {
  std::string role;                            // claimed by the client
  std::string address;                         // without a port; empty: a local socket
  std::optional<proto::PeerIdentity> party{};  // from the client's certificate
  std::string local_user{};                    // of the process at the other end of a local socket; empty: unknown
  Bytes binding{};                             // net::Connection::binding()
};

/// Exponential backoff after failed logins, by role and address.
class Failures {
 public:
  static constexpr Duration first_wait = std::chrono::milliseconds{100};
  static constexpr Duration wait_max = std::chrono::seconds{8};  // drivers often give up after ten
  static constexpr Duration forgotten_after = std::chrono::minutes{10};
  static constexpr size_t known_max = 10'000;

  /// Returns the delay of the next attempt, and queues later attempts behind it. No delay exceeds wait_max: otherwise a pool with an
  /// old password would lock the right one out.
  Duration wait(const std::string& role, const std::string& address, Instant now);
  void failed(const std::string& role, const std::string& address, Instant now);
  void succeeded(const std::string& role, const std::string& address) { known_.erase({role, address}); }

 private:
  struct Known {
    uint32_t count = 0;
    Instant last{};
    Instant free{};  // earliest time of the next attempt
  };
  std::map<std::pair<std::string, std::string>, Known> known_;
};

class Authenticator {
 public:
  struct Room {
    Method method = Method::trust;
    std::function<std::shared_ptr<const sql::Access>()> access;  // returns the roles; nullptr if there are none
    std::function<Bytes(size_t)> random;
    std::function<int64_t()> unix_seconds;
    std::function<bool()> trust_has_ended = {};  // true: `password` has taken the place of `trust` (SE7)
  };
  explicit Authenticator(Room room) : room_{std::move(room)} {}

  Method method() const { return room_.trust_has_ended && room_.trust_has_ended() ? Method::password : room_.method; }

  /// Returns the role's id, sql::everybody for all rights, or nullopt if the client must pass SCRAM. Errors: refused, naming what
  /// is missing.
  Result<std::optional<uint64_t>> recognize(const LoginAttempt& who) const;
  /// The challenge does not reveal whether the role exists (SE11).
  sql::ScramServer challenge(const LoginAttempt& who) const;
  /// The challenge for a role with an MD5 verifier, which reveals that the role exists. Other roles get nullopt, and use
  /// challenge().
  struct HashChallenge {
    Bytes drawn;
    std::string answer;  // the correct response
  };
  std::optional<HashChallenge> hash_challenge(const LoginAttempt& who) const;
  /// For protocols that send the password itself. It takes milliseconds, for a missing role too (SE11), unless the same password
  /// has just been found right: HTTP clients send theirs with each request.
  bool is_password(const std::string& role, std::string_view password);
  /// Returns the role's id once the challenge is passed. Errors: refused, with the message of a wrong password.
  Result<uint64_t> admit(const LoginAttempt& who) const;
  /// The error of every failed login, whatever its cause.
  static Error turned_away(const std::string& role);

 private:
  const Room room_;
  Bytes digest_salt_;
  std::map<std::string, Bytes> accepted_;  // by role: a salted digest of the verifier and the password that matched it
};

}  // namespace ddb::gateway
