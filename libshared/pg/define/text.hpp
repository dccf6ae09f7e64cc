// The inside of this room's readers of relations: a text with its tree. read_definition.cpp catches what they throw.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "pg/define/refusals.hpp"
#include "pg/query/query.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/translate/reading.hpp"
#include "pg/type/list_text.hpp"

namespace ddb::pg::define {

using Part = DefinitionSource::Part;

/// In quotes where SQLite needs them. Not for expressions, where it takes an unknown "name" for a text.
std::string plain_name(std::string_view name);
/// Of a list of String nodes.
std::vector<std::string> names_of(const Node& list);
/// a, "B"
std::string name_list(const std::vector<std::string>& names);

/// It refers to the reading.
class Text : public DefinitionSource {
 public:
  explicit Text(const Reading& reading) : DefinitionSource{reading.text, reading.schema, reading.path}, reading_{reading} {}
  const Reading& reading() const { return reading_; }

  /// The token that begins at `offset`, or one so many behind it, in lower case.
  std::string word(size_t offset, size_t behind = 0) const;
  /// From the first to the last token within the part, with names in lower case.
  std::string words(Part part) const;

  bool is_temporary(const Node& relation) const;
  /// `space`: as the client has written it, if at all. 3F000.
  sql::ObjectIdentity new_identity(sql::ObjectKind kind, std::string_view space, std::string_view name) const;
  /// States the identity of a new or renamed relation, and returns its stored name.
  std::string new_name(const sql::ObjectIdentity& identity) const;
  /// It may be a twin (sql/schema/twin_names.hpp), unless it is `conditional` or has capitals without quotes: programs that say so may mean
  /// a table of SQLite's clients.
  std::string new_name(sql::ObjectKind kind, const Node& relation, bool conditional = false) const;
  /// Of a list of names whose last `behind` are not part of it.
  std::string named(const Node& names, size_t behind = 0) const;

 private:
  const Reading& reading_;
};

/// A copy; without columns if there is no such table. A client may prepare a statement before it has created that, so SQLite is left to refuse it.
sql::Table table_named(const sql::Schema& schema, const std::string& name);
/// The stored name of what is called `name` in the schema of another object.
std::string beside(const sql::Schema& schema, const std::string& other, std::string_view name);
/// Of a new relation that is called so: its own, or that of a twin.
std::string unused_spelling(const sql::Schema& schema, const std::string& stored);

/// Another text, for the same schema and session.
class Parsed {
 public:
  Parsed(std::string text, const Text& outer);
  Parsed(const Parsed&) = delete;
  Parsed& operator=(const Parsed&) = delete;

  /// The grammar takes it.
  explicit operator bool() const { return tree_.has_value(); }
  const SqlError& error() const { return tree_.error(); }
  /// Throws the grammar's error.
  const Node& root() const;
  const Text& text() const { return source_; }

 private:
  const std::string text_;
  const Reading reading_;
  const Text source_;
  const SqlResult<Tree> tree_;
};

/// 0A000: nobody has read a member of the node.
void check_read(const Node& node);

/// An expression, and where it stands.
struct Expression {
  const Text& text;
  const Node& node;
  Part part;

  /// Over a row of the table, which is added to the site.
  queries::Translation translated(const sql::Table& table, queries::Stored stored, queries::Site site = {}) const;
  /// As the column stores it, with PostgreSQL's functions; loosely if it is in SQLite's dialect.
  std::string for_column(const sql::Table& table, const sql::Column& column) const;
  /// Its words, without comments, and with names that need no search path. `table`: whose row it is about.
  std::string stored_words(const sql::Table& table = {}) const;
};

/// True if the binder may have refused an expression only because it is in SQLite's dialect.
bool may_be_dialect(const SqlError& error);

/// Of "SELECT expression".
Expression sole_expression(const Parsed& select);

}  // namespace ddb::pg::define
