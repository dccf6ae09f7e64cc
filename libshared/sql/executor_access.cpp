// Whose rights a session's statements have, and whether these are enough (SE9).
#include <sqlite3.h>

#include "base/assert.hpp"
#include "sql/access/policies.hpp"
#include "sql/access/statement.hpp"
#include "sql/executor.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/generate_series.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::sql {

void Executor::act_as(uint64_t role) {
  role_ = role;
  planner_.plan_for(role);
  temporary_.triggers().allow(role == everybody && !options_.temporary_keys);
  sequences_.ask_before([this](const Table& sequence, SequenceFunctions::Use use) -> Result<void> {
    if (is_read_only()) return std::unexpected(read_only_session().error);
    if (use == SequenceFunctions::Use::draw_owned) return {};
    const auto known = judges ? rights() : Result<const Rights*>{&rights_};
    if (!known) return std::unexpected(known.error());
    const bool draws = use == SequenceFunctions::Use::draw;
    if (role_ == everybody || !judges || (*known)->may(Right::update, sequence.id) ||
        (draws && (*known)->may(Right::usage, sequence.id)))
      return {};
    return std::unexpected(denied("sequence", sequence.name, draws ? Right::usage : Right::update));
  });
  rights_in_.reset();
  if (role == everybody) rights_ = {};  // who has no role may do everything, and not what the last one may
  hidden_.reset();
  if (schema_) planner_.use_schema(*schema_);  // plans were made for another one
}

Result<Catalog*> Executor::role_catalog() {
  if (options_.roles != nullptr) return options_.roles;
  return options_.open_roles ? options_.open_roles() : &catalog_;
}

Result<std::shared_ptr<const Access>> Executor::roles() {
  const auto main = role_catalog();
  return main ? (*main)->access() : std::unexpected(main.error());
}

Result<Rights> Executor::rights_of(uint64_t role) {
  if (role == everybody) return Rights{};
  const auto all = roles();
  const auto grants = all ? catalog_.access() : all;
  if (!grants) return std::unexpected(grants.error());
  auto told = Rights::of(**all, *grants, role);
  if (!told) return fail(Code::refused, "this session's role does not exist any more", "log in as another");
  if (draft_) {
    std::set<uint64_t> own;
    const auto schema = present_schema(), shared = catalog_.schema(migration);
    for (const auto& [id, table] : schema->tables)
      if (!shared->tables.contains(id)) own.insert(id);
    for (const auto& [id, view] : schema->views)
      if (!shared->views.contains(id)) own.insert(id);
    told->add_own(std::move(own));
  }
  return *std::move(told);
}

/// When they change, plans are judged anew.
Result<const Rights*> Executor::rights() {
  if (role_ == everybody) return &rights_;
  auto grants = catalog_.access();
  if (!grants) return std::unexpected(grants.error());
  auto roles = options_.roles != nullptr || options_.open_roles ? this->roles() : grants;
  if (!roles) return std::unexpected(roles.error());
  const auto same = [](const auto& a, const auto& b) { return a == b || (a && *a == *b); };
  const bool unchanged = same(roles_, *roles) && same(grants_, *grants);
  const auto schema = present_schema();
  if (unchanged && rights_in_ == schema) return &rights_;
  auto told = rights_of(role_);
  if (!told) return std::unexpected(told.error());
  if (!unchanged) {
    ++rights_changes_;
    if (schema_) planner_.use_schema(*schema_);
  }
  hidden_.reset();
  rights_ = *std::move(told);
  rights_in_ = schema;
  roles_ = *std::move(roles);
  grants_ = *std::move(grants);
  return &rights_;
}

/// By the rights that the running statement was checked with. Values of an expression or a rowid without a name need SELECT on the table.
/// Policies may hide the row.
bool Executor::may_tell(const Table& table, uint32_t column) const {
  const bool named = column != rowid_column && column != expression_column;
  if (role_ == everybody || !judges) return true;
  const bool restricted =
      !rights_.bypasses_policies() && RowSecurity::of(*present_schema(), table.name).applies(rights_.owns(table.id));
  return !restricted && rights_.may(Right::select, table.id, named ? column : all_columns);
}

