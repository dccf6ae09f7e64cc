#include "pg/backend.hpp"

#include <algorithm>

#include "base/overloaded.hpp"
#include "pg/backend_inside.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/violation.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/dispatch.hpp"
#include "pg/translate/escaped_strings.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"
#include "pg/error_messages.hpp"
#include "sql/catalog/shadow_reader.hpp"
#include "sql/catalog/twin_names.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/read/as_of.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

/// Where EXECUTE begins in EXPLAIN [options] EXECUTE; zero: it is another statement.
size_t explained_execute(std::string_view text) {
  sql::Lexer lexer{text};
  sql::Token token = lexer.next();
  const auto is = [&](std::string_view word) { return sql::equal_nocase(text.substr(token.offset, token.size), word); };
  if (!is("EXPLAIN")) return 0;
  if (token = lexer.next(); is("("))
    while (token.kind != sql::TokenKind::end && !is(")") && !is("SELECT")) token = lexer.next();
  while (is(")") || is("ANALYZE") || is("ANALYSE") || is("VERBOSE") || is("ROUTE")) token = lexer.next();
  return is("EXECUTE") ? token.offset : 0;
}

/// Characters of UTF-8: bytes that continue none.
size_t count_characters(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

constexpr size_t nesting_max = 200;  // parentheses: SQLite's parser takes no more than half of it, and each level has its place on the stack

bool nests_too_deeply(std::string_view text) {
  const auto opens = [](char c) { return c == '(' || c == '['; };
  if (text.size() <= nesting_max || std::ranges::count_if(text, opens) <= static_cast<ptrdiff_t>(nesting_max)) return false;
  size_t depth = 0;
  for (const Token& token : scan(text)) {
    if (token.kind != sql::TokenKind::symbol || token.size != 1) continue;
    const char c = text[token.offset];
    if (opens(c) && ++depth > nesting_max) return true;
    if ((c == ')' || c == ']') && depth > 0) --depth;
  }
  return false;
}

}  // namespace

Backend::Backend(Surroundings surroundings)
    : surroundings_{std::move(surroundings)},
      locks_{surroundings_.locks, surroundings_.process},
      policies_{environment_, [this](std::string_view sql) {
                  table_functions_->add_for(sql);
                  if (scout_functions_) scout_functions_->add_for(sql);
                }} {
  environment_.locks = &locks_;
  environment_.settings = &settings_;
  environment_.schema = [this] { return session_ ? known(joined(shown(session_->present_schema()))) : surroundings_.schema(); };
  environment_.whole_schema = [this] { return session_ ? joined(shown(session_->present_schema())) : surroundings_.schema(); };
  environment_.unix_microseconds = surroundings_.unix_microseconds;
  environment_.process = surroundings_.process;
  environment_.access = surroundings_.access;
  environment_.databases = surroundings_.databases.names;
  environment_.cluster = surroundings_.locks.meta;
  if (surroundings_.gateways != nullptr) show_gateways();
  environment_.row_locks = surroundings_.locks.row_locks;
  environment_.note_effect = firings_.on_fire = [this] {
    if (session_) session_->note_effect();
  };
  environment_.cursors = [this] {
    std::vector<Cursor> out;
    for (const auto& [name, portal] : portals_) out.push_back({.name = name, .statement = portal.statement->text, .hold = portal.hold});
    return out;
  };
  environment_.notify = [this](std::string channel, std::string payload) { return notify(std::move(channel), std::move(payload)); };
}
Backend::~Backend() = default;

std::shared_ptr<const sql::Schema> Backend::schema() {
  if (!session_) return surroundings_.schema();
  auto seen = session_->schema();
  return seen ? shown(*std::move(seen)) : surroundings_.schema();  // the statement will fail of the same
}

