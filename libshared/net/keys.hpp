// This program's TLS identity, and the cluster's certificate authorities that it trusts (SE1, SE2).
//
//   DIR/ca.crt     authorities whose certificates count; several while they are being replaced
//   DIR/NAME.crt   this program's certificate, and those between it and the authority
//   DIR/NAME.key   its key, which only its owner may read
//   DIR/revoked    certificates that no longer count (revocations.hpp)
//   DIR/required   if it is there, nothing goes to other machines unencrypted, or comes from them, whatever --insecure says, and programs of
//                  this machine need a key or a login too; a program that has seen it once does not forget it
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "net/key_choice.hpp"
#include "net/revocations.hpp"
#include "net/traffic_keys.hpp"
#include "proto/peer_role.hpp"

namespace ddb::net {

class Connection;

class Keys {
 public:
  /// Those of a client, until serve(): it speaks TLS, or not at all. `place`: DIR, or DIR/NAME where it has the keys of several.
  /// A directory that has none yet is no error: `loaded()` tells.
  /// refused: others can read the key; bad_data, not_found: a file is not what it should be, or missing.
  static Result<std::shared_ptr<Keys>> open(const std::string& place);

  /// This program takes connections. It needs a certificate, or a directory without any, where keys will come; and within this machine it
  /// speaks to those without TLS, too. Errors as of open(). Again: without effect.
  Result<void> serve();
  /// Reads the files anew: what is connected stays so, what connects from now on is judged by them. An error changes nothing but what
  /// `required` and `revoked` ask for.
  Result<void> reload();
  /// Reads the files, and tells whether they differ from those in use, so that reload() is due.
  bool has_changed() const;
  /// Reloads the keys of a client that is about to connect, if the files have changed. It looks at most once a second (SE2).
  /// Any thread may call it.
  void refresh(Instant now);
  /// Turns refresh() off, for a caller that reloads the keys itself and must see each change.
  void stop_refreshing() { is_refreshing_ = false; }

  const std::string& place() const { return place_; }
  bool loaded() const { return current().context != nullptr; }
  /// There is a certificate to be shown: else the authority's alone, which is enough to connect.
  bool can_serve() const { return current().can_serve(); }
  /// What others have against the certificate, since open() or reload(); empty: nothing.
  std::string concern() const;
  /// refused: peers do not accept the certificate now, because it or its authority has expired, or it is revoked.
  Result<void> check_valid() const;
  std::shared_ptr<const Revocations> revocations() const { return revocations_; }
  KeysInUse current() const;
  /// Of connections that begin now; they keep it. Only when loaded().
  std::shared_ptr<boost::asio::ssl::context> context() const { return current().context; }

  /// Whoever speaks no TLS is spoken to without, on other machines as well: while a cluster turns it on (SE4).
  void allow_plain() { plain_allowed_ = true; }
  bool plain_allowed() const { return plain_allowed_ && !is_required(); }
  bool is_required() const { return current().required; }
  /// As long as the directory is empty all is as if there were no keys: it is where they would be, and nobody has asked for them.
  void may_be_missing() { may_be_missing_ = true; }
  bool missing() const { return may_be_missing_ && !loaded(); }
  /// Whether one that speaks no TLS is spoken to all the same.
  bool may_go_without(bool on_this_machine) const;

  /// When connections renew what they encrypt with.
  const TrafficLimits& traffic() const { return traffic_; }
  void set_traffic(const TrafficLimits& limits) { traffic_ = limits; }

  /// Of a program that shows no certificate and looks at none: whoever is there is to prove himself otherwise. For dialing alone.
  static std::shared_ptr<Keys> unverified();

  /// Those of every loop that is made from now on; nullptr: there are none. For main threads.
  static void use(std::shared_ptr<Keys> keys);
  static const std::shared_ptr<Keys>& in_use();

 private:
  explicit Keys(std::string place) : place_{std::move(place)} {}

  std::string place_;
  std::atomic<Instant> refreshed_{};
  std::atomic<bool> is_refreshing_{true};
  const std::shared_ptr<Revocations> revocations_ = std::make_shared<Revocations>();
  mutable std::mutex mutex_;  // guards the next two
  KeysInUse in_use_;
  std::string concern_;
  TrafficLimits traffic_;
  bool plain_allowed_ = false;
  bool may_be_missing_ = false;
};

/// Whose certificate a handshake has brought; nullopt: none.
std::optional<proto::PeerIdentity> party_of(SSL* session);

/// refused: what the other side has shown is a user's certificate, and whoever has one could take passwords and answer as he likes.
Result<void> check_gateway(const Connection& connection);

}  // namespace ddb::net
