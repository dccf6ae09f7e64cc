#include "pg/execute/read_statement.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/exact_names.hpp"
#include "pg/define/long_names.hpp"
#include "pg/define/read_command.hpp"
#include "pg/define/read_definition.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/parse/scan.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/type/values.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/tsearch/missing_library.hpp"

namespace ddb::pg {

namespace {

/// Stored definitions keep facts in comments, so their readers see none of the client's. Null: it is no command and no definition.
SqlResult<std::shared_ptr<Statement>> statement_of_tree(const Node& root, const Reading& reading) {
  const auto read = [&](const Reading& one) {
    auto command = command_statement(root, one);
    return !command || *command ? command : definition_statement(root, one);
  };
  if (!may_have_comments(reading.text)) return read(reading);
  const std::string text = without_comments(reading.text);
  Reading plain = reading;
  plain.text = text;
  auto made = read(plain);
  if (!made || !*made || (*made)->is_sql()) return made;
  auto statement = Statement::of_command(reading.text, (*made)->command);
  statement->warnings = (*made)->warnings;
  return statement;
}

/// True if the screen has made a plain comment of a mark, which it does by a tab.
bool has_lost_mark(std::string_view text, std::string_view screened) {
  if (std::ranges::equal(text, screened, [](char was, char is) { return was == is || is != '\t'; })) return false;
  const sql::StatementKind kind = sql::parse_statement(screened).head.kind;
  return kind == sql::StatementKind::create || kind == sql::StatementKind::alter;
}

/// A command is read without comments, as above. A definition in SQLite's dialect keeps them. `refusal`: that of the grammar, if any.
SqlResult<std::shared_ptr<Statement>> statement_in_dialect(Reading reading, const SqlError* refusal,
                                                           const TakesUnsealedMarks& takes_marks) {
  const bool has_comments = may_have_comments(reading.text);
  const std::string blank = has_comments ? without_comments(reading.text) : std::string{reading.text};
  const std::string screened = has_comments ? with_screened_comments(reading.text) : blank;
  const std::string_view given = reading.text;
  reading.text = blank;
  if (auto read = refusal != nullptr ? respelled_command(reading, *refusal) : nullptr; !read || *read) return read;
  const bool has_unsealed = has_comments && has_lost_mark(given, screened);
  const bool keeps_marks = has_unsealed && takes_marks && takes_marks();
  reading.text = keeps_marks ? given : screened;
  auto read = refusal != nullptr ? definition_in_dialect(reading, *refusal) : nullptr;
  if (read && !*read) {
    auto sql = in_sqlite(with_temporary_names(reading.text, reading));  // PRAGMA and its like
    if (!sql) return std::unexpected(sql.error());
    read = Statement::of(reading.text, {.sql = *std::move(sql), .by_tree = false});
  }
  if (read && has_unsealed && !keeps_marks) (*read)->warnings.emplace_back(sql::unsealed_mark_warning);
  return read;
}

/// SQLite also takes a string for a name. This gives such a DROP of a relation to the grammar, so that its dependents are looked for.
/// nullopt: it is another statement.
std::optional<std::string> drop_without_strings(std::string_view text) {
  const sql::ParsedStatement s = sql::parse_statement(text);
  if ((s.head.tag != "DROP TABLE" && s.head.tag != "DROP VIEW") || s.head.name.empty()) return std::nullopt;
  const sql::Token first = s.tokens[s.head.name.first], last = s.tokens[s.head.name.last - 1];
  if (first.kind != sql::TokenKind::string && last.kind != sql::TokenKind::string) return std::nullopt;
  const std::string space = s.head.object.size() > 1 ? sql::quote_name(s.head.object.front()) + "." : "";
  return fmt::format("{}{}{}{}", text.substr(0, first.offset), space, sql::quote_name(s.head.object.back()),
                     text.substr(last.end()));
}

}  // namespace

SqlResult<std::shared_ptr<Statement>> query_statement(const Reading& reading, SqlResult<Tree> tree,
                                                      const IsDroppedTable& is_dropped) {
  auto written = read_query(reading, std::move(tree));
  if (!written) return std::unexpected(std::move(written.error()));
  if (auto typed = check_types_used_by(reading.text, *written, reading.schema, is_dropped); !typed)
    return std::unexpected(std::move(typed.error()));
  return Statement::of(reading.text, *std::move(written));
}

SqlResult<std::shared_ptr<Statement>> read_statement(const Reading& reading, const TakesUnsealedMarks& takes_marks,
                                                     const IsDroppedTable& is_dropped) try {
  if (auto checked = check_utf8(reading.text); !checked) return std::unexpected(checked.error());
  auto tree = Tree::of(reading.text);
  // libpg_query refuses a comment within NOT IN, WITH TIME ZONE and other pairs of words for which it looks ahead.
  if (!tree && may_have_comments(reading.text)) tree = Tree::of(without_comments(reading.text));
  const auto plain = tree ? without_database_names(tree->root(), reading) : drop_without_strings(reading.text);
  if (!plain) return std::unexpected(plain.error());
  if (const auto text = *plain || !tree ? *plain : with_known_lengths(tree->root(), reading)) {
    Reading again = reading;
    again.text = *text;
    return read_statement(again, takes_marks, is_dropped);
  }
  if (auto exact = tree ? check_exact_names(tree->root(), reading) : SqlResult<void>{}; !exact)
    return std::unexpected(exact.error());
  if (is_query(reading.text) && !(tree && into_clause(tree->root())))
    return query_statement(reading, std::move(tree), is_dropped);
  if (tree)
    if (auto read = statement_of_tree(tree->root(), reading); !read || *read) return read;
  return statement_in_dialect(reading, tree ? nullptr : &tree.error(), takes_marks);
} catch (const sql::MissingLibrary& error) {  // for a collation or a literal
  return refuse(error.error());
}

}  // namespace ddb::pg