void Backend::note_temporary(const std::string& table) {
  const std::string text = session_->temporary_text(table), name = sql::to_lower(table);
  if (const auto known = temporary_texts_.find(name); known != temporary_texts_.end() && known->second == text) return;
  temporary_texts_.erase(name);
  const auto found = session_->describe("SELECT * FROM temp." + sql::quote_name(table));
  std::erase_if(temporaries_, [&](const sql::Table& one) { return sql::same_name(one.name, table); });
  with_.reset();
  if (!found && !session_->in_transaction()) return;
  sql::Table made;
  made.name = table;
  made.id = found ? 0 : 1;  // dropped: a rollback may bring it back
  if (!found) return temporaries_.push_back(std::move(made));
  // A view, and a table whose definition takes the session's functions, have only their columns.
  sql::PrivateDb copy;
  auto read = !text.empty() && copy.run(text) ? sql::read_schema(copy.get(), {}).value_or(sql::Schema{}) : sql::Schema{};
  if (read.tables.size() == 1) {
    temporary_texts_[name] = text;
    temporaries_.push_back(read.tables.begin()->second);
    return void(temporaries_.back().id = 0);
  }
  for (const auto& column : found->columns) {
    sql::Column& known = made.columns.emplace_back();
    known.id = made.next_column_id++;
    known.name = column.name;
    known.type = column.declared_type;
  }
  temporaries_.push_back(std::move(made));
}

std::shared_ptr<const sql::Schema> Backend::with_temporaries() {
  auto all = schema();
  if (!temporaries_.empty() && !temporaries_sure_ && !failed_) {
    temporaries_sure_ = true;
    for (const sql::Table& one : std::vector{temporaries_}) note_temporary(one.name);
  }
  return joined(std::move(all));
}

std::shared_ptr<const sql::Schema> Backend::joined(std::shared_ptr<const sql::Schema> all) {
  if (searched_ != all) {
    searched_ = all;
    partitioned_ = has_partitioned_tables(*all);
  }
  if (!partitioned_ && temporaries_.empty() && temporary_routines_.empty() && temporary_triggers_.empty()) return all;
  if (with_ && without_ == all) return with_;
  sql::Schema with = *all;
  if (partitioned_) add_partition_tables(with);
  uint64_t id = UINT64_MAX;  // of no table that is stored
  for (sql::Table one : temporaries_) {
    if (one.id > 0) continue;
    with.tables.erase_if([&](const auto& other) { return sql::same_name(other.second.name, one.name); });
    for (sql::Index& index : one.indexes) index.id = --id;
    one.id = --id;
    with.tables.emplace(id, std::move(one));
  }
  for (sql::View one : temporary_routines_) {
    one.id = --id;
    with.views.emplace(id, std::move(one));
  }
  for (sql::Trigger one : temporary_triggers_) {
    one.id = --id;
    with.triggers.emplace(id, std::move(one));
  }
  without_ = std::move(all);
  with_ = sql::sealed(std::move(with));
  return with_;
}

std::optional<std::vector<std::string>> Backend::search_path(const sql::Schema& schema) const {
  if (std::ranges::none_of(schema.views, [](const auto& entry) { return !namespace_of(entry.second).empty(); })) return std::nullopt;
  return path_of(settings_.get("search_path").value_or("public"), environment_.user, schema);
}

SqlResult<std::shared_ptr<Statement>> Backend::make_statement(std::string_view text, std::span<const uint32_t> parameter_types) {
  if (session_ && !failed_)
    if (auto known = session_->look_for(text); !known) return std::unexpected(sql::to_sql_error(known.error()));
  if (nests_too_deeply(text)) return refuse("54001", "stack depth limit exceeded", "the statement has too many parentheses within each other");
  if (const size_t at = explained_execute(text); at > 0) {
    auto execute = make_statement(text.substr(at));
    if (!execute && execute.error().position) execute.error().position->offset += at;
    const auto* const command = execute ? std::get_if<ExecuteCommand>(&(*execute)->command) : nullptr;
    if (command == nullptr) return execute;
    const auto prepared = find_statement(command->name);
    if (!prepared) return std::unexpected(prepared.error());
    if (!(*prepared)->is_sql()) return refuse("0A000", "EXPLAIN is not supported for this prepared statement");
    auto shown = planned(std::string{text.substr(0, at)} + (*prepared)->text, (*prepared)->parameter_types);
    if (!shown) return shown.error().position.reset(), shown;
    auto statement = Statement::of_command(text, *command);
    statement->shown = *std::move(shown);
    return statement;
  }
  if (!session_ && !failed_ && sql::find_as_of(sql::parse_statement(text))) (void)ready_session();  // which knows dropped tables
  auto schema = with_temporaries();
  if (auto past = session_ && !failed_ ? session_->past_schema(text) : nullptr) schema = joined(shown(std::move(past)));
  if (partitioned_)
    if (auto whole = reads_all_partitions(text, *schema, search_path(*schema)); !whole) return std::unexpected(whole.error());
  std::optional<SqlError> broken;  // what went wrong with the session, and not with a statement
  const auto describe = [&](const std::string& sql) -> SqlResult<std::vector<sql::ColumnInfo>> {
    auto ready = failed_ ? aborted() : ready_session();
    if (ready) ready = add_functions_for(sql);
    auto described = ready ? describe_sql(sql) : std::unexpected(ready.error());
    if (described) return std::move(described->columns);
    if (!failed_ && !broken && described.error().error.code != Code::failed && !described.error().sqlstate.starts_with("42"))
      broken = described.error();
    return std::unexpected(described.error());
  };
  auto read = read_statement({.text = text,
                              .schema = *schema,
                              .zone = settings_.zone(),
                              .path = search_path(*schema),
                              .parameters = parameter_types,
                              .unix_microseconds = surroundings_.unix_microseconds(),
                              .describe = describe});
  if (broken) return std::unexpected(*std::move(broken));
  if (!read && failed_ && read.error().sqlstate != "42601") return aborted();
  return read;
}

