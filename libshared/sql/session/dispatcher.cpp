#include "sql/session/dispatcher.hpp"

#include <algorithm>
#include <array>
#include <chrono>

#include "base/cause.hpp"
#include "sql/parse/statement.hpp"
#include "sql/read/as_of.hpp"
#include "sql/schema_text/key_order_text.hpp"
#include "sql/schema_text/policy_lookalike.hpp"
#include "sql/session/outdated_statement.hpp"
#include "sql/session/pragma.hpp"
#include "sql/session/pragma_columns.hpp"
#include "sql/session/route_explainer.hpp"
#include "sql/session/type_commands.hpp"

namespace ddb::sql {

namespace {

/// Many statements in a row may end without any wait, and the program's other work must not wait for the last of them.
constexpr auto yield_interval = std::chrono::milliseconds{10};

/// What drivers send around every transaction is parsed once. nullptr: it is something else.
const ParsedStatement* usual_control(std::string_view sql) {
  // Never destroyed: programs commit while they end.
  static const auto* const all = [] {
    const auto* const parsed = new std::array{parse_statement("BEGIN"), parse_statement("BEGIN "), parse_statement("COMMIT")};
    for (const ParsedStatement& one : *parsed) (void)one.tree();  // before threads share them
    return parsed;
  }();
  const auto* const found = std::ranges::find(*all, sql, &ParsedStatement::text);
  return found != all->end() ? found : nullptr;
}

bool is_query_or_change(std::string_view sql) {
  const StatementKind kind = parse_statement(sql).head.kind;
  return kind >= StatementKind::select && kind <= StatementKind::erase;
}

/// Why a statement about files is refused, and what to run instead.
std::optional<Error> about_files(const ParsedStatement& s) {
  if (s.is(0, "ATTACH") || s.is(0, "DETACH"))
    return Error{Code::refused,
                 "ATTACH is not supported: a session has one database",
                 "ddb-route import FILE copies the tables of a SQLite file",
                 {}};
  if (s.is(0, "VACUUM") && (s.is(1, "INTO") || s.is(2, "INTO")))
    return Error{Code::refused, "VACUUM INTO is not supported", "ddb-dump --sqlite FILE writes everything to a SQLite file", {}};
  return std::nullopt;
}

}  // namespace

Executed Dispatcher::execute(Request request, Delivery& delivery) {
  const auto written_for = txn_.present_schema();
  if (auto settled = settle(); !settled) return std::unexpected(settled.error());
  if (auto known = catalog_.look_for(request.sql); !known) return std::unexpected(to_sql_error(known.error()));
  const bool is_counted = catalog_.counts_statements() && !stack_.is_running();
  const auto began = std::chrono::steady_clock::now();
  if (settings_.options.yield && began - yielded_at_ > yield_interval) {
    settings_.options.yield();
    yielded_at_ = began;
  }
  const auto slices = progress_.time_slices();
  const auto outside = progress_.outside_step();
  const bool is_alone = !block_.is_open() && !stack_.is_running();
  if (is_alone) request.options.locks = env::LockMode::none;
  auto answer =
      is_alone ? execute_with_newest_schema(request, delivery, written_for) : execute_in_turn(request, delivery, written_for);
  if (is_counted) {
    const auto time = std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - began);
    catalog_.count_statement(*txn_.present_schema(), time, answer ? nullptr : &answer.error().error, request.sql);
  }
  if (answer) answer->rows = delivery.rows();
  if (answer && !stack_.is_running()) screen_.note(answer->kind, request.sql);
  if (!answer && !block_.is_open()) screen_.note_end_by_error();
  return answer;
}

/// A client that has seen the rows of another gateway's transaction may ask for its tables before they are known here.
Executed Dispatcher::execute_with_newest_schema(const Request& request, Delivery& delivery,
                                                const std::shared_ptr<const Schema>& written_for) {
  const bool was_open = block_.is_open();
  const AttemptScope scope{was_open ? nullptr : runner_.watcher()};
  auto answer = execute_in_turn(request, delivery, written_for);
  if (answer || was_open || block_.is_open() || delivery.has_started() || !is_unknown_name(answer.error().error)) return answer;
  const auto before = catalog_.schema();
  if (catalog_.newest_schema() && catalog_.schema() != before && scope.undo())
    answer = execute_in_turn(request, delivery, written_for);
  return answer;
}

/// `written_for`: the schema before any wait; nullptr: the statement holds for any.
Executed Dispatcher::execute_in_turn(const Request& request, Delivery& delivery,
                                     const std::shared_ptr<const Schema>& written_for) {
  name_.forget_if_committed();
  const bool had_turn = turns_.is_taken();
  if (executor_.prefetcher().is_open() && !had_turn && turns_.is_required()) executor_.prefetcher().close();  // PF2
  const auto turned = turns_.take_for(request);
  const bool is_late = !runner_.means_the_same(request, written_for) && is_query_or_change(request.sql);
  auto answer = !turned   ? std::unexpected(to_sql_error(turned.error()))
                : is_late ? std::unexpected(outdated_statement())
                          : dispatch(request, delivery);
  system_tables_.update_counters(answer);
  turns_.pause(had_turn || answer);  // or a role without the right to write could keep the lock
  if (!answer) name_.explain(answer.error());
  return answer;
}

