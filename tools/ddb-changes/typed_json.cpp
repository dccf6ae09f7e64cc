#include "typed_json.hpp"

#include <algorithm>
#include <map>

#include "cli/text.hpp"
#include "pg/type/json.hpp"
#include "pg/type/to_json.hpp"
#include "pg/type/types.hpp"

namespace ddb::backup {

namespace {

std::optional<std::string> json_of(uint32_t type, const sql::ValueView& value) {
  if (const auto* const number = std::get_if<int64_t>(&value); number != nullptr && type == pg::oid::boolean)
    return *number == 0 || *number == 1 ? std::optional<std::string>{*number == 1 ? "true" : "false"} : std::nullopt;
  const auto* const text = std::get_if<std::string_view>(&value);
  if (text == nullptr) return std::nullopt;
  const bool is_json = type == pg::oid::json || type == pg::oid::jsonb;
  const bool is_array = pg::type_of(type).element != pg::oid::unknown && text->ends_with('}');
  if (!is_json && !is_array) return std::nullopt;
  std::string json = cli::valid_utf8(is_json ? std::string{*text} : pg::to_json(value, type));
  if (!pg::jsonb_text(json)) return std::nullopt;
  std::ranges::replace_if(json, [](char c) { return c == '\n' || c == '\r'; }, ' ');  // in JSON they stand only between values
  return json;
}

}  // namespace

TypedJson typed_json() {
  return [types = std::map<std::string, uint32_t>{}](const sql::Column& column, const sql::ValueView& value) mutable {
    auto known = types.find(column.type);
    if (known == types.end()) known = types.emplace(column.type, pg::declared_type(column.type).oid).first;
    return json_of(known->second, value);
  };
}

}  // namespace ddb::backup
