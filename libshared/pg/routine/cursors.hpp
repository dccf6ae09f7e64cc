// The cursors that functions have opened, by name. A cursor has all its rows from the start.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "pg/parse/block.hpp"
#include "pg/routine/values.hpp"

namespace ddb::pg::routines {

struct OpenCursor {
  std::shared_ptr<Statement> statement;
  Rows rows;
  int64_t place = 0;                          // zero before the first row, one more than their number behind the last
  std::string table = {};                     // as queries::KeyedQuery's
  std::vector<std::vector<Value>> keys = {};  // of each row there

  /// Moves the last results of each row to `keys`.
  void take_keys(size_t count);
  /// Returns the number of rows that it has come to.
  uint64_t move(BlockStep::Direction direction, int64_t count);
  /// nullptr: it is on none.
  const std::vector<Value>* row() const;
};

/// Of one session. It throws Refusals.
class Cursors {
 public:
  /// Returns the name, which it makes up if there is none. 42P03.
  std::string open(std::optional<std::string> name, OpenCursor cursor);
  /// 34000.
  OpenCursor& find(const std::string& name);
  /// Closes it. nullopt: there is none.
  std::optional<OpenCursor> take(const std::string& name);
  bool empty() const { return open_.empty(); }
  void clear() { open_.clear(); }

 private:
  std::map<std::string, OpenCursor> open_;
  uint64_t unnamed_ = 0;
};

}  // namespace ddb::pg::routines
