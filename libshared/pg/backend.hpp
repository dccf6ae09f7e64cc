// The session of one PostgreSQL client: takes its bytes, runs what they ask for, and makes the answers. It only puts the parts
// together; README.md lists them.
#pragma once

#include <memory>
#include <string>

#include "net/address.hpp"
#include "pg/session/notifications.hpp"
#include "pg/session/state.hpp"

namespace ddb::pg {

class Dispatcher;

/// Not thread-safe. work() may be suspended where SQL is; feed() and interrupt() may be called meanwhile.
class Backend {
 public:
  explicit Backend(Surroundings surroundings);
  ~Backend();

  /// Notes the two ends of a TCP connection, for inet_server_addr() and the like.
  void set_addresses(const net::Address& client, const net::Address& server);
  void feed(BytesView bytes);
  size_t waiting() const;
  bool welcomed() const;  // the client has logged in
  /// Answers what has come, as far as it goes without more. False: the conversation is over.
  bool work();
  /// What runs fails soon.
  void interrupt();
  /// The time that alarm() was told is over: a statement fails soon. True: none runs, and the client is to go (25P03).
  bool late();
  /// The session goes, and with it an open transaction.
  void end();
  const env::Meta* database() const;
  Activity activity() const;
  /// If it is for the client, the next work() tells it.
  void hear(const Notification& notification);
  /// The gateway is stopping: the first message outside of a transaction is not run, and ends the conversation (57P01).
  void drain();
  /// It has not begun, or has answered everything and is in no transaction.
  bool rests() const;
  /// Its connection will end: an error of what runs is told no more.
  void leave_soon();
  /// Told before the connection is closed by the server.
  void say_goodbye(std::string sqlstate, std::string reason);
  /// The parts that run statements, for a session that has no client.
  Dispatcher& dispatcher();

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace ddb::pg