/// The running statement may go on, for its role has lost nothing that it needs since it was judged.
Result<void> Executor::still_permits() {
  if (judged_.sql.empty() || truncates) return {};
  const auto known = rights();
  if (!known) return std::unexpected(known.error());
  if (std::exchange(judged_.at, rights_changes_) == rights_changes_) return {};
  const auto may = judge().permits(parse_statement(judged_.sql), schema_, *roles_, grants_, **known);
  return may || (has_policies_ && lacks_policies(may.error())) ? Result<void>{} : std::unexpected(may.error().error);
}

/// A statement asks while it runs, when plans have to stay: what it was judged by then holds, whatever has become of the roles.
std::shared_ptr<const std::set<std::string>> Executor::hidden() {
  if (role_ == everybody || !judges) return nullptr;
  const bool known = txn_ ? rights_in_ != nullptr : rights().has_value();
  if (known && rights_.everything()) return nullptr;
  if (known && hidden_) return hidden_;
  const auto schema = present_schema();
  const auto hides = [&](uint64_t object) { return !known || !rights_.sees(object); };  // a role that is gone sees nothing
  std::set<std::string> names;
  for (const auto& [id, table] : schema->tables) {
    if (!hides(id)) continue;
    names.insert(to_lower(table.name));
    names.insert(to_lower(table.primary_key_index_name));
    for (const Index& index : table.indexes) names.insert(to_lower(index.name));
  }
  for (const auto& [id, view] : schema->views)
    if (hides(id)) names.insert(to_lower(view.name));
  hidden_ = std::make_shared<const std::set<std::string>>(std::move(names));
  return hidden_;
}

std::vector<std::string> Executor::temporary_texts() const {
  std::vector<std::string> texts;
  if (!temporary_.used()) return texts;
  const auto query = Query::prepare(db_.get(), "SELECT sql FROM temp.sqlite_schema WHERE sql NOT NULL ORDER BY rowid");
  while (query && query->step() == SQLITE_ROW) {
    const std::string text = query->text(0);  // CREATE TABLE, and of indexes the same
    const std::string_view verb = "CREATE ";
    const bool index = text.starts_with("CREATE INDEX") || text.starts_with("CREATE UNIQUE");
    texts.push_back(index ? text : std::string{verb} + "TEMP " + text.substr(verb.size()));
  }
  return texts;
}

Authorizer& Executor::judge() {
  if (!judge_) {
    judge_ = std::make_unique<Authorizer>(
        [this](sqlite3* db) {
          DDB_ASSERT(add_generate_series(db) == SQLITE_OK);
          return options_.extend ? options_.extend(db) : Result<void>{};
        },
        options_.extend_for, [this] { return temporary_texts(); });
  }
  return *judge_;
}

void Executor::note_audited(const ParsedStatement& s, Plan& plan) {
  if (schema_->access && !schema_->access->audited.empty()) plan.audited = judge().used(s, schema_, schema_->access->audited);
}

SqlResult<void> Executor::permits(const ParsedStatement& s) {
  if (role_ == everybody || !judges) return {};
  const auto known = rights();
  if (!known) return std::unexpected(to_sql_error(known.error()));
  if ((*known)->everything()) return {};
  // A temporary object changes what the names in other statements mean.
  if (s.head.kind >= StatementKind::create && s.head.kind <= StatementKind::alter) planner_.use_schema(*schema_);
  const std::string truncate = truncates ? "TRUNCATE " + quote_name(s.head.dml.table) : "";
  auto may = judge().permits(truncates ? parse_statement(truncate) : s, schema_, *roles_, grants_, **known);
  if (may || may.error().sqlstate == "42501") return may;
  // What is wrong with it the session's own connection says better. If that has nothing against it, nobody knows what it would do.
  const bool judged = std::exchange(judges, false);
  const auto plan = make_plan(s);
  judges = judged;
  planner_.use_schema(*schema_);
  if (!plan) return std::unexpected(plan.error());
  return std::unexpected(SqlError{{Code::refused,
                                   "permission denied: cannot determine what the statement reads: " + may.error().error.message,
                                   "a superuser can run it",
                                   {}},
                                  "42501",
                                  std::nullopt});
}

