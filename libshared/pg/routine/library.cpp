#include "pg/routine/library.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <map>

#include "pg/depend/policy_binder.hpp"
#include "pg/execute/read_statement.hpp"
#include "pg/function/call.hpp"
#include "pg/function/library.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/routine/interpreter.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/type/array.hpp"
#include "pg/type/column_conversion.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/type_order.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/time_slice.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/sqlite_features.hpp"
#include "sql/tree/replacements.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::pg::routines {

namespace {

/// No handler catches it: the function would go on as if its statement had failed for PostgreSQL's clients, too.
std::unexpected<SqlError> needs_client(const std::string& what) {
  return std::unexpected(SqlError{
      {Code::usage, "a stored function or trigger needs a session of PostgreSQL's clients (" + what + ")", "connect by --pg", {}},
      "0A000",
      std::nullopt});
}

/// In a session of another protocol regexp() is SQLite's, which reads other patterns.
std::string with_postgres_regexp(const std::string& sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  sql::Replacements changes{s};
  for (const sql::SyntaxNode& node : s.tree().nodes())
    if (node.is(sql::NodeKind::call) && s.is(node.token, "regexp"))
      changes.rename(node.token, std::string{sql::postgres_function_prefix} + "regexp");
  return std::string{changes.statement()->text};
}

/// Has the default settings, and runs only queries and changes.
class PlainHost : public Host {
 public:
  const std::string& settings() override { return path_; }
  Reading reading(const sql::Schema& schema) override {
    return {.text = {},
            .schema = schema,
            .path = has_namespaces(schema) || path_ != "public" ? std::optional{path_of(path_, "", schema)} : std::nullopt};
  }
  SqlResult<std::shared_ptr<Statement>> read(const Reading& reading) override {
    auto statement = is_query(reading.text) ? read_statement(reading) : nullptr;
    if (!statement || (*statement != nullptr && (*statement)->is_sql() && !(*statement)->written.minds_locks &&
                       !(*statement)->has_modifying_ctes() && !(*statement)->written.merge))
      return statement;
    return needs_client(std::string{reading.text.substr(0, reading.text.find('\n'))});
  }
  SqlResult<void> within(const Routine& routine, uint64_t id, const std::function<void()>& body) override {
    const std::string before = path_;
    for (const auto& [name, value] : routine.settings) {
      if (name == "search_path") path_ = value;
      if (name != "TimeZone" || sql::equal_nocase(value, "UTC")) continue;
      path_ = before;
      return needs_client("SET TimeZone");
    }
    auto done = routine.definer ? as_owner(id, body) : (body(), SqlResult<void>{});
    path_ = before;
    return done;
  }

 private:
  virtual SqlResult<void> as_owner(uint64_t /*id*/, const std::function<void()>& body) { return body(), SqlResult<void>{}; }

  std::string path_ = "public";
};

/// Of a client of another protocol.
class SessionHost final : public PlainHost, public sql::Routines {
 public:
  explicit SessionHost(sql::Session& session) : session_{session} {}

  void use_schema(sqlite3* db, const sql::Schema& schema) override {
    db_ = db;
    for (const auto& [id, view] : schema.views)
      if (sql::calls_routine(view.sql)) prepare_for(TableFunctions::called_by(view));
  }
  std::optional<Traits> traits_of(const sql::Trigger& trigger) override { return interpreter_.traits_of(trigger); }
  SqlResult<bool> applies(const sql::Firing& firing) override { return prepare_for({}), interpreter_.applies(firing); }
  SqlResult<bool> fire(const sql::Firing& firing) override { return prepare_for({}), interpreter_.fire(firing); }
  SqlResult<Value> call(std::span<const codec::ValueView> arguments) override {
    return prepare_for({}), interpreter_.call(arguments);
  }

