// The right to apply changes, which one command has at a time (MV4).
#pragma once

#include "move/connection.hpp"

namespace ddb::move {

/// Advisory locks of a session in PostgreSQL, so a killed command holds none.
class Turn {
 public:
  /// `urgent`: a running follow has to give way. Otherwise this is the one follow, and a second one is refused.
  /// Waits until the turn has come.
  Turn(const std::string& postgres, bool urgent, const Note& note);

  /// The session that holds the locks. What runs on it cannot outlast the turn (MV8).
  Connection& connection() { return connection_; }
  /// True while an urgent command waits.
  bool is_wanted();
  /// Lets the urgent commands run, and waits until the turn is back.
  void give_way();

 private:
  enum class Lock { turn, wanted, follow };
  bool call(const char* function, Lock lock);

  Connection connection_;
};

}  // namespace ddb::move
