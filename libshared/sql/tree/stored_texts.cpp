#include "sql/tree/stored_texts.hpp"

#include <string>

#include "sql/parse/schema_memo.hpp"

namespace ddb::sql {

StatementPtr parsed_once(const Schema& schema, std::string_view text) {
  constexpr size_t texts_max = 256;
  const std::string key{text};
  return schema.derived<SchemaMemo<std::string, ParsedStatement, texts_max>>()->of(key, [&] { return parse_owned(key); });
}

}  // namespace ddb::sql
