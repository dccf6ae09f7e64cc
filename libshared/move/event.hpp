// The committed changes of either side, in one form.
#pragma once

#include <chrono>
#include <variant>

#include "move/table.hpp"

namespace ddb::move {

/// A place in the order of commits: an LSN of PostgreSQL, or a timestamp of ddb. Whoever is at a position has exactly the
/// transactions that committed below it.
using Position = uint64_t;

/// Begins a transaction, which lasts until the next Reached.
struct Begin {
  Position commit = 0;
  std::chrono::microseconds time{};  // of the commit, since 1970, by the source's clock
};

struct Change {
  const Table* table = nullptr;
  std::optional<Row> identity{};    // of the row before the change; nullopt: an insert
  std::optional<Row> row{};         // after it; nullopt: a delete
  std::vector<size_t> unchanged{};  // columns of `row` whose values the source has left out
};

struct Truncate {
  struct Relation {
    const Table* table = nullptr;
    std::string name{};  // of the table or of one partition, as SQL
  };
  std::vector<Relation> relations{};
};

/// All transactions below the position have been delivered. It may be lower than an earlier one.
struct Reached {
  Position position = 0;
};

/// std::monostate: nothing that concerns the target.
using Event = std::variant<std::monostate, Begin, Change, Truncate, Reached>;

/// Delivers events in the order of commits; it may begin with transactions that the target has. Calls throw a Failure.
class EventSource {
 public:
  static constexpr std::chrono::milliseconds wait_max{50};

  virtual ~EventSource() = default;
  /// Waits for at most `wait_max`.
  virtual Event next() = 0;
  /// Lets the source forget the transactions below `position`.
  virtual void acknowledge(Position position) = 0;
  /// True if nothing comes until all that has come is acknowledged. A new source first delivers all that was committed before it.
  virtual bool is_stalled() const { return false; }
};

}  // namespace ddb::move
