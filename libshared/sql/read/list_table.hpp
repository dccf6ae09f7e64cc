// Read-only tables whose few rows a function gives: sqlite_schema and its like, the totals of ranges.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "codec/value.hpp"

struct sqlite3;

namespace ddb::sql {

using ListRows = std::vector<std::vector<codec::Value>>;

/// A scan's rows. They may be shared with whoever made them, and stay as they are until the scan is over.
using ListSource = std::function<Result<std::shared_ptr<const ListRows>>()>;

inline std::shared_ptr<const ListRows> list_of(ListRows rows) { return std::make_shared<const ListRows>(std::move(rows)); }

/// Registers the eponymous table `name` with these columns, as CREATE TABLE has them. `rows` is asked at every scan, and gives
/// rows that are as wide as that; what it returns as an error becomes the statement's, by its message. The columns that hold
/// numbers are found by them: a scan for an integer leaves rows with another one out.
/// `name_column`: a hidden one, from 0, whose names a scan asks for in any case, as table functions do with their argument.
int register_list_table(sqlite3* db, const std::string& name, std::string columns, ListSource rows, int name_column = -1);

}  // namespace ddb::sql
