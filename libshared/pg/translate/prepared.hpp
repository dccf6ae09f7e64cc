// A statement that a client has given: its text, its translation, and what it takes and returns.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/translate/command.hpp"
#include "pg/translate/translate.hpp"
#include "pg/type/types.hpp"
#include "pg/type/zone.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

struct Statement {
  /// 22021: the text is no UTF-8; errors of Translation, command_of and typed_literals, with their place in `text`.
  /// `path`: the schemas that are searched for names; nullopt: there is none beside public.
  static SqlResult<std::shared_ptr<Statement>> make(std::string_view text, const sql::Schema& schema, const Zone& zone,
                                                    const std::optional<std::vector<std::string>>& path,
                                                    std::span<const uint32_t> parameter_types = {},
                                                    const queries::Describe& describe = {});
  /// Of a text that has been translated.
  static std::shared_ptr<Statement> of_sql(std::string_view sql, std::vector<NamedKind> columns = {});
  /// Of a text that needs no translation.
  static std::shared_ptr<Statement> of_command(std::string_view text, Command command);
  static std::shared_ptr<Statement> of(std::string_view text, Translation translation, Command command = SqlCommand{});
  Statement(const Statement&) = delete;
  Statement& operator=(const Statement&) = delete;

  const std::string text;  // empty: no statement
  const Translation translation;
  const Command command;
  const sql::StatementKind kind;  // of sql()
  std::vector<uint32_t> parameter_types;
  std::optional<std::vector<sql::ColumnInfo>> columns;  // as SQLite plans it; empty: it returns none
  std::vector<uint32_t> types;      // of the columns, as the client was told: they stay so; empty: not told yet
  std::shared_ptr<Statement> shown = {};  // of one that calls functions: what it is once they have run

  const std::string& sql() const { return translation.sql(); }
  bool is_sql() const { return std::holds_alternative<SqlCommand>(command); }

 private:
  Statement(std::string text, Translation translation, Command command);
};

/// What a statement's text alone tells of a result column.
struct StaticColumn {
  uint32_t type = oid::unknown;  // as declared, or of a literal, a cast, or a function: its own, or that of its column
  std::string name;              // as PostgreSQL names it: count for count(*), ?column? for 1 + 1
};
std::vector<StaticColumn> static_columns(std::string_view sql, std::span<const sql::ColumnInfo> columns, const sql::Schema& schema);
/// Gives unknown types of parameters (?1, ?2 ...) those of the numbers and columns that they are compared with or stored in.
void complete_parameters(std::string_view sql, std::span<uint32_t> types, const sql::Schema& schema);
/// Reads literals as it does parameters: 'yes' beside a boolean is 1. Errors of take_value, where they are stored.
SqlResult<sql::Edits> typed_literals(std::string_view sql, const sql::Schema& schema, const Zone& zone);

}  // namespace ddb::pg
