// Runs migration scripts on an empty schema, and traces how they would transform rows.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "migrate/expression.hpp"
#include "migrate/files.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::migrate {

/// Where a table's rows come from.
struct Rows {
  uint64_t origin = 0;             // a table of the schema before, row by row; zero: the scripts have made it, and hold its rows
  std::map<uint32_t, Cell> cells;  // of an origin: by column id, generated columns left out
  Place place;                     // of the statement that put them in; line zero: they were there
  Place created;                   // of the table's CREATE; no file: it was there
};

/// Not thread-safe.
class Trace {
 public:
  /// `now`: as difference()'s.
  static Result<std::unique_ptr<Trace>> open(const sql::Schema& before, std::string_view now);
  ~Trace();

  enum class Takes : uint8_t { everything, definitions };  // the latter: what changes rows is passed over
  /// bad_data: "FILE:LINE:COLUMN: what is wrong".
  Result<void> run(const Script& script, Takes takes = Takes::everything);

  /// Objects that are still there have their ids, new ones new ids.
  const sql::Schema& schema() const;
  const std::map<uint64_t, Rows>& rows() const;  // by table id
  /// The statement that made a table, or else touched it last, by its name as it is now; so of a column ("person.last"), an
  /// index, a view or a trigger, and of what is gone. No file: none did.
  Place touched(const std::string& name) const;
  /// IF NOT EXISTS where something else of that name exists.
  const std::vector<std::pair<Place, std::string>>& hidden() const;
  /// INSERTs that make the rows of a table that the scripts have made.
  Result<std::vector<std::string>> inserts(const sql::Table& table);

 private:
  struct Impl;
  explicit Trace(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::migrate
