// Queries and changes in SQLite's dialect, in words that PostgreSQL's grammar takes. So both dialects have one reader, and may be mixed.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/source_text.hpp"
#include "pg/parse/tree.hpp"
#include "pg/type/error.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

/// The statement after Draft::respell_tokens().
std::string respelled_tokens(std::string_view statement, const sql::Schema& schema);

/// The tree of a command that PostgreSQL's grammar refuses as it is: with BEGIN IMMEDIATE, names in SQLite's quotes, a setting's value without
/// quotes, or SQLite's dialect in a query or condition. Such a query or condition is a stand-in there, and has to be taken from the text;
/// offsets stay. 42601: it is no such command.
SqlResult<Tree> respelled_tree(std::string_view statement);

/// The tree of a command in any spelling. Earlier releases took keywords for names, as in f(offset int); `text` gets quotes around these.
SqlResult<Tree> tree_of_stored_command(std::string& text);

/// SQLite's `name`, [name] and == in PostgreSQL's words, whose grammar might take them for operators. Empty: there are none.
std::string in_standard_spelling(const SourceText& source);

/// A text on its way to one that can be written for SQLite, and the edits that have made it. It refers to the first text.
class Draft {
 public:
  explicit Draft(std::string_view text) : text_{text}, bytes_left_{(size_t{1} << 20) + 10 * text.size()} {}

  std::string_view text() const { return text_; }
  bool is_edited() const { return !steps_.empty(); }
  /// So many steps or so long a text that it should not be parsed again.
  bool is_exhausted() const { return bytes_left_ == 0; }
  /// Respells what the tokens alone tell: `name` and [name], ?1 and :name, ==, 0x1f, IS x, GLOB, LIMIT a, b, DELETE ... LIMIT,
  /// JOIN without ON, IN t, INDEXED BY, INSERT OR REPLACE. False: text() has none of these.
  bool respell_tokens(const sql::Schema& schema);
  /// Respells what the grammar's error about text() tells: a subquery lacks an alias, or a name is a keyword to PostgreSQL alone.
  /// False: it is neither.
  bool respell_at(const SqlError& error);
  /// The tree of text(), which is respelled first if the grammar refuses it. Errors of Tree::of(), with their place in text().
  SqlResult<Tree> parsed(const sql::Schema& schema);

  /// Where in the first text an offset of text() comes from.
  size_t original_offset(size_t offset) const;
  std::unexpected<SqlError> placed(SqlError error) const;

 private:
  /// False: there are no edits.
  bool edit(sql::Edits edits);

  std::string_view text_;
  std::string edited_;
  std::vector<sql::Edits> steps_;
  size_t bytes_left_;
};

/// The other way, for a statement that SQLite runs as it is: its names are folded, and its parameters and strings are in SQLite's forms. 0A000.
SqlResult<std::string> in_sqlite(std::string_view statement);

/// Where a statement has what stands at `offset` of the SQL that was made of it; zero if it cannot be told.
size_t place_in(std::string_view statement, std::string_view sql, size_t offset);

}  // namespace ddb::pg
