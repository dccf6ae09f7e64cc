#include "pg/dispatch.hpp"

#include <algorithm>

#include "pg/define/plain_table.hpp"
#include "pg/define/read_command.hpp"
#include "pg/define/read_definition.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

/// Of a UNION, it has the INTO.
const Node& first_select(const Node& root) { return root["larg"] ? first_select(root["larg"]) : root; }

SqlResult<std::shared_ptr<Statement>> definition_by_tokens(const Tree* tree, const Reading& reading) {
  SqlResult<std::string> text{reading.text};
  if (tree != nullptr) text = plain_table(tree->root(), DefinitionSource{reading.text, reading.schema, reading.path});
  const auto is_domain = [](const auto& entry) { return entry.second.sql.contains("domain_definition"); };
  if (text && (sql::to_lower(*text).contains("like") || std::ranges::any_of(reading.schema.views, is_domain)))
    text = written_out(*text, reading);
  if (!text) return std::unexpected(text.error());
  return Statement::make(with_present(*text, reading.unix_microseconds), reading.schema, reading.zone, reading.path, {},
                         reading.describe);
}

}  // namespace

SqlResult<std::shared_ptr<Statement>> read_statement(const Reading& reading) {
  if (auto checked = check_utf8(reading.text); !checked) return std::unexpected(checked.error());
  auto tree = Tree::of(reading.text);
  if (is_query(reading.text) && !(tree && first_select(tree->root())["intoClause"])) return query_statement(reading, std::move(tree));
  if (tree)
    for (const auto reader : {command_statement, definition_statement})
      if (auto read = reader(tree->root(), reading); !read || *read) return read;
  if (!tree)
    if (auto read = respelled_command(reading, tree.error()); !read || *read) return read;
  const sql::Token first = sql::Lexer{reading.text}.next();
  const auto is_verb = [&](std::string_view word) {
    return sql::equal_nocase(reading.text.substr(first.offset, first.size), word);
  };
  if (is_verb("CREATE") || is_verb("ALTER") || is_verb("DROP")) return definition_by_tokens(tree ? &*tree : nullptr, reading);
  return Statement::make(reading.text, reading.schema, reading.zone, reading.path, reading.parameters, reading.describe);
}

}  // namespace ddb::pg
