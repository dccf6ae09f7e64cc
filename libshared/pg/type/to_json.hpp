// Values as to_json() and its like write them (PostgreSQL 15, json.c): numbers and truths as they are, all else as strings.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "codec/value.hpp"
#include "pg/type/types.hpp"
#include "pg/type/zone.hpp"

namespace ddb::pg {

/// `type` unknown: by what the value is. Of JSON the text stays as it is, also within arrays.
std::string to_json(const codec::ValueView& value, uint32_t type, const Zone& zone = {});

/// What an object or an array holds, in its own spelling; names are empty of an array.
struct JsonItem {
  std::string name;
  std::string value;
};
/// nullopt: it is neither.
std::optional<std::vector<JsonItem>> json_items(std::string_view json);

/// Without members that are null, at any depth; of an object or an array each item in a line of its own.
std::string without_nulls(std::string_view json);
std::string pretty_json(std::string_view json);

}  // namespace ddb::pg
