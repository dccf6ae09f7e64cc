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
  trust,        // everybody is who he says
  password,     // by SCRAM; or as below
  certificate,  // of that name; or, over a local socket, by the system's user
};

struct LoginAttempt {
  std::string role;                            // that he says he is
  std::string address;                         // without a port; empty: a local socket
  std::optional<proto::PeerIdentity> party{};  // by his certificate
  std::string local_user{};                    // of the process at the other end of a local socket; empty: unknown
  Bytes binding{};                             // net::Connection::binding()
};

/// Failed log-ins, by role and address: the next one has to wait for twice as long as the last.
class Failures {
 public:
  static constexpr Duration first_wait = std::chrono::milliseconds{100};
  static constexpr Duration wait_max = std::chrono::seconds{30};
  static constexpr Duration forgotten_after = std::chrono::minutes{10};
  static constexpr size_t known_max = 10'000;

  /// How long the next attempt has to wait; it counts as one that waits.
  Duration wait(const std::string& role, const std::string& address, Instant now);
  void failed(const std::string& role, const std::string& address, Instant now);
  void succeeded(const std::string& role, const std::string& address) { known_.erase({role, address}); }

 private:
  struct Known {
    uint32_t count = 0;
    Instant last{};
    Instant free{};  // for the next attempt
  };
  std::map<std::pair<std::string, std::string>, Known> known_;
};

class Authenticator {
 public:
  struct Room {
    Method method = Method::trust;
    std::function<std::shared_ptr<const sql::Access>()> access;  // with the roles; nullptr: there are none
    std::function<Bytes(size_t)> random;
    std::function<int64_t()> unix_seconds;
  };
  explicit Authenticator(Room room) : room_{std::move(room)} {}

  Method method() const { return room_.method; }

  /// A role's id, or sql::everybody for all rights; nullopt: he has to prove himself by SCRAM. refused: what is missing.
  Result<std::optional<uint64_t>> recognize(const LoginAttempt& who) const;
  /// Whether the role exists is not to be seen from what it asks (SE11).
  sql::ScramServer challenge(const LoginAttempt& who) const;
  /// For a role that came with an MD5 verifier; nullopt: the challenge above is for him. It tells that there is such a role.
  struct HashChallenge {
    Bytes drawn;
    std::string answer;  // of who knows the password
  };
  std::optional<HashChallenge> hash_challenge(const LoginAttempt& who) const;
  /// After its last answer. refused: as a wrong password.
  Result<uint64_t> admit(const LoginAttempt& who) const;
  /// What is said to whoever did not come in, whatever the reason.
  static Error turned_away(const std::string& role);

 private:
  const Room room_;
};

}  // namespace ddb::gateway
