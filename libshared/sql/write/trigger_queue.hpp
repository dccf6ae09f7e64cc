// The changed rows that wait for AFTER triggers (RT3), in bounded memory.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/row/spill_list.hpp"
#include "sql/write/routines.hpp"

namespace ddb::sql {

struct TriggerSet;

/// The columns that an UPDATE assigns.
using Assigned = std::shared_ptr<const std::vector<std::string>>;

/// The change of one row, or a whole statement if both rows are empty.
struct TriggerEvent {
  std::shared_ptr<const TriggerSet> triggers;
  Event event = Event::insert;
  Assigned assigned = {};
  std::vector<Value> old_row = {};
  std::vector<Value> new_row = {};
  int64_t old_rowid = -1, new_rowid = -1;
  std::vector<size_t> skipped = {};  // the places of the AFTER triggers whose WHEN is false
  size_t deferred_place = 0;         // the place of the one trigger that a deferred event waits for
  uint64_t partition = 0;            // of a whole statement: as in its StatementOptions

  bool is_statement() const { return old_row.empty() && new_row.empty(); }
  /// About what it takes in memory.
  size_t bytes() const;
};

/// Keeps events in order: the first megabyte in memory, the others in a spill file. It can be read more than once, because a statement's last
/// part is retried by itself. An empty queue allocates nothing. Not thread-safe.
class TriggerQueue {
 public:
  using Visitor = std::function<SqlResult<void>(TriggerEvent&)>;
  static constexpr size_t memory_bytes = 1 << 20;

  bool empty() const { return oldest_.empty(); }
  size_t size() const { return oldest_.size() + (spilled_ != nullptr ? spilled_->events.size() : 0); }
  /// Errors: store_full, io; the queue is unchanged then.
  Result<void> try_push(TriggerEvent event);
  /// SQLite's hook calls this and cannot fail, so for_each() reports an error of the file.
  void push(TriggerEvent event);
  /// Moves all events of `other` to the end. Errors: as of for_each().
  SqlResult<void> append(TriggerQueue other);
  /// Visits the oldest event first, and stops at an error. The visitor must not push to this queue. Errors: the visitor's,
  /// store_full, io, an interrupt.
  SqlResult<void> for_each(const Visitor& visit);
  /// Returns a copy of an event below size(). Errors: io.
  Result<TriggerEvent> at(size_t index);
  /// Keeps the first `count` events.
  void truncate(size_t count);

 private:
  struct Spilled {
    SpillList events = {};
    SpillList::Reader reader{events};
    std::vector<TriggerEvent> kinds = {};  // events without their rows; a spilled one names its place here
    std::optional<Error> error = {};
  };

  size_t kind_of(const TriggerEvent& event);

  std::vector<TriggerEvent> oldest_;
  size_t oldest_bytes_ = 0;
  std::unique_ptr<Spilled> spilled_;
};

}  // namespace ddb::sql
