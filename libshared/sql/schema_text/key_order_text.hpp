// Stock SQLite lacks the collations of ../parse/type_orders.hpp. So where a CREATE TABLE or CREATE INDEX leaves ddb, those of its keys
// become comments. SQLite then compares these keys as their columns, and ddb reads the comments when the definition comes back.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sql/parse/head.hpp"

namespace ddb::sql {

std::string with_key_orders_hidden(std::string_view create);
/// nullopt: the statement has no such comment.
std::optional<std::string> with_key_orders_restored(const ParsedStatement& create);

}  // namespace ddb::sql
