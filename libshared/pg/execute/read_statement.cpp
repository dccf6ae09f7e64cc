#include "pg/execute/read_statement.hpp"

#include "pg/define/read_command.hpp"
#include "pg/define/read_definition.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/translate/respelling.hpp"
#include "pg/type/values.hpp"
#include "sql/tsearch/missing_library.hpp"

namespace ddb::pg {

SqlResult<std::shared_ptr<Statement>> query_statement(const Reading& reading, SqlResult<Tree> tree) {
  auto written = read_query(reading, std::move(tree), false);
  if (!written) return std::unexpected(std::move(written.error()));
  return Statement::of(reading.text, *std::move(written));
}

SqlResult<std::shared_ptr<Statement>> read_statement(const Reading& reading) try {
  if (auto checked = check_utf8(reading.text); !checked) return std::unexpected(checked.error());
  auto tree = Tree::of(reading.text);
  if (is_query(reading.text) && !(tree && into_clause(tree->root()))) return query_statement(reading, std::move(tree));
  if (tree)
    for (const auto reader : {command_statement, definition_statement})
      if (auto read = reader(tree->root(), reading); !read || *read) return read;
  if (!tree)
    for (const auto reader : {respelled_command, definition_in_dialect})
      if (auto read = reader(reading, tree.error()); !read || *read) return read;
  if (tree && tree->root().is("MergeStmt")) return refuse("0A000", "MERGE is not supported", "write INSERT ... ON CONFLICT");
  auto sql = in_sqlite(reading.text);  // PRAGMA and its like
  if (!sql) return std::unexpected(sql.error());
  return Statement::of(reading.text, {.sql = *std::move(sql), .by_tree = false});
} catch (const sql::MissingLibrary& error) {  // for a collation or a literal
  return refuse(sql::MissingLibrary::sqlstate, error.what());
}

}  // namespace ddb::pg