Executed Dispatcher::dispatch(const Request& request, Delivery& delivery) {
  if (const ParsedStatement* const known = usual_control(request.sql)) return commands_.run(*known);
  if (work_.planner().find(request.sql, request.options.view_paths.get()) != nullptr) return runner_.run(request, delivery);
  // SQLite would run what stands before it, such as a DELETE without its WHERE.
  if (const size_t nul = request.sql.find('\0'); nul != std::string_view::npos) {
    const Error error{Code::usage, "a statement cannot have a NUL byte in it", "write char(0), or bind the value", {}};
    return std::unexpected(SqlError{error, "42601", position_at(request.sql, nul)});
  }
  std::optional<ParsedStatement> own;
  const ParsedStatement& s = request.parsed != nullptr ? *request.parsed : own.emplace(parse_statement(request.sql));
  return dispatch_parsed(s, {request.sql, request.parameters, &s, request.options}, delivery);
}

Executed Dispatcher::dispatch_parsed(const ParsedStatement& s, const Request& request, Delivery& delivery) {
  if (const auto route = find_route(s)) return explain_route(s, *route, request, delivery);
  switch (s.head.kind) {
    case StatementKind::select:
    case StatementKind::explain: {
      const auto clause = find_as_of(s);
      if (!clause) return runner_.run(request, delivery);
      if (block_.is_open() || stack_.is_running())
        return refuse("a transaction reads at one time: say AS OF SYSTEM TIME where it begins", Code::refused);
      return runner_.run_alone({without(s, *clause), request.parameters}, delivery, clause->when);
    }
    case StatementKind::insert:
    case StatementKind::update:
    case StatementKind::erase:
      if (auto changed = system_tables_.change(s)) return *std::move(changed);
      return runner_.run(request, delivery);
    default: return dispatch_command(s, request, delivery);
  }
}

Executed Dispatcher::dispatch_command(const ParsedStatement& s, const Request& request, Delivery& delivery) {
  if (!is_blank(s.text.substr(s.tail))) return refuse("more than one statement", Code::usage);
  const bool defines = s.head.kind >= StatementKind::create && s.head.kind <= StatementKind::alter;
  if (stack_.is_running() && (defines || s.head.kind == StatementKind::analyze) && !work_.temporary().owns(s)) {
    if (!block_.is_open()) return refuse("a function can change the schema only in a transaction", Code::refused);
    if (auto may = stack_.begin_nested_definition(); !may) return std::unexpected(may.error());
  }
  if (const auto access = access_statement(s)) return access_.run(s, *access);
  if (defines) return dispatch_definition(s, request.parameters);
  switch (s.head.kind) {
    case StatementKind::empty: return result_of(s);
    case StatementKind::analyze:
      if (auto may = s.is(0, "REINDEX") ? definitions_.check_privileges(s) : SqlResult<void>{}; !may)
        return std::unexpected(may.error());
      return delivery.finish(run_analyze(s, executor_, catalog_).and_then([&](Outcome outcome) {
        const auto renewed = s.is(0, "REINDEX") ? definitions_.renew_indexes(s) : SqlResult<void>{};
        return renewed.transform([&] { return std::move(outcome); });
      }));
    case StatementKind::pragma: return dispatch_pragma(s, request, delivery);
    case StatementKind::other: break;
    default: return commands_.run(s);
  }
  if (auto reason = about_files(s)) return std::unexpected(to_sql_error(*std::move(reason)));
  if (s.is(0, "TRUNCATE")) return truncations_.run(s, request.options);
  if (!s.is(0, "VACUUM")) return runner_.run(request, delivery);  // for SQLite's syntax error
  if (auto wrong = parse_error(work_.db(), s.text)) return std::unexpected(*std::move(wrong));
  return result_of(s);  // nodes free space by themselves
}

Executed Dispatcher::dispatch_definition(const ParsedStatement& s, std::span<const Parameter> parameters) {
  const auto [text, warning] = is_screened() && s.head.kind != StatementKind::drop
                                   ? screen_.screen(s.text, block_.is_open())
                                   : CommentScreen::Definition{.text = without_seals(s.text), .warning = ""};
  const bool is_of_client = is_screened() || settings_.options.policies != nullptr;
  const auto spelled =
      is_of_client && s.head.tag == "CREATE TRIGGER" ? check_policy_spelling(s, *txn_.present_schema()) : Result<void>{};
  if (!spelled && !screen_.takes_unsealed_marks(block_.is_open())) return refuse(spelled.error());
  auto defined = text == s.text ? define(s, parameters) : define(parse_statement(text), parameters);
  if (defined && !spelled) defined->warnings.push_back(spelled.error().message);
  if (defined && !warning.empty()) defined->warnings.push_back(warning);
  if (!defined && text.size() != s.text.size()) defined.error().position.reset();  // it would be one in another text
  return defined;
}