  std::shared_ptr<const sql::Schema> schema() override { return session_.present_schema(); }
  sql::Prefetcher* prefetcher() override { return session_.prefetcher(); }
  SqlResult<uint64_t> run(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows) override {
    for (const std::string& name : session_.shadowed_relations(statement.sql()))
      if (!may_mean_temporary(statement.text, name))
        return std::unexpected(SqlError{{Code::usage,
                                         "temporary relation " + name + " hides the stored one that a function or trigger needs",
                                         "drop or rename it",
                                         {}},
                                        "0A000",
                                        std::nullopt});
    if (!statement.table_functions.empty()) prepare_for(statement.table_functions);
    if (auto may = statement.locks() ? statement.may_lock(session_) : SqlResult<void>{}; !may)
      return std::unexpected(may.error());
    auto done = session_.execute(qualified(statement.sql()), parameters, rows,
                                 {.locks = statement.written.lock_mode,
                                  .effects = {.locks_rows = statement.written.effects.locks_rows},
                                  .view_paths = statement.written.view_paths});
    if (done) return done->kind == sql::StatementKind::select ? done->rows : static_cast<uint64_t>(done->changes);
    const Error& error = done.error().error;
    const bool lacks_catalog = error.cause == Cause::no_such_table && error.about().name.starts_with("pg_");
    if (error.cause == Cause::no_such_function || lacks_catalog) return needs_client(error.message);
    return std::unexpected(std::move(done.error()));
  }
  SqlResult<void> savepoint(Savepoint what, const std::string& name) override { return execute(verb_of(what) + name); }
  SqlResult<void> yield() override { return execute("SELECT 1"); }  // each statement yields in time, and hears of an interrupt

 private:
  /// True if PostgreSQL would take a temporary relation too: pg_temp is searched first, and the name never has a schema.
  bool may_mean_temporary(std::string_view statement, std::string_view name) {
    bool is_first = true;  // unless the path lists it
    for (const std::string& space : sql::listed_names(settings())) is_first &= !sql::same_name(space, "pg_temp");
    return is_first && names_only_unqualified(statement, name, *schema()) && place_of(*schema(), name).name == name;
  }
  /// with_postgres_regexp(), which parses. A routine runs the same statements again and again.
  std::string qualified(const std::string& sql) {
    constexpr size_t qualified_max = 256;
    if (const auto known = qualified_.find(sql); known != qualified_.end()) return known->second;
    if (qualified_.size() == qualified_max) qualified_.clear();
    return qualified_[sql] = with_postgres_regexp(sql);
  }
  SqlResult<void> execute(const std::string& sql) {
    const auto done = session_.execute(sql);
    return done ? SqlResult<void>{} : std::unexpected(done.error());
  }
  SqlResult<void> as_owner(uint64_t id, const std::function<void()>& body) override {
    return session_.as_owner(id, [&](uint64_t) { body(); });
  }

  /// The library has no functions that need the schema.
  void prepare_for(std::span<const std::string> table_functions) {
    if (!table_functions_) {
      table_functions_.emplace(db_);
      environment_ = environment_without_client();
      environment_->schema = [this] { return schema(); };
      environment_->trigger_depth = [this] { return interpreter_.trigger_depth(); };
      for (const pg::Function& one : composite_functions)
        if (one.needs == Needs::session) (void)add_function(db_, one, environment_.get());
    }
    table_functions_->add(table_functions);
  }

  sql::Session& session_;
  sqlite3* db_ = nullptr;
  std::map<std::string, std::string> qualified_;  // by Statement::sql()
  std::optional<TableFunctions> table_functions_;
  std::unique_ptr<Environment> environment_;
  Interpreter interpreter_{*this};
};

/// Computes immutable functions from their definitions, on a connection without tables.
class PrivateHost final : public PlainHost {
 public:
  explicit PrivateHost(std::string_view definitions) {
    sql::Schema all;
    const auto add = [&](sql::SchemaObject object) {
      object.id = all.next_id++;
      if (all.find_object(object.name) == nullptr) all.put(std::move(object));
    };
    for (const auto& definition : array_of(definitions)) {
      const std::string text = definition.value_or("");
      if (const auto routine = Routine::read(text)) add(sql::record_object(0, routine->stored_name(), {routine->descriptor()}));
      else if (const auto names = sql::parse_statement(text).head.object; !names.empty())  // the printed text of a type
        add({.name = names.back(), .sql = text});
    }
    sql::identify_with_namespaces(all);
    schema_ = sql::sealed(std::move(all));
    sqlite3_progress_handler(db_.get(), sql::steps_per_offer, [](void*) { return env::offer_yield() ? 0 : 1; }, nullptr);
    for (const std::string_view name : {sql::call_function, sql::stable_call_function})
      sqlite3_create_function_v2(
          db_.get(), std::string{name}.c_str(), -1, SQLITE_UTF8, this,
          [](sqlite3_context* context, int count, sqlite3_value** values) {
            static_cast<PrivateHost*>(sqlite3_user_data(context))->call(context, {values, static_cast<size_t>(count)}, SIZE_MAX);
          },
          nullptr, nullptr, nullptr);
  }

