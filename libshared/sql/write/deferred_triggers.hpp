// The triggers that wait for the commit or for SET CONSTRAINTS, in bounded memory.
#pragma once

#include <array>
#include <functional>

#include "sql/write/trigger_queue.hpp"

namespace ddb::sql {

/// Events stay in the queue after they have run, because ROLLBACK TO may undo that. SET CONSTRAINTS treats all triggers alike that are
/// INITIALLY DEFERRED, and all that are not. So each of these two classes runs in order, and one position says which have run.
/// Not thread-safe.
class DeferredTriggers {
 public:
  /// Whether deferrable triggers of this class wait now.
  using Defers = std::function<bool(bool initially_deferred)>;
  /// The state that a savepoint remembers.
  struct Mark {
    size_t events = 0;
    std::array<size_t, 2> next = {};
  };

  bool empty() const { return events_.empty(); }
  Mark mark() const { return {events_.size(), next_}; }
  /// Forgets later events. Earlier ones that have run since will run again.
  void undo_to(const Mark& mark);
  /// `place`: of the trigger, among those of the event. Errors: store_full, io.
  SqlResult<void> add(TriggerEvent event, size_t place);
  /// Passes the events that no longer wait to `fire`, the oldest first. That may call all functions here; the events that it adds run, too.
  SqlResult<void> run(const Defers& defers, const TriggerQueue::Visitor& fire);

 private:
  TriggerQueue events_;
  std::array<size_t, 2> next_{};  // by class: its events before this index have run
};

}  // namespace ddb::sql
