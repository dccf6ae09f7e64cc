// Which changes a view takes, for the catalogs and for CHECK OPTION.
#pragma once

#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct ViewChanges {
  bool inserts = false;
  bool updates = false;
  bool deletes = false;
  std::vector<bool> columns = {};  // that an UPDATE can set

  /// `with_triggers`: INSTEAD OF triggers count, and not only rules. The view need not be in the schema yet.
  static ViewChanges of(const sql::View& view, const sql::Schema& schema, bool with_triggers = false);
  /// As information_schema means it. `place`: from 0.
  bool is_updatable(size_t place) const { return deletes && place < columns.size() && columns[place]; }
};

}  // namespace ddb::pg
