// Accepted connections that have not authenticated yet (SE1, SE5). Internal to net/.
#pragma once

#include <list>

#include "net/keys.hpp"
#include "net/socket.hpp"

namespace ddb::net {

/// What somebody begins with.
enum class FirstWords : uint8_t {
  none,     // he has gone
  tls,      // a ClientHello
  ask_tls,  // PostgreSQL's SSLRequest
  ask_gss,  // its GSSENCRequest
  cancel,   // its CancelRequest, which libpq sends as it is: the secret in it is all that counts
  plain,    // what the program itself is to read
};
FirstWords first_words(BytesView bytes, Opening opening);

class Arrivals {
 public:
  static constexpr size_t waiting_max = 256;  // more: the oldest has to go
  static constexpr Duration patience = std::chrono::seconds{10};

  Arrivals(Loop& loop, const ListenOptions& options, std::function<void(ConnectionPtr)> accepted)
      : loop_{loop}, options_{options}, accepted_{std::move(accepted)} {}

  void take(ConnectionPtr connection);
  /// Closes them all.
  void stop() { waiting_.clear(); }

 private:
  struct Arrival {
    ConnectionPtr connection;
    Timer timer;
  };
  using Place = std::list<Arrival>::iterator;

  void listen(Place who);
  void heard(Place who, FirstWords words);
  void secure(Place who);
  bool may_go_without(const Connection& connection) const;
  void let_in(Place who);
  void turn_away(Place who, const std::string& reason);

  Loop& loop_;
  const ListenOptions& options_;
  std::function<void(ConnectionPtr)> accepted_;
  std::list<Arrival> waiting_;  // oldest first
};

}  // namespace ddb::net