Executed Dispatcher::define(const ParsedStatement& s, std::span<const Parameter> parameters) {
  if (const auto restored = with_key_orders_restored(s)) return definitions_.run(parse_statement(*restored));
  if (const auto retyping = settings_.options.converts_values ? std::nullopt : with_converted_rows(s, *txn_.present_schema()))
    return definitions_.run(parse_statement(*retyping));
  return definitions_.run(s, parameters);
}

Executed Dispatcher::dispatch_pragma(const ParsedStatement& s, const Request& request, Delivery& delivery) {
  if (auto wrong = pragma_syntax_error(s)) return std::unexpected(*std::move(wrong));
  if (s.head.pragma.name == "unsealed_marks" && !s.head.pragma.assigns)
    return delivery.finish(one_value(s, int64_t{screen_.takes_unsealed_marks(block_.is_open())}));
  const bool repairs = s.head.pragma.name == "type_repair";
  if (!repairs && s.head.pragma.name != "type_check") return pragmas_.run(s, delivery, request.options);
  if (repairs && (block_.is_open() || stack_.is_running()))
    return refuse("PRAGMA type_repair cannot run in a transaction", Code::refused);
  TypeCommands types{*this, [this](const std::string& sql, Delivery& rows) { return execute({with_seals(sql)}, rows); }};
  return repairs ? delivery.finish(types.repair(s)) : types.check(s, delivery);
}

Executed Dispatcher::explain_route(const ParsedStatement& s, const RouteStatement& route, Request request, Delivery& delivery) {
  request.sql = route.sql, request.parsed = nullptr;
  const Restore through{work_.planner().view_paths(), request.options.view_paths.get()};
  RouteExplainer explainer{*this, block_};
  Delivery none;
  auto rows = route.analyze ? explainer.analyze([&] { return execute_in_turn(request, none); }) : explainer.predict(request);
  if (!rows) return std::unexpected(rows.error());
  return delivery.finish(Outcome{result_of(s), route_columns(route.analyze), *std::move(rows)});
}

Executed Dispatcher::run_postponed(const ParsedStatement& s) {
  Delivery none;
  return s.head.kind == StatementKind::pragma ? pragmas_.run(s, none) : definitions_.define(s);
}

SqlResult<void> Dispatcher::start_query(Request request, const std::shared_ptr<PausingRows>& rows) {
  if (auto settled = settle(); !settled) return settled;
  QueryRunner& queries = executor_.queries();
  const bool may_suspend = !stack_.is_running();
  if (may_suspend) request.parameters = queries.open_cursor(rows, request.parameters);
  else rows->take_all();
  Delivery delivery{*rows};
  const auto done = execute(request, delivery);
  if (may_suspend && done && queries.is_suspended()) return {};
  if (may_suspend) queries.close_cursor();
  if (!done) return std::unexpected(done.error());
  rows->end(nullptr);
  return {};
}

SqlResult<void> Dispatcher::resume_query(bool all) {
  QueryRunner& queries = executor_.queries();
  if (!queries.is_suspended() || stack_.is_running()) return {};  // a function of that query may ask
  auto done = queries.resume(all);
  if (!block_.is_open() && !queries.is_suspended()) control_.rollback();
  if (done || !is_retryable(done.error().error) || block_.as_of() || !block_.is_open()) return {};
  block_.close();
  done.error().error.hint = "restart the transaction";
  lost_ = done.error();
  return done;
}

SqlResult<std::vector<ColumnInfo>> Dispatcher::describe(const ParsedStatement& s, const ViewPaths* paths) {
  if (auto settled = settle(); !settled) return std::unexpected(settled.error());
  if (auto known = catalog_.look_for(s.text); !known) return std::unexpected(to_sql_error(known.error()));
  if (const auto route = find_route(s)) return route_columns(route->analyze);
  if (s.head.kind == StatementKind::pragma) {
    name_.forget_if_committed();
    return pragma_columns(s, block_.is_open(), name_.is_given());
  }
  const bool has_plan =
      (s.head.kind >= StatementKind::select && s.head.kind <= StatementKind::erase) || s.head.kind == StatementKind::explain;
  if (!has_plan) return {};
  const Restore through{work_.planner().view_paths(), paths};
  if (stack_.is_running()) return executor_.describe(s.text, &s);
  const auto clause = find_as_of(s);
  const auto at =
      block_.is_open() ? block_.as_of() : time_.resolve(clause ? clause->when : time_.fixed_setting()).value_or(env::Past{});
  if (auto begun = control_.begin(at); !begun) return std::unexpected(to_sql_error(begun.error()));
  auto columns = clause ? executor_.describe(without(s, *clause)) : executor_.describe(s.text, &s);
  if (!block_.is_open()) control_.rollback();
  return columns;
}

void Dispatcher::rollback() {
  block_.close();
  turns_.pause();
  lost_.reset();
}

}  // namespace ddb::sql