void Executor::use_foreign_keys(bool on) {
  foreign_keys = asked_for_foreign_keys = on;
  keys_waived_by = on || options_.is_adopted ? everybody : role_;
}

/// SE17. The verdict stays with the plan, so a load pays for it once for each table.
SqlResult<void> Executor::permits_waivers(Plan& plan, std::string_view sql) {
  Waivers waivers;
  if (!foreign_keys) waivers.foreign_keys = keys_waived_by;
  if (!stages_.uses_triggers()) waivers.triggers = triggers_waived_by;
  if (!waivers.need_rights() || waivers == plan.waivers || plan.kind > StatementKind::erase) return {};
  const auto of_keys = rights_of(keys_waived_by), of_triggers = rights_of(triggers_waived_by);
  if (!of_keys || !of_triggers) return std::unexpected(to_sql_error((of_keys ? of_triggers : of_keys).error()));
  if (!of_keys->everything() || !of_triggers->everything()) {
    const Authorizer::Waiving by{waivers.foreign_keys ? &*of_keys : nullptr, waivers.triggers ? &*of_triggers : nullptr};
    if (auto may = judge().permits_waivers(parse_statement(sql), schema_, by); !may) return may;
  }
  plan.waivers = waivers;
  return {};
}

/// A view's rows are those of its tables, which are locked with the rights of the view's owner.
SqlResult<void> Executor::may_lock_rows(const std::string& relation, const Rights& rights, int depth) {
  constexpr int depth_max = 32;  // the authorizer refuses deeper views
  if (rights.everything() || depth > depth_max || (depth == 0 && temporary_.owns("", relation))) return {};
  const auto schema = present_schema();
  const Table* const table = schema->find_table(relation);
  const View* const view = table == nullptr ? schema->find_view(relation) : nullptr;
  if (table == nullptr && view == nullptr) return {};
  if (!rights.may_some(Right::update, table != nullptr ? table->id : view->id))
    return std::unexpected(SqlError{denied(table != nullptr ? "table" : "view", relation, Right::update), "42501", std::nullopt});
  if (view == nullptr) return {};
  const auto owner =
      rights_of(rights.has_made(view->id) || grants_->is_invoker_view(view->id) ? role_ : grants_->owner_of(view->id));
  if (!owner) return std::unexpected(to_sql_error(owner.error()));
  const ParsedStatement s = parse_statement(view->sql);
  for (const SourceName& source : sources_of(s))
    if (auto may = may_lock_rows(s.name(source.name), *owner, depth + 1); !may) return may;
  return {};
}

/// SE13. The plan is kept for the statement's own text, and like every plan only as long as the schema, the role and its rights stay.
SqlResult<std::shared_ptr<Plan>> Executor::make_secured_plan(const ParsedStatement& s, SqlError refusal) {
  if (options_.policies == nullptr || truncates || !lacks_policies(refusal)) return std::unexpected(std::move(refusal));
  const auto secured = judge().secured(s, *options_.policies);
  if (!secured) return std::unexpected(secured.error());
  const ParsedStatement whole = parse_statement(secured->sql);
  const bool outer_joins = planner_.may_join_outer(whole);
  read_tables_->expect_outer_joins(outer_joins);
  auto plan = planner_.make(whole);
  if (!plan) return plan.error().position.reset(), plan;
  (*plan)->outer_joins = outer_joins;
  (*plan)->secured = secured->table;
  if (secured->has_check) (*plan)->columns.pop_back();
  if (options_.audit) note_audited(s, **plan);
  return planner_.keep(s, *std::move(plan));
}

SqlResult<void> Executor::admits(const Plan& plan) {
  has_policies_ = !plan.secured.empty();
  return has_policies_ ? options_.policies->admits(plan.secured) : SqlResult<void>{};
}

}  // namespace ddb::sql
