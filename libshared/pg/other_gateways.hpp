// The PostgreSQL clients of other gateways, for pg_stat_activity, pg_cancel_backend() and pg_terminate_backend().
//
//   metadata key            value
//   activity/asked          the last question: for everybody's clients, or a signal for one client
//   activity/of/<gateway>   its last answer, under its lease; at first an empty one, so that others know whom to wait for
//
// Gateways have no connections to each other. They watch the question, and write nothing unless somebody asks.
#pragma once

#include <functional>
#include <vector>

#include "pg/catalog/environment.hpp"
#include "pg/catalog/lock_room.hpp"

namespace ddb::pg {

/// Used on its loop's thread.
class OtherGateways {
 public:
  struct Here {
    std::function<std::vector<Activity>()> clients;
    std::function<bool(uint32_t process, bool ends)> signal;
    std::function<void(std::function<void()>)> spawn;  // a fiber
  };
  /// `room`: of the main database. It must stay until stop() has called back, and as long as the room's watches do.
  OtherGateways(LockRoom room, Here here) : room_{std::move(room)}, here_{std::move(here)} {}

  /// Begins to answer, in a fiber of its own.
  void start();
  /// Answers no more. `done` is called once no fiber is at work.
  void stop(std::function<void()> done);

  // In a fiber:

  /// Of a gateway that does not answer within a second, or when the oracle does not, what it answered last. Statements are shortened, and
  /// end before a password.
  std::vector<Activity> clients();
  /// False: the oracle does not answer.
  bool signal(uint32_t process, bool ends);

 private:
  void heard(BytesView question);
  void work(std::function<void()> first);
  void answer();

  const LockRoom room_;
  const Here here_;
  bool asked_ = false;    // since the last answer was made
  bool working_ = false;  // a fiber is
  bool stopped_ = false;
  std::function<void()> done_;
};

}  // namespace ddb::pg