/// An index that the open transaction has made is there for it, although nothing is read by it before the commit.
std::shared_ptr<const sql::Schema> Backend::shown(std::shared_ptr<const sql::Schema> seen) {
  if (!session_->in_transaction()) return seen;
  const auto others = surroundings_.schema();
  if (seen == others) return seen;
  if (seen == seen_) return shown_;
  sql::Schema all = *seen;
  bool own = false;
  for (const auto& [id, table] : seen->tables) {
    const auto known = others->tables.find(id);
    for (size_t i = 0; i < table.indexes.size(); ++i) {
      const sql::Index& index = table.indexes[i];
      if (index.state == sql::IndexState::public_ || (known != others->tables.end() && known->second.index(index.id) != nullptr)) continue;
      all.tables.edit(id).indexes[i].state = sql::IndexState::public_;
      own = true;
    }
  }
  seen_ = seen;
  shown_ = own ? sql::sealed(std::move(all)) : std::move(seen);
  return shown_;
}

/// SE9. What clients see as types, schemas and functions everybody may use.
std::shared_ptr<const sql::Schema> Backend::known(std::shared_ptr<const sql::Schema> all) {
  const auto hidden = session_->hidden();
  if (!hidden) return all;
  if (all == all_ && hidden == hidden_) return known_;
  sql::Schema seen = *all;
  const auto hides = [&](const std::string& name) { return hidden->contains(sql::to_lower(name)); };
  seen.tables.erase_if([&](const auto& entry) { return entry.first < temporary_ids && hides(entry.second.name); });
  std::erase_if(seen.views, [&](const auto& entry) { return is_relation(entry.second) && hides(entry.second.name); });
  std::erase_if(seen.triggers, [&](const auto& entry) { return hides(entry.second.table); });
  all_ = std::move(all);
  hidden_ = hidden;
  known_ = sql::sealed(std::move(seen));
  return known_;
}

void Backend::end() {
  scout_.reset();
  session_.reset();
  (void)locks_.give_all_back();
  (void)locks_.end_transaction();
}

void Backend::interrupt() {
  admission_.interrupt();
  locks_.interrupt();
  if (session_) session_->interrupt();
}

bool Backend::late() {
  if (!running_) return std::exchange(idle_, false);
  late_ = true;
  interrupt();
  return false;
}

/// What nobody has foreseen ends this conversation, and no other one.
bool Backend::work() {
  try {
    return converse();
  } catch (const std::exception& error) {
    say_goodbye("XX000", std::string{"internal error: "} + error.what());
    return false;
  }
}

bool Backend::converse() {
  if (std::exchange(idle_, false)) surroundings_.alarm(0);
  while (!over_ && !gone_) {
    const Message* next = reader_.peek();
    if (execute_ && next != nullptr) {  // TB2: what comes next is known
      const Execute execute_now = *std::exchange(execute_, {});
      const bool alone = std::holds_alternative<Sync>(*next);
      if (auto done = execute(execute_now, alone); !done) {
        fail(done.error());
        skipping_ = true;
      }
      continue;
    }
    if (next == nullptr) {
      if (const auto none = reader_.next(); !none) say_goodbye(none.error().code == Code::too_long ? "54000" : "08P01", none.error().message);
      break;
    }
    Message message = reader_.take();
    if (std::exchange(resting_, false) && draining_ && !std::holds_alternative<Terminate>(message)) {
      say_goodbye("57P01", stopping_words);
      break;
    }
    if (!handle(message)) over_ = true;
  }
  tell_heard();
  flush();
  return !over_ && !gone_;
}

