#include "sql/read/virtual_table.hpp"

#include <string>

#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::sql {

bool is_statistics_table(std::string_view name) {
  constexpr std::string_view stem = "sqlite_stat";
  return name.size() == stem.size() + 1 && same_name(name.substr(0, stem.size()), stem) && is_digit(name.back());
}

std::optional<Error> virtual_table(const ParsedStatement& s) {
  const auto table = parse_virtual_table(s);
  if (!table || same_name(table->module, "fts5")) return std::nullopt;
  const bool older_text = same_name(table->module, "fts3") || same_name(table->module, "fts4");
  return Error{Code::refused, "virtual tables of this kind are not supported: " + table->name + " USING " + table->module,
               std::string{older_text ? "use fts5; or " : ""} + "ddb-route --skip-virtual leaves it out", table->name};
}

std::optional<ModuleTable> module_table(const View& view) {
  const auto* const table = object_as<ModuleTable>(view);
  return table != nullptr ? std::optional{*table} : std::nullopt;
}

std::optional<ModuleTable> find_module_table(const Schema& schema, std::string_view name) {
  const View* const view = schema.find_view(name);
  return view != nullptr ? module_table(*view) : std::nullopt;
}

std::optional<Error> written_virtual_table(const ParsedStatement& s) {
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(NodeKind::literal) || s.tokens[node.token].kind != TokenKind::string) continue;
    const std::string text = s.name(node.token);
    if (auto error = virtual_table(parse_statement(text))) return error;
    if (const auto table = parse_text_definition(text))
      return Error{Code::refused, "a full-text table cannot be written into sqlite_schema: " + table->name,
                   "give the whole dump to ddb-route, or the file to ddb-route import", table->name};
  }
  return std::nullopt;
}

}  // namespace ddb::sql
