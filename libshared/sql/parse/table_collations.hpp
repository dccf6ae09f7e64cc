// The collations that a table's definition names. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ddb::sql {

/// The names behind COLLATE, if the text begins with CREATE TABLE or ALTER TABLE. Of any other statement it reads only the first words.
std::vector<std::string> table_collations(std::string_view sql);

}  // namespace ddb::sql