bool Backend::flush() {
  if (leaves_ && !over_) return true;  // it goes with the goodbye
  if (out_.empty() || gone_) return !gone_;
  constexpr size_t usual_bytes = 255;
  Bytes next;
  next.reserve(usual_bytes);
  gone_ = !surroundings_.send(std::exchange(out_, std::move(next)));
  return !gone_;
}

void Backend::say_goodbye(std::string sqlstate, std::string reason) {
  tell({.severity = Severity::fatal, .sqlstate = std::move(sqlstate), .message = std::move(reason), .hint = {}});
  over_ = true;
  flush();
}

/// `near`: what stands where the statement is wrong; empty: that is not known.
Report Backend::report_of(const SqlError& error, std::string_view near) {
  Report report{.severity = Severity::error, .sqlstate = error.sqlstate, .message = worded(error.error.message, near), .hint = error.error.hint};
  if (error.error.code == Code::failed) report.detail = error.error.detail;  // of RAISE: elsewhere it is a key
  if (error.error.message == stale_plan) report.routine = "RevalidateCachedQuery";
  if (const auto found = report.sqlstate.starts_with("23") ? violation_of(error, *with_temporaries(), changed_) : std::nullopt) {
    report.message = found->message;
    report.detail = found->detail;
    if (!found->detail.empty()) report.hint.clear();  // which says the same
    const auto schema = with_temporaries();
    const Place place = place_of(*schema, found->table);
    report.schema = place.schema;
    report.table = place.name;
    report.column = found->column;
    report.constraint = place_of(*schema, found->constraint).name;
    const std::string stored = "\"" + report.schema + ".";
    for (size_t at = report.message.find(stored); at != std::string::npos; at = report.message.find(stored, at)) report.message.replace(at, stored.size(), "\"");
  }
  report.message = sql::without_twin_marks(std::move(report.message));
  return report;
}

/// `text`: what the client sent, in which the statement begins at `offset`.
void Backend::fail(SqlError error, std::string_view text, size_t offset) {
  if (leaves_) return failed();
  if (surroundings_.statements != nullptr) surroundings_.statements->add_error(error.sqlstate);
  const bool placed = error.position && !text.empty();
  const size_t at = placed ? std::min(offset + error.position->offset, text.size()) : 0;
  Report report = report_of(error, placed ? text.substr(at) : std::string_view{});
  if (placed) report.position = count_characters(text.substr(0, at)) + 1;
  tell(std::move(report));
  failed();
}

bool Backend::is_heard(Severity severity) const {
  const std::string least = sql::to_lower(settings_.get("client_min_messages").value_or("notice"));
  return severity >= (least == "error"             ? Severity::error
                      : least == "warning"         ? Severity::warning
                      : least.starts_with("debug") ? Severity::debug
                                                   : Severity::notice);
}

void Backend::notice(Severity severity, std::string sqlstate, std::string message) {
  if (!is_heard(severity)) return;
  tell({.severity = severity, .sqlstate = std::move(sqlstate), .message = std::move(message), .hint = {}});
}

void Backend::ready() {
  for (const auto& [name, value] : settings_.take_changes()) put_parameter_status(out_, name, value);
  query_.reset();
  tell_heard();
  if (!leaves_) put_ready(out_, status());
  resting_ = !block_;
  const int64_t patience = block_ ? settings_.parsed().idle_timeout : 0;
  if (patience > 0) idle_ = true, surroundings_.alarm(patience);
  flush();
}

void Backend::tell(Report report) {
  const Encoding& encoding = settings_.encoding();
  for (std::string* const text : {&report.message, &report.hint, &report.detail, &report.schema, &report.table, &report.column, &report.constraint})
    if (!encoding.is_utf8()) *text = encoding.shown(*text);
  put_report(out_, report);
}

void Backend::tell_columns(std::span<const Field> fields) {
  const Encoding& encoding = settings_.encoding();
  if (encoding.is_utf8()) return put_row_description(out_, fields);
  std::vector<Field> shown{fields.begin(), fields.end()};
  for (Field& field : shown) field.name = encoding.shown(field.name);
  put_row_description(out_, shown);
}

