// Another text for an object that stays the same one: it keeps its id, and so its rows, entries, owner and grants.
#pragma once

#include <cstdint>
#include <string>

namespace ddb::sql {

struct Restatement {
  uint64_t id = 0;  // of a table, an index, a view or a trigger
  std::string sql;  // its whole CREATE. All but a table may have another name there.
};

}  // namespace ddb::sql