  /// pg_immutable(). A host is out of the cache while it runs, because its fiber may yield.
  static void compute(sqlite3_context* context, int count, sqlite3_value** values) {
    constexpr size_t hosts_max = 64;
    thread_local std::map<std::string, std::unique_ptr<PrivateHost>, std::less<>> hosts;
    const codec::ValueView given = count > 2 ? sql::view_of(values[1]) : codec::ValueView{};
    const auto* const definitions = std::get_if<std::string_view>(&given);
    if (definitions == nullptr)
      return sql::set_error(context, {SqlState::internal_error, "pg_immutable() needs the definition of a function"});
    if (hosts.size() > hosts_max) hosts.clear();
    auto found = hosts.find(*definitions);
    if (found == hosts.end()) found = hosts.emplace(*definitions, std::make_unique<PrivateHost>(*definitions)).first;
    auto host = hosts.extract(found);
    host.mapped()->turns_ = 0;
    host.mapped()->call(context, {values, static_cast<size_t>(count)}, 1);
    hosts.insert(std::move(host));
  }

  std::shared_ptr<const sql::Schema> schema() override { return schema_; }
  SqlResult<uint64_t> run(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows) override {
    table_functions_.add(statement.table_functions);
    auto idle = queries_.extract(statement.sql());
    auto query = idle ? Result<sql::Query>{std::move(idle.mapped())} : sql::Query::prepare(db_.get(), statement.sql(), true);
    if (!query) return std::unexpected(sql::to_sql_error(query.error()));
    for (int i = 0; const sql::Parameter& parameter : parameters) query->bind(++i, codec::to_view(parameter.value));
    std::vector<codec::ValueView> row(static_cast<size_t>(query->columns()));
    Result<void> taken = rows.columns(std::vector<sql::ColumnInfo>(row.size()));
    uint64_t count = 0;
    for (Result<bool> more;
         taken && (more = query->next(), taken = more ? Result<void>{} : std::unexpected(more.error()), more.value_or(false));
         ++count) {
      for (size_t i = 0; i < row.size(); ++i) row[i] = query->column(static_cast<int>(i));
      taken = rows.row(row);
    }
    query->reset();
    queries_.emplace(statement.sql(), *std::move(query));
    if (taken) return count;
    return refuse(taken.error());
  }
  SqlResult<void> savepoint(Savepoint, const std::string&) override { return {}; }
  SqlResult<void> yield() override {
    constexpr uint64_t turns_max = 4000;  // about a million steps
    if (!env::offer_yield()) return refuse(interruption().error());
    return ++turns_ < turns_max ? SqlResult<void>{}
                                : refuse("57014", "a function of an index or a generated column takes too many steps");
  }

 private:
  /// `skipped`: the argument that the interpreter does not take.
  void call(sqlite3_context* context, std::span<sqlite3_value*> values, size_t skipped) {
    std::vector<codec::ValueView> arguments;
    for (size_t i = 0; i < values.size(); ++i)
      if (i != skipped) arguments.push_back(sql::view_of(values[i]));
    const auto result = interpreter_.call(arguments);
    if (result) return sql::set_result(context, codec::to_view(*result));
    sql::set_error(context, sql::from_sql_error(result.error()));
  }

  static constexpr size_t stack_bytes = 128 << 10;  // it may come on top of another interpreter's

  std::shared_ptr<const sql::Schema> schema_;
  sql::PrivateDb db_;
  TableFunctions table_functions_{db_.get()};
  std::map<std::string, sql::Query> queries_;  // that do not run
  Interpreter interpreter_{*this, stack_bytes};
  uint64_t turns_ = 0;
};

}  // namespace

}  // namespace ddb::pg::routines

void ddb::pg::share_functions() {
  sql::use_function_library([](sqlite3* db, sql::Missed kind, std::string_view name) {
    if (name == sql::typed_function) return void(sql::TypedFunction::add_to(db));
    if (name != queries::immutable_call_function) return add_from_library(db, kind, name);
    sqlite3_create_function_v2(db, std::string{name}.c_str(), -1, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS, nullptr,
                               routines::PrivateHost::compute, nullptr, nullptr, nullptr);
  });
  sql::use_policy_binders(depend::policy_binder);
  sql::use_column_types(column_types);
  sql::use_type_orders(TypeOrder::for_keys);
  sql::use_routines(
      [](sql::Session& session) -> std::unique_ptr<sql::Routines> { return std::make_unique<routines::SessionHost>(session); });
}
