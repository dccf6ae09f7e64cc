// Formats a change feed as JSON lines, or as SQL that maintains a copy. ddb-changes(1) describes both.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/row/rows.hpp"

namespace ddb::backup {

/// The objects that a feed follows, at one time. In cursor files: append fields only.
struct Followed {
  std::vector<sql::Table> tables;  // by id
  std::vector<sql::View> views;

  const sql::Table* find(uint64_t table) const;  // nullptr: it is not among them
  bool operator==(const Followed&) const = default;
  static constexpr auto fields() { return FieldList<&Followed::tables, &Followed::views>{}; }
};

struct RowChange {
  const sql::Table& table;
  Timestamp position;   // in the feed
  Timestamp committed;  // the same, unless the table is told anew
  std::optional<sql::Row> before;
  std::optional<sql::Row> after;
};

/// Each call returns whole lines, or nothing. A batch is
///
///   begin, change..., drop..., (reset, copy...)..., change... of the tables that were reset, end, resolved
///
/// A layout that a table had only within the batch comes before the drops, as reset, copy..., change... (J23).
class Lines {
 public:
  virtual ~Lines() = default;

  /// Whether a consumer can keep its rows of a table that was so, and is so now. Else it is told anew (J9).
  virtual bool keeps_rows(const sql::Table& was, const sql::Table& is) const = 0;
  /// Whether a table that is told anew is told with its changes during the batch, and not as it is after them.
  virtual bool tells_history() const = 0;
  /// refused: its changes cannot be told in this form.
  virtual Result<void> check(const sql::Table& table) const = 0;

  virtual std::string begin(const Followed& before, const Followed& after) = 0;
  virtual std::string change(const RowChange& change) = 0;
  virtual std::string drop(const sql::Table& table, Timestamp position) = 0;
  virtual std::string reset(const sql::Table& table, Timestamp position) = 0;
  virtual std::string copy(const sql::Table& table, Timestamp position, const sql::Row& row) = 0;
  virtual std::string end(const Followed& before, const Followed& after) = 0;
  /// Never nothing; a consumer that reads it has dealt with all before it.
  virtual std::string resolved(Timestamp position) = 0;
};

/// A value as the JSON that its column's type suggests, on one line; nullopt: as SQLite stores it.
using TypedJson = std::function<std::optional<std::string>(const sql::Column& column, const sql::ValueView& value)>;

/// `typed` may be empty.
std::unique_ptr<Lines> json_lines(TypedJson typed);
std::unique_ptr<Lines> sql_lines();

}  // namespace ddb::backup