/// What is no text in the client's encoding stays, and is refused where text is looked at.
void Backend::decode(Message& message) const {
  decode_text(message);
  if (settings_.parsed().standard_strings) return;
  if (auto* const query = std::get_if<SimpleQuery>(&message)) query->sql = with_escapes(query->sql);
  if (auto* const parse = std::get_if<Parse>(&message)) parse->sql = with_escapes(parse->sql);
}

void Backend::decode_text(Message& message) const {
  const Encoding& encoding = settings_.encoding();
  if (encoding.is_utf8()) return;
  const auto read = [&](std::string& text) {
    if (auto utf8 = encoding.to_utf8(text)) text = *std::move(utf8);
  };
  if (auto* const query = std::get_if<SimpleQuery>(&message)) read(query->sql);
  if (auto* const parse = std::get_if<Parse>(&message)) read(parse->statement), read(parse->sql);
  if (auto* const describe = std::get_if<Describe>(&message)) read(describe->name);
  if (auto* const close = std::get_if<Close>(&message)) read(close->name);
  if (auto* const execute = std::get_if<Execute>(&message)) read(execute->portal);
  auto* const bind = std::get_if<Bind>(&message);
  if (bind == nullptr) return;
  read(bind->portal), read(bind->statement);
  const auto& formats = bind->parameter_formats;
  for (size_t i = 0; i < bind->values.size(); ++i) {
    const Format format = formats.empty() ? Format::text : formats.size() == 1 ? formats[0] : i < formats.size() ? formats[i] : Format::text;
    if (bind->values[i] && format == Format::text) read(*bind->values[i]);
  }
}

bool Backend::handle(Message& message) {
  if (copy_ && copy_in(message)) return true;
  decode(message);
  if (skipping_ && !std::holds_alternative<Sync>(message) && !std::holds_alternative<Terminate>(message)) return true;
  const auto answer = [&](const SqlResult<void>& done) {
    if (done) return true;
    fail(done.error(), std::holds_alternative<Parse>(message) ? std::string_view{std::get<Parse>(message).sql} : std::string_view{});
    skipping_ = true;
    return true;
  };
  return std::visit(
      Overloaded{
          [&](SslRequest) { return out_ += 'N', flush(); },
          [&](GssRequest) { return out_ += 'N', flush(); },
          [&](const CancelRequest& cancel) { return surroundings_.cancel(cancel), false; },
          [&](const Startup& startup) { return start(startup), true; },
          [&](SimpleQuery& query) { return begin_query(std::move(query)), true; },
          [&](Parse& parse_now) { return answer(parse(parse_now)); },
          [&](Bind& bind_now) { return answer(bind(bind_now)); },
          [&](const Describe& describe_now) { return answer(describe(describe_now)); },
          [&](const Close& close_now) { return answer(close(close_now)); },
          [&](Execute& execute_later) { return execute_ = std::move(execute_later), true; },
          [&](Flush) { return flush(); },
          [&](Sync) { return sync(), true; },
          [&](Terminate) { return false; },
          // A client that has not heard yet that its COPY failed.
          [&](const CopyData&) { return true; },
          [&](CopyDone) { return true; },
          [&](const CopyFail&) { return true; },
          [&](FunctionCall) { return fail({{Code::refused, "function calls by protocol are not supported", "call it in a SELECT", {}}, "0A000", {}}), ready(), true; },
          [&](const PasswordMessage& password) { return prove(password), true; },
          [&](const Malformed& malformed) { return answer(refuse("08P01", malformed.reason)); },
      },
      message);
}

