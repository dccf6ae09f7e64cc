// A connection's session, and whether anybody is using it.
#pragma once

#include <sqlite3.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/result.hpp"
#include "sqlite/cluster_client.hpp"
#include "sqlite/open_query.hpp"

namespace ddb::sqlite {

/// The first group of calls needs no loop lock, nor do is_busy(), set_home(), set_unopened() and abandon(). All others do.
class ConnectionSeat {
 public:
  /// Returns why this process cannot use the session; nullopt: it may take the loop lock.
  std::optional<Error> obstacle() const;
  /// False if there is no cluster client, or only that of the process before its fork().
  bool is_at_home() const { return home_ && !home_->is_inherited(); }
  ClusterClient& home() const { return *home_; }
  /// The session's own connection.
  sqlite3* inner() const { return inner_; }
  /// From any thread: wakes a statement that waits, so that it notices an interrupt.
  void end_waits() const;

  // While the connection is opened:
  void set_home(std::shared_ptr<ClusterClient> home) { home_ = std::move(home); }
  void set_inner(sqlite3* inner) { inner_ = inner; }
  void take(Seat seat) { seat_ = std::move(seat); }
  /// There will be no session, for this reason; empty: there is one.
  void set_unopened(std::string why) { unopened_ = std::move(why); }

  /// False once the program is ending.
  bool has_session() const { return seat_.session != nullptr; }
  const Seat& seat() const { return seat_; }
  sql::Session& session() const { return *seat_.session; }
  SessionKv& kv() const { return *seat_.kv; }
  SharedDatabase& shared() const { return *seat_.shared; }
  sql::Catalog& catalog() const { return seat_.database->catalog(); }

  /// True while a statement runs.
  bool is_busy() const { return busy_; }
  /// True while Connection::with_inner() runs.
  bool has_inner_calls() const { return inner_calls_ > 0; }
  /// Runs `body` with is_busy(). These nest.
  template <class Body>
  auto while_busy(Body body) {
    struct Restore {
      bool& busy;
      bool before;
      ~Restore() { busy = before; }
    } const restore{busy_, std::exchange(busy_, true)};
    return body();
  }
  template <class Body>
  void call_inner(Body body) {
    ++inner_calls_;
    body(inner_);
    --inner_calls_;
  }

  /// The query that waits in the session between two batches; nullptr: none.
  const std::shared_ptr<OpenQuery>& waiting() const { return waiting_; }
  void set_waiting(std::shared_ptr<OpenQuery> query) { waiting_ = std::move(query); }
  std::shared_ptr<OpenQuery> take_waiting() { return std::exchange(waiting_, nullptr); }

  // The session is closed first, and the database after all that uses it.
  void close_session() { seat_.session.reset(); }
  void close_database() { seat_.database.reset(); }
  /// In place of both, without the loop lock: leaks all, because other threads of the parent process may have been in it.
  void abandon();

 private:
  std::shared_ptr<OpenQuery> waiting_;
  sqlite3* inner_ = nullptr;
  std::string unopened_;
  std::shared_ptr<ClusterClient> home_;
  Seat seat_;
  bool busy_ = false;
  int inner_calls_ = 0;
};

}  // namespace ddb::sqlite
