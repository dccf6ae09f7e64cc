// A statement that a client has given: its text, what it has become, and what it takes and returns.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/query/query.hpp"
#include "pg/type/field.hpp"
#include "sql/schema_text/stated_identities.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

struct Statement {
  /// What a prepared one was read with.
  struct Origin {
    std::weak_ptr<const sql::Schema> schema;
    std::optional<std::string> path;  // search_path; nullopt: there was no schema beside public
    std::vector<uint32_t> types;      // that the client has declared
    uint64_t role = sql::everybody;   // which decides what `path` means
    Styles styles = {};               // which its casts to text follow
    sql::Strictness strictness = {};
    bool inlines_tables = true;  // ddb.inline_functions
  };

  /// What the last portal made of `columns`, for the next one with the same formats and types.
  struct Described {
    std::vector<Format> formats;
    std::vector<Field> fields;
    Bytes message;  // RowDescription, in UTF-8
  };

  /// Of a client's text that SQLite runs as `written`.
  static std::shared_ptr<Statement> of(std::string_view text, queries::Written written);
  /// Of a text in SQLite's words.
  static std::shared_ptr<Statement> of_sql(std::string_view sql, std::vector<NamedKind> columns = {});
  /// Of one of the steps that another statement runs as.
  static std::shared_ptr<Statement> of_step(const sql::StatementPtr& step, sql::StatementEffects effects = {},
                                            env::LockMode lock_mode = env::LockMode::none);
  /// Of a client's text that a backend carries out.
  static std::shared_ptr<Statement> of_command(std::string_view text, Command command);
  Statement(const Statement&) = delete;
  Statement& operator=(const Statement&) = delete;

  bool takes(size_t parameters) const {
    return parameters <= parameter_types.size() && parameters + unused_parameters >= parameter_types.size();
  }

  const std::string text;  // empty: no statement
  const queries::Written written;
  const Command command;
  const queries::Written::Head head;
  const sql::StatementKind kind;                   // of sql()
  const std::vector<std::string> table_functions;  // in sql(): see table_functions.hpp
  std::vector<uint32_t> parameter_types;
  size_t unused_parameters = 0;                         // the last ones, which sql() lacks; a client may leave them out
  std::optional<std::vector<sql::ColumnInfo>> columns;  // as SQLite plans it; empty: it returns none
  std::vector<uint32_t> types;            // of the columns, as the client was told: they stay so; empty: not told yet
  std::shared_ptr<Statement> shown = {};  // of one that calls functions: what it is once they have run
  Origin origin = {};
  bool is_translation = false;             // of `text`, so Planner::read_again() can repeat that
  std::vector<std::string> warnings = {};  // for the client, whenever it succeeds
  std::shared_ptr<const Described> described = {};
  sql::StatedIdentities identities = {};  // of the objects that it creates or renames
  sql::LeniencyUses leniencies = {};

  const std::string& sql() const { return written.sql; }
  bool is_sql() const { return std::holds_alternative<SqlCommand>(command); }
  /// It says FOR UPDATE, or one of its weaker forms.
  bool locks() const { return written.lock_mode != env::LockMode::none; }
  /// 42501: the role, or the owner of a view that it reads, may not lock these rows.
  SqlResult<void> may_lock(sql::Session& session) const;
  bool has_modifying_ctes() const { return !written.modifying_ctes.empty(); }
  /// It runs as several statements of the SQL session.
  bool has_steps() const { return has_modifying_ctes() || written.merge || written.calls; }
  /// Returns sql() with its tree. The parser makes that anew if the statement no longer has it.
  sql::StatementPtr parsed() const { return parsed_ ? parsed_ : sql::parse_owned(sql()); }
  /// Returns the tree that the printer has made; nullptr: there is none, or no longer.
  const sql::StatementPtr& kept_parsed() const { return parsed_; }
  /// Hands the tree of sql() to the last one who needs it, because it takes twenty times the memory of its text.
  sql::StatementPtr take_parsed() const { return std::move(parsed_); }
  /// Frees the trees of sql() and of the parts of its WITH.
  void drop_trees() const;
  /// An error whose place is one in sql() gets that of the same word in the text.
  SqlError placed(SqlError error) const;

 private:
  Statement(std::string_view source, sql::StatementPtr parsed, queries::Written made, Command what);

  mutable sql::StatementPtr parsed_;
};

}  // namespace ddb::pg
