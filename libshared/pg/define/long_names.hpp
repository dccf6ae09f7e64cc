// PostgreSQL cuts names to 63 bytes, so its clients use the long and the cut form of a name for one object. ddb stores names whole.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "pg/translate/reading.hpp"

namespace ddb::pg {

/// The text with each name that the schema lacks replaced by its other form, if the schema has exactly one. Under ddb.strict all
/// other long names are cut. nullopt: nothing changes, which is also the result for a text that this has returned.
std::optional<std::string> with_known_lengths(const Node& root, const Reading& reading);

/// The free stored name that PostgreSQL would make up in place of `usual`, which is table_columns_label; empty: that fits 63 bytes.
std::string cut_generated_name(const sql::Schema& schema, std::string_view table, const std::string& usual,
                               const std::function<bool(const std::string&)>& is_taken = {});

}  // namespace ddb::pg
