#include "sqlite/dumped_tables.hpp"

#include "shell/dumped_text.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/schema_edits.hpp"

namespace ddb::sqlite {

namespace {

Result<void> load_gathered(sql::Session& session, const shell::DumpedText::Gathered& table) {
  if (const std::string part = table.lacks(); !part.empty())
    return fail(Code::failed, "a full-text table was written into sqlite_schema without " + part, "use CREATE VIRTUAL TABLE");
  for (const std::string& create : table.definitions())
    if (auto made = session.execute(create); !made) return std::unexpected(made.error().error);
  return table.fill(session);
}

}  // namespace

DumpedTables::DumpedTables() = default;
DumpedTables::~DumpedTables() = default;

bool DumpedTables::may_take(const Connection& connection, const sql::ParsedStatement& s) const {
  if (!connection.in_transaction() || connection.modules.are_at_work()) return false;
  const bool is_part = s.head.tag == "CREATE TABLE" && s.is(2, "IF") && s.at(5).starts_with('\'') && s.head.object.size() == 1 &&
                       s.head.create_as.select.empty();
  const bool inserts = s.head.kind == sql::StatementKind::insert;
  const bool is_row = inserts && edits_schema(s) && may_edit_schema(connection);
  return (is_part || is_row || (inserts && gathered_ && gathered_->fills_part(s.text))) && sql::parameter_names(s).empty();
}

sql::SqlResult<bool> DumpedTables::take(Connection& connection, std::string_view sql) {
  if (!connection.in_transaction()) return false;
  if (!gathered_) gathered_ = std::make_unique<shell::DumpedText>();
  Result<bool> taken = false;
  const auto asked =
      connection.with_session([&](sql::Session& session) { return taken = gathered_->take(sql, session), Result<void>{}; });
  if (!asked || !taken) return std::unexpected(sql::to_sql_error(asked ? taken.error() : asked.error()));
  return *taken;
}

sql::SqlResult<void> DumpedTables::load_before(Connection& connection, std::string_view sql) {
  if (!gathered_ || connection.modules.are_at_work()) return {};
  if (!connection.in_transaction() || sql::parse_statement(sql).head.kind == sql::StatementKind::rollback) {
    gathered_.reset();
    return {};
  }
  while (const auto table = gathered_->fills_part(sql) ? std::nullopt : gathered_->due_before(sql)) {
    const auto loaded = connection.run_unrepeatable([&](sql::Session& session) { return load_gathered(session, *table); });
    if (loaded) continue;
    gathered_.reset();
    connection.open_changes.roll_back();
    return loaded;
  }
  return {};
}

}  // namespace ddb::sqlite