void Backend::start(const Startup& message) {
  if (surroundings_.full) return say_goodbye("53300", "sorry, too many clients already");
  if (draining_) return say_goodbye("57P03", "the database system is shutting down");  // libpq tries its next host
  std::vector<std::string> unknown;
  std::vector<std::pair<std::string, std::string>> wanted;
  for (const auto& [name, value] : message.parameters) {
    if (auto valid = check_utf8(name + value); !valid) return say_goodbye("22021", valid.error().error.message);
    if (name == "user") environment_.user = value;
    else if (name == "database") environment_.database = value;
    else if (name == "replication" && !Settings::is_off(value)) return say_goodbye("0A000", "replication is not supported");
    else if (name.starts_with("_pq_.")) unknown.push_back(name);
    else if (name != "replication" && name != "options") wanted.emplace_back(name, value);
    if (name != "options") continue;
    auto options = command_line(value);
    if (!options) return say_goodbye(options.error().sqlstate, options.error().error.message);
    wanted.insert(wanted.begin(), options->begin(), options->end());
  }
  for (auto one = wanted.begin(); one != wanted.end();) {  // what is said by name, or later, wins
    const bool again = std::any_of(one + 1, wanted.end(), [&](const auto& other) { return sql::equal_nocase(other.first, one->first); });
    one = again ? wanted.erase(one) : one + 1;
  }
  if (message.minor > 0 || !unknown.empty()) put_version(out_, unknown);
  for (const auto& [name, value] : wanted) {
    if (auto set = settings_.begin_with(name, value); !set) return say_goodbye(set.error().sqlstate, set.error().error.message);
    asked_.insert(sql::to_lower(name));
  }
  if (environment_.user.empty()) return say_goodbye("28000", "no PostgreSQL user name specified in startup packet");
  log_in();
}

void Backend::welcome(uint64_t role) {
  role_ = environment_.role = role;
  reader_.expect_password(false);
  welcomed_ = true;
  connected_at_ = surroundings_.unix_microseconds();
  if (environment_.database.empty()) environment_.database = environment_.user;
  std::vector<std::string> refused;
  if (const auto begun = begin_with_defaults(refused); !begun) return say_goodbye(begun.error().sqlstate, begun.error().error.message);
  const auto is_new = connect_to(environment_.database);
  if (!is_new) return say_goodbye(is_new.error().sqlstate, is_new.error().error.message);
  account_.emplace(surroundings_.process, gateway::Protocol::postgresql, role, environment_.user, environment_.database,
                   [this] { return awaits() != Awaits::nothing; });
  settings_.initialize("session_authorization", environment_.user);
  put_authentication_ok(out_);
  (void)settings_.take_changes();
  for (const auto& [name, value] : settings_.reported()) put_parameter_status(out_, name, value);
  put_key(out_, surroundings_.process, surroundings_.secret);
  for (std::string& why : refused) notice(Severity::warning, "01000", std::move(why));
  if (*is_new && environment_.database != environment_.user) {  // else the client has not named any
    notice(Severity::notice, "00000", "database \"" + environment_.database + "\" was never created: this is the main one, which goes by that name from now on");
  }
  ready();
}

void Backend::begin_query(SimpleQuery message) {
  portals_.erase("");
  statements_.erase("");
  query_ = std::make_unique<Query>();
  query_->text = std::move(message.sql);
  if (auto valid = check_utf8(query_->text); !valid) {
    fail(valid.error());
    query_.reset();
    return ready();
  }
  query_->statements = split(query_->text);
  if (query_->statements.empty()) put_plain(out_, 'I');
  run_query();
}

/// Until a COPY asks for data; then it goes on behind that.
void Backend::run_query() {
  while (query_ && query_->next < query_->statements.size()) {
    const std::string_view text = query_->statements[query_->next++];
    const bool alone = query_->statements.size() == 1;
    std::vector<sql::Parameter> values;
    const auto shared = shared_statement(text, values);
    auto statement = shared ? SqlResult<std::shared_ptr<Statement>>{shared} : make_statement(text);
    SqlResult<void> done;
    if (!statement) {
      done = std::unexpected(statement.error());
    } else if (const auto* copy = std::get_if<CopyCommand>(&(*statement)->command); copy != nullptr && copy->from) {
      done = ready_to_run(**statement);
      if (done) done = begin_copy_in(**statement, *copy);
      if (done) return;
    } else {
      Portal portal{.statement = *statement, .describe = true};
      Rows rows{*this, portal, UINT64_MAX};
      auto tag = run(**statement, values, rows, alone);
      if (tag) put_command_complete(out_, *tag);
      else done = std::unexpected(tag.error());
    }
    if (done) continue;
    if (shared) done.error().position.reset();  // which is one in its own text
    fail(done.error(), query_->text, static_cast<size_t>(text.data() - query_->text.data()));
    query_->next = query_->statements.size();
  }
  if (auto ended = end_implicit(); !ended) fail(ended.error());
  query_.reset();
  ready();
}

}  // namespace ddb::pg
