#include "pg/translate/command_words.hpp"

#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

std::string spelled_name(const Node& names) {
  const std::string_view space = names.at(names.size() - 2).text();
  return sql::plain_stored_name({space.empty() || space == "pg_catalog" ? "public" : space, names.back().text()});
}

std::string setting_value(const Node& set) {
  const bool path = sql::equal_nocase(set["name"].text(), "search_path");
  std::string out;
  for (const Node& value : set["args"]) {
    if (&value != &set["args"].at(0)) out += ", ";
    const std::string_view said = (value.is("TypeCast") ? value["arg"] : value).at(0).text();
    // Earlier releases took 'a, b' for two schemas, and programs count on it.
    const bool name = path && said.find_first_of(",\"") == std::string_view::npos;
    out += value.is("TypeCast") ? "interval " + std::string{said} : name ? shown_identifier(said) : std::string{said};
  }
  set["args"].skip();
  return out;
}

}  // namespace ddb::pg
