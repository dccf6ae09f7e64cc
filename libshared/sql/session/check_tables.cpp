#include "sql/session/check_tables.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sql/execute/executor.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/module.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/session/integrity.hpp"

namespace ddb::sql {

namespace {

struct CheckFinding {
  std::string text;
  std::string table;
};
using CheckFindings = Result<std::vector<CheckFinding>>;

/// Of the stored table with this name, or of all that the role may read.
CheckFindings stored_findings(Executor& executor, const std::string& name) {
  const auto schema = executor.workspace().schema();
  constexpr std::array<std::string_view, 3> own_tables{"sqlite_master", "sqlite_schema", "sqlite_sequence"};
  if (!name.empty() && schema->relation_id(name) == 0 && !std::ranges::contains(own_tables, to_lower(name)))
    return std::unexpected(no_such_table(name));
  const std::string stored = root_of(*schema, name);  // it has the rows of a partition
  std::vector<CheckFinding> all;
  for (const auto& [id, table] : schema->tables) {
    if (!name.empty() && !same_name(table.name, stored)) continue;
    if (!executor.privileges().may(Right::select, id)) {
      if (name.empty()) continue;
      return fail(SqlState::insufficient_privilege, "permission denied for table " + name);
    }
    const auto found = check_integrity(executor.transaction()->reader(), table, usual_findings_max);
    if (!found) return std::unexpected(found.error());
    for (const std::string& text : *found) all.push_back({text, table.name});
  }
  if (all.empty()) all.push_back({"ok", name});
  return all;
}

CheckFindings temporary_findings(sqlite3* db, const std::string& pragma, const std::string& name) {
  const auto query = Query::prepare(db, "PRAGMA temp." + pragma + (name.empty() ? "" : "(" + quote_text(name) + ")"));
  if (!query) return std::unexpected(query.error());
  std::vector<CheckFinding> all;
  auto more = query->next();
  for (; more.value_or(false); more = query->next()) all.push_back({query->text(0), name});
  return more ? CheckFindings{std::move(all)} : std::unexpected(more.error());
}

struct CheckTable : FallibleTable {
  static constexpr int arguments = 2;

  CheckTable(Executor& owner, std::string_view name) : FallibleTable{}, executor{owner}, pragma{name} {}
  static std::unique_ptr<CheckTable> connect(void* aux, const char* name, std::string& declaration) {
    auto table = std::make_unique<CheckTable>(*static_cast<Executor*>(aux), name + std::string_view{"pragma_"}.size());
    declaration = fmt::format("CREATE TABLE x({}, arg HIDDEN, schema HIDDEN)", table->pragma);
    return table;
  }

  /// The plan has a bit for each argument that is given.
  static int best_index(sqlite3_index_info& info) {
    const std::span constraints{info.aConstraint, static_cast<size_t>(info.nConstraint)};
    for (int given = 0, place = 0; place < arguments; ++place) {
      const auto found = std::ranges::find_if(
          constraints, [&](const auto& one) { return one.iColumn == place + 1 && one.op == SQLITE_INDEX_CONSTRAINT_EQ; });
      if (found == constraints.end()) continue;
      if (found->usable == 0) return SQLITE_CONSTRAINT;
      info.aConstraintUsage[found - constraints.begin()] = {.argvIndex = ++given, .omit = 1};
      info.idxNum |= 1 << place;
    }
    return SQLITE_OK;
  }

  Executor& executor;
  std::string pragma;
};

class CheckCursor : public sqlite3_vtab_cursor {
 public:
  int filter(int plan, std::span<sqlite3_value*> values) {
    for (size_t given = 0, place = 0; place < arguments_.size(); ++place) {
      const ValueView value = (plan & (1 << place)) != 0 ? view_of(values[given++]) : ValueView{};
      const auto* const text = std::get_if<std::string_view>(&value);
      arguments_[place] = text != nullptr ? *text : "";
    }
    CheckTable& table = *static_cast<CheckTable*>(pVtab);
    Workspace& work = table.executor.workspace();
    const auto& [name, schema] = arguments_;
    auto found = work.temporary().owns(schema, name) ? temporary_findings(work.db(), table.pragma, name)
                                                     : stored_findings(table.executor, name);
    if (!found) return table.report(found.error());
    findings_ = *std::move(found);
    at_ = 0;
    return SQLITE_OK;
  }
  void next() { ++at_; }
  bool at_end() const { return at_ >= findings_.size(); }
  void column(sqlite3_context* context, int column) const {
    const std::string_view text = column == 0 ? findings_[at_].text : (column == 1 ? findings_[at_].table : arguments_.back());
    set_result(context, text.empty() ? ValueView{} : ValueView{text});
  }
  int64_t rowid() const { return static_cast<int64_t>(at_) + 1; }

 private:
  std::array<std::string, CheckTable::arguments> arguments_;  // empty: not given
  std::vector<CheckFinding> findings_;
  size_t at_ = 0;
};

}  // namespace

int add_check_tables(Executor& executor) {
  for (const char* const name : {"pragma_integrity_check", "pragma_quick_check"}) {
    const int rc = sqlite3_create_module(executor.workspace().db(), name, &table_module<CheckTable, CheckCursor>, &executor);
    if (rc != SQLITE_OK) return rc;
  }
  return SQLITE_OK;
}

}  // namespace ddb::sql
