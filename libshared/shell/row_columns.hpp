// The columns that make up a complete row, for dumps and imports.
#pragma once

#include <string>

#include "sql/parse/schema.hpp"

namespace ddb::shell {

struct RowColumns {
  std::string insert;  // INSERT INTO t(rowid,a,b)
  std::string select;  // SELECT rowid,a,b FROM main.t
  size_t count = 0;
};

/// A rowid that is no column of its own is given by name, if any name is left for it; generated columns are left out.
/// `always_named`: INSERT lists the columns even if it has no rowid.
RowColumns row_columns(const sql::Table& table, bool always_named = false);

}  // namespace ddb::shell
