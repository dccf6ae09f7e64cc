// Translates CREATE TABLE. Errors are thrown, as text.hpp says.
#pragma once

#include <span>
#include <string>

#include "pg/define/command.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/define/text.hpp"

namespace ddb::pg::define {

struct NewTable {
  std::string name;
  bool temporary = false;
  bool if_not_exists = false;
  std::string options = {};  // SQLite's: WITHOUT ROWID, STRICT
  bool is_strict = false;
};
CreateCommand create_table(const Text& text, const NewTable& made, std::span<const Element> elements);
Command create_table(const Text& text, const Node& root);
/// What ON COMMIT asks for, in SQLite's words; empty: nothing.
OnCommit at_commit(const Node& action, const std::string& table, bool temporary);

}  // namespace ddb::pg::define
