// The full-text tables of a dump. sqlite3 writes one as a row of sqlite_schema, and the tables that FTS5 keeps it in: after that row, or
// before it if the file was vacuumed. They are gathered in a spool until all are there.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "shell/spool.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/session.hpp"

namespace ddb::shell {

/// Hears the statements of a dump, in order.
class DumpedText {
 public:
  /// What was gathered of one.
  struct Gathered {
    std::string create;                        // empty: no row of sqlite_schema has come, and the parts are ordinary tables
    std::map<std::string, std::string> parts;  // CREATE TABLE, by name
    std::unique_ptr<Spool> spool;

    /// The statements that make the table, or the ordinary ones.
    std::vector<std::string> definitions() const;
    /// A part that it needs and the dump lacks; empty: none.
    std::string lacks() const;
    /// Their rows, once they are made and if nothing lacks. Errors: as of import_text().
    Result<void> fill(sql::Session& session) const;
  };

  /// The statement puts rows into a table that is being gathered.
  bool fills_part(std::string_view statement) const;
  /// True: the statement belongs to a full-text table, and is not to be run. Errors: as of Spool.
  Result<bool> take(std::string_view statement, sql::Session& session);
  /// One that has to be loaded before this statement, which belongs to none; an empty one is the end. nullopt: no more.
  std::optional<Gathered> due_before(std::string_view statement);

 private:
  const Gathered* owner_of(const std::string& part) const;
  Result<Gathered*> gathered(const std::string& name);
  Result<bool> take_part(const sql::ParsedStatement& s, std::string_view statement, sql::Session& session);

  std::map<std::string, Gathered> tables_;  // by name in lower case
};

}  // namespace ddb::shell
