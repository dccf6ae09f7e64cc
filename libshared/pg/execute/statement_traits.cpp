#include "pg/execute/statement_traits.hpp"

#include <type_traits>

#include "base/overloaded.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg {

namespace {

using sql::StatementKind;

bool changes_data(StatementKind kind) {
  return kind == StatementKind::insert || kind == StatementKind::update || kind == StatementKind::erase ||
         kind == StatementKind::create || kind == StatementKind::drop || kind == StatementKind::alter;
}

}  // namespace

uint64_t rows_in_tag(std::string_view tag) {
  uint64_t rows = 0;
  for (uint64_t unit = 1; !tag.empty() && sql::is_digit(tag.back()); unit *= 10, tag.remove_suffix(1))
    rows += unit * static_cast<uint64_t>(tag.back() - '0');
  return rows;
}

bool writes(const Statement& statement) {
  if (statement.has_changing_with()) return true;
  if (statement.is_sql() && (statement.kind == StatementKind::pragma || statement.kind == StatementKind::select ||
                             statement.kind == StatementKind::explain)) {
    const sql::ParsedStatement s = sql::parse_statement(statement.sql());
    for (size_t i = 0; i < s.tokens.size(); ++i) {
      if ((s.is(i, "nextval") || s.is(i, "setval")) && s.symbol(i + 1, "(")) return true;
      if (statement.kind == StatementKind::pragma && s.symbol(i, "=")) return true;
    }
    const size_t what = s.is(2, "ANALYZE") ? 3 : s.tokens.size();
    return s.is(what, "INSERT") || s.is(what, "UPDATE") || s.is(what, "DELETE") || s.is(what, "REPLACE");
  }
  if (const auto* script = std::get_if<ScriptCommand>(&statement.command))
    return script->tag != "ANALYZE" && script->tag != "VACUUM";
  return changes_data(statement.kind) || std::holds_alternative<TruncateCommand>(statement.command) ||
         std::holds_alternative<CreateAsCommand>(statement.command) || std::holds_alternative<TypeCommand>(statement.command) ||
         std::holds_alternative<MaterializedCommand>(statement.command) ||
         std::holds_alternative<DefineCommand>(statement.command) || std::holds_alternative<CreateCommand>(statement.command);
}

bool is_setting(const Command& command) {
  return std::holds_alternative<SetCommand>(command) || std::holds_alternative<ResetCommand>(command) ||
         std::holds_alternative<ShowCommand>(command) || std::holds_alternative<DiscardCommand>(command);
}

bool is_definition(const Statement& statement) {
  if (statement.is_sql()) return statement.kind >= StatementKind::create && statement.kind <= StatementKind::alter;
  return std::visit(
      []<class One>(const One&) {
        return !(std::is_same_v<One, CopyCommand> || std::is_same_v<One, DeclareCommand> || std::is_same_v<One, FetchCommand> ||
                 std::is_same_v<One, ExecuteCommand> || std::is_same_v<One, DoCommand> || std::is_same_v<One, CreateAsCommand> ||
                 std::is_same_v<One, MaterializedCommand> || std::is_same_v<One, EndCommand>);
      },
      statement.command);
}

bool leaves_rows(const Statement& statement) {
  return std::visit(
      Overloaded{[&](const SqlCommand&) {
                   const bool marks = statement.kind == StatementKind::savepoint || statement.kind == StatementKind::release;
                   const bool reads = statement.kind == StatementKind::select || statement.kind == StatementKind::explain;
                   return marks || (reads && !writes(statement));
                 },
                 [](const CopyCommand& command) { return !command.from; },
                 []<class Other>(const Other&) {
                   return std::is_same_v<Other, FetchCommand> || std::is_same_v<Other, DeclareCommand> ||
                          std::is_same_v<Other, CloseCommand> || std::is_same_v<Other, SetCommand> ||
                          std::is_same_v<Other, ShowCommand> || std::is_same_v<Other, BeginCommand> ||
                          std::is_same_v<Other, EndCommand> || std::is_same_v<Other, PrepareCommand> ||
                          std::is_same_v<Other, ExecuteCommand>;
                 }},
      statement.command);
}

bool explains(const Statement& statement) {
  if (statement.kind != StatementKind::explain) return false;
  const sql::ParsedStatement s = sql::parse_statement(statement.text);
  return s.is(0, "EXPLAIN") && !s.is(1, "QUERY") && !s.is(1, "ROUTE") && sql::parse_statement(statement.sql()).is(1, "QUERY");
}

}  // namespace ddb::pg
