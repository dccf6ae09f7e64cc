#include "pg/execute/statement_traits.hpp"

#include "sql/numbering/database_numbers.hpp"
#include "sql/parse/access_statement.hpp"
#include "sql/parse/group_request.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::pg {

namespace {

using sql::StatementKind;

template <class... Commands>
bool is_one_of(const Command& command) {
  return (std::holds_alternative<Commands>(command) || ...);
}

bool defines(StatementKind kind) { return kind >= StatementKind::create && kind <= StatementKind::alter; }

bool stores(const sql::PragmaHead& pragma) {
  return pragma.assigns && (sql::DatabaseNumbers::has(pragma) || sql::is_group_request(pragma) || pragma.name == "rights" ||
                            pragma.name == "stray_roles" || pragma.name == "type_repair" || pragma.name == "key_sequences");
}

}  // namespace

uint64_t rows_in_tag(std::string_view tag) {
  uint64_t rows = 0;
  for (uint64_t unit = 1; !tag.empty() && sql::is_digit(tag.back()); unit *= 10, tag.remove_suffix(1))
    rows += unit * static_cast<uint64_t>(tag.back() - '0');
  return rows;
}

bool writes(const Statement& statement) {
  if (statement.has_modifying_ctes() || statement.written.effects.writes) return true;
  if (statement.is_sql() && statement.kind == StatementKind::pragma) {
    const sql::ParsedStatement s = sql::parse_statement(statement.sql());
    return stores(s.head.pragma) || s.symbol(s.head.pragma.schema.empty() ? 2 : 4, "=");  // name(value) may only ask
  }
  if (const auto* script = std::get_if<ScriptCommand>(&statement.command))
    return script->tag != "ANALYZE" && script->tag != "VACUUM";
  if (statement.is_sql() && statement.kind == StatementKind::other) {
    const sql::ParsedStatement s = sql::parse_statement(statement.sql());
    const auto access = sql::access_statement(s);
    return access ? access->kind != sql::AccessKind::self : s.is(0, "TRUNCATE");
  }
  if (changes_rows(statement) || defines(statement.kind)) return true;
  // A new kind of command counts as a write until it is listed. COPY, DO and EXECUTE are judged by what they run.
  return !is_setting(statement.command) &&
         !is_one_of<SqlCommand, LockCommand, BeginCommand, EndCommand, SetTransactionCommand, NoCommand, ConstraintsCommand,
                    CopyCommand, DeclareCommand, FetchCommand, CloseCommand, PrepareCommand, ExecuteCommand, DeallocateCommand,
                    ListenCommand, NotifyCommand, DoCommand, ReindexCommand>(statement.command);
}

bool is_setting(const Command& command) { return is_one_of<SetCommand, ResetCommand, ShowCommand, DiscardCommand>(command); }

bool is_transactional(const Command& command) {
  return is_one_of<SqlCommand, DoCommand, BeginCommand, SetCommand, LockCommand, ListenCommand, NotifyCommand>(command);
}

bool is_definition(const Statement& statement) {
  if (statement.is_sql()) return defines(statement.kind);
  // The last three fire triggers, whose statements have their policies.
  return !is_one_of<CopyCommand, DeclareCommand, FetchCommand, ExecuteCommand, DoCommand, CreateAsCommand, MaterializedCommand,
                    EndCommand, ConstraintsCommand, TruncateCommand>(statement.command);
}

bool leaves_rows(const Statement& statement) {
  if (const auto* copy = std::get_if<CopyCommand>(&statement.command)) return !copy->from;
  if (!statement.is_sql())
    return is_one_of<FetchCommand, DeclareCommand, CloseCommand, SetCommand, ShowCommand, BeginCommand, EndCommand,
                     PrepareCommand, ExecuteCommand>(statement.command);
  const bool reads = statement.kind == StatementKind::select || statement.kind == StatementKind::explain;
  return statement.kind == StatementKind::savepoint || statement.kind == StatementKind::release || (reads && !writes(statement));
}

}  // namespace ddb::pg
