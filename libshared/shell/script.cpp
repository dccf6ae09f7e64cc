#include "shell/script.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <utility>

#include "shell/dump_signs.hpp"
#include "shell/plan_tree.hpp"
#include "shell/remedy.hpp"
#include "shell/rows.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::shell {

namespace {

constexpr size_t literal_bytes_max = 256'000'000;      // four times the longest row, written in hexadecimal
constexpr size_t statement_bytes_max = 1'000'000'000;  // SQLite's limit

size_t first_token(std::string_view statement) { return sql::Lexer{statement}.next().offset; }

/// What a statement means for a batch; told by its first word.
enum class Batching { joins, stands_alone, bounds, refused };

Batching batching_of(std::string_view statement) {
  const sql::Token token = sql::Lexer{statement}.next();
  const std::string word = sql::to_lower(statement.substr(token.offset, token.size));
  const auto is = [&](std::initializer_list<std::string_view> words) { return std::ranges::find(words, word) != words.end(); };
  if (is({"insert", "replace", "update", "delete", "select", "values", "with"})) return Batching::joins;
  if (is({"begin", "commit", "end"})) return Batching::bounds;
  if (is({"rollback", "savepoint", "release"})) return Batching::refused;
  return Batching::stands_alone;
}

bool only_reads(sql::StatementKind kind) {
  using enum sql::StatementKind;
  return kind == select || kind == explain || kind == pragma || kind == begin || kind == rollback || kind == empty;
}

/// PRAGMA query_only does not keep these back.
bool allows_writing(std::string_view statement) {
  const sql::Head head = sql::parse_statement(statement).head;
  const auto is = [&](std::string_view name) { return head.pragma.name == name; };
  return head.kind == sql::StatementKind::pragma && head.pragma.assigns && (is("query_only") || is("user_version") || is("application_id"));
}

/// Called for each statement of a text.
bool is_rollback(std::string_view statement) {
  const size_t first = first_token(statement);
  return first < statement.size() && (statement[first] | 32) == 'r' && sql::equal_nocase(statement.substr(first, 8), "rollback");
}

}  // namespace

Script::Script(sql::Session& session, cli::Output& out, ScriptOptions options)
    : session_{session}, out_{out}, options_{std::move(options)}, settings_{.keep_going = options_.keep_going, .exact = out.format_chosen()} {}

Result<void> Script::run(std::string_view name, const ReadText& read, Ending ending) {
  Text outer = std::exchange(text_, {.name = std::string{name}, .ending = ending, .splitter = {}, .place = {}, .encoding = {}});
  ++running_;
  auto done = run_text(read);
  if (--running_ > 0) text_ = std::move(outer);
  return done;
}

Result<void> Script::run_text(const ReadText& read) {
  const auto goes_on = [&] { return text_.ending == Ending::typed || settings_.keep_going; };
  Result<void> first{};
  const auto may_go_on = [&](Result<void> done) {
    if (!done && first) first = done;
    return (done || goes_on()) && !out_.failed() && !stopping_;
  };

  for (bool more = !stopping_; more;) {
    const auto text = read();
    if (!text) {
      may_go_on(complain(text_.place, text.error()));
      break;
    }
    if (auto fine = look_at(*text); !fine) {
      may_go_on(fine);
      break;
    }
    text_.splitter.feed(*text);
    const bool ended = text->empty();
    while (more) {
      const auto done = run_next(ended);
      if (!done) break;
      more = may_go_on(*done);
    }
    if (auto fine = more ? check_length() : Result<void>{}; !fine) {
      may_go_on(fine);
      break;
    }
    if (more && ended) {
      if (may_go_on(run_rest(text_.splitter.rest()))) may_go_on(end_waiting());
      break;
    }
  }
  (void)rows_.give_up();  // of a text that was left
  if (!first && !goes_on()) session_.rollback();
  return first;
}

/// What a file may have that SQLite would take for something else without a word.
Result<void> Script::look_at(std::string_view text) {
  if (text_.ending != Ending::may_be_cut) return {};
  // A comment would go on to the end of the file.
  const bool first = text_.splitter.rest().empty() && text_.place.line == 1 && text_.place.column == 1;
  if (first && !text.contains('\n') && text.find('\r', std::min(text.find("--"), text.size())) < text.size() - 1)
    return complain(text_.place, Error{Code::bad_data, "its lines end in CR alone, which ends no comment", fmt::format("tr '\\r' '\\n' <{} makes them end", text_.name), {}});
  if (auto foreign = first ? foreign_dump(text) : std::nullopt) return complain(text_.place, *std::move(foreign));
  if (text_.encoding.first_bad_line() > 0) return {};
  text_.encoding.feed(text);
  if (const size_t line = text_.encoding.first_bad_line(); line > 0 && options_.note)
    options_.note(fmt::format("{}:{}: text that is not UTF-8 is stored as it is: iconv -f WINDOWS-1252 -t UTF-8 makes it so, if that is what it is", text_.name, line));
  return {};
}

/// Of the statement in hand, which may never end. Nothing behind it can be run.
Result<void> Script::check_length() {
  const std::string_view text = text_.splitter.rest();
  const bool literal = text_.splitter.unfinished_bytes() > literal_bytes_max;
  if (!literal && text.size() <= statement_bytes_max) return {};
  const Place place = ahead(text.substr(0, literal ? text.size() - text_.splitter.unfinished_bytes() : 0));
  if (literal) return complain(place, Error{Code::too_long, "the literal or comment that begins here is longer than 256 MB", "close it if its end is missing; a row may have 32 MB", {}});
  return complain(place, Error{Code::too_long, "the statement that begins here is longer than 1 GB", "cut it into several", {}});
}

/// nullopt: there is none in what was read.
std::optional<Result<void>> Script::run_next(bool ended) {
  if (groups_rows() && take_row()) return rows_.full() ? put_rows_in(false) : Result<void>{};
  if (!rows_.empty()) return put_rows_in(true);
  std::string_view text;
  const auto command = options_.command ? text_.splitter.next_command(text, ended) : false;
  if (!command) return std::nullopt;
  if (*command) return run_command(text);
  if (text_.splitter.next(text)) return run_statement(text);
  return std::nullopt;
}

/// Another text may take the place of this one meanwhile.
Result<void> Script::run_command(std::string_view text) {
  const size_t dot = first_token(text);
  const Place place = ahead(text.substr(0, dot));
  const std::string line{text.substr(dot)};
  text_.place = ahead(text);
  if (settings_.echo) out_.text(line);
  if (line.starts_with('#')) return {};
  if (auto fine = end_waiting(); !fine) return fine;
  only_begins_dump_ = false;
  auto done = options_.command(line);
  return done || done.error().message.empty() ? done : complain(place, done.error());
}

Result<void> Script::finish() {
  if (auto loaded = load_text_before({}, text_.place); !loaded) return loaded;
  if (options_.batch > 0 && !std::exchange(begun_, false)) return execute_commit();
  if (options_.batch > 0) {
    session_.rollback();
    return complain(text_.place, Error{Code::bad_data, "the input ends before the COMMIT of its transaction: it was cut off",
                                       options_.batch == batch_whole ? "nothing of it is in" : "what came before the last batch is in", {}});
  }
  if (only_begins_dump_)
    return complain(text_.place, Error{Code::bad_data, "the input ends where a dump has begun: it was cut off", {}, {}});
  if (!session_.in_transaction()) return {};
  session_.rollback();
  return complain(text_.place, Error{Code::bad_data, "the input ends inside a transaction, which is rolled back", "end it with COMMIT", {}});
}

bool Script::inside_statement() const { return !sql::is_blank(text_.splitter.rest()); }

void Script::forget() {
  text_.place = ahead(text_.splitter.rest());
  text_.splitter = {};
}

Script::Place Script::ahead(std::string_view text) const {
  const size_t newline = text.rfind('\n');
  if (newline == std::string_view::npos) return {text_.place.line, text_.place.column + text.size()};
  return {text_.place.line + static_cast<size_t>(std::ranges::count(text, '\n')), text.size() - newline};
}

/// `text` is what follows. A script may roll back what it likes; a dump that does has failed.
Result<void> Script::look_behind_rollback(std::string_view text) {
  const auto place = std::exchange(text_.rolled_back, {});
  return place && gives_up(text) ? complain(*place, given_up(false)) : Result<void>{};
}

Result<void> Script::run_statement(std::string_view text) {
  if (auto fine = look_behind_rollback(text); !fine) return fine;
  if (auto fine = end_waiting_before(text); !fine) return fine;
  const Place place = ahead(text.substr(0, first_token(text)));
  if (options_.read_only && allows_writing(text))
    return complain(place, Error{Code::refused, "attempt to write a readonly database", "leave out -readonly", {}});
  auto done = run_own(text, place);
  if (text_.ending == Ending::may_be_cut) {
    if (done && is_rollback(text)) text_.rolled_back = place;
    only_begins_dump_ = ++statements_ == 1 && begins_dump(text.substr(first_token(text)));
  }
  text_.place = ahead(text);
  if (options_.progress) options_.progress();
  return done;
}

/// Unless it belongs to a virtual table, which is gathered or left out.
Result<void> Script::run_own(std::string_view text, Place place) {
  const bool of_file = text_.ending == Ending::may_be_cut;
  if (of_file && !options_.skip_virtual && !options_.read_only && !virtual_.keeps_in(text)) {
    const auto taken = dumped_text_.take(text, session_);
    if (!taken) return complain(place, taken.error());
    if (*taken) return {};
  }
  if (auto loaded = load_text_before(text, place); !loaded) return loaded;
  const auto left = of_file || options_.skip_virtual ? virtual_.look_at(text) : std::nullopt;
  if (left && !left->told.empty() && options_.note) options_.note(fmt::format("{}:{}:{}: {}", text_.name, place.line, place.column, left->told));
  return left ? Result<void>{} : options_.batch > 0 ? execute_in_batch(text, place) : execute(text, place);
}

Result<void> Script::load_text_before(std::string_view text, Place place) {
  while (const auto table = dumped_text_.due_before(text)) {
    for (const std::string& create : table->definitions())
      if (auto made = options_.batch > 0 ? execute_in_batch(create, place) : execute(create, place); !made) return made;
    if (const std::string part = table->lacks(); !part.empty()) {
      if (options_.note) options_.note(fmt::format("{}: the dump lacks {}, so its full-text table stays empty", text_.name, part));
    } else if (auto filled = table->fill(session_); !filled) {
      if (filled.error().hint.empty()) filled.error().hint = "--skip-virtual leaves full-text tables out";
      return complain(place, std::move(filled.error()));
    }
  }
  return {};
}

Result<void> Script::run_rest(std::string_view text) {
  if (sql::is_blank(text)) {
    auto fine = look_behind_rollback(text);
    text_.place = ahead(text);
    return fine;
  }
  if (text_.ending == Ending::may_be_cut) {
    const auto description = session_.describe(text);
    if (description && !only_reads(description->kind))
      return complain(ahead(text.substr(0, first_token(text))), Error{Code::bad_data, "the input ends inside this statement, which is not run", "end it with a semicolon if it is complete", {}});
  }
  return run_statement(text);
}

Result<void> Script::execute(std::string_view text, Place place) {
  if (options_.before) options_.before();
  const int64_t changed = session_.total_changes();
  auto result = execute_shown(text);
  if (!result && waits_for_parent(text, place, result.error())) result = execute_shown(text);
  if (result && options_.note)
    for (const std::string& warning : result->warnings) options_.note(fmt::format("{}:{}:{}: {}", text_.name, place.line, place.column, warning));
  const bool unread = out_.failed();
  const auto given = options_.after ? options_.after() : Result<void>{};
  if (!given) return complain(place, given.error());
  if (result || (unread && !out_.failed())) return {};  // who reads elsewhere has seen enough
  const auto position = result.error().position;
  return complain(position ? ahead(text.substr(0, position->offset)) : place, std::move(result.error()), text.substr(first_token(text)),
                  session_.total_changes() != changed);
}

/// The statement with all that the settings want to be seen of it.
sql::SqlResult<sql::StatementResult> Script::execute_shown(std::string_view text) {
  const std::string_view statement = text.substr(first_token(text));
  if (settings_.echo) out_.text(std::string{statement} + "\n");
  const auto parameters = parameters_of(text);
  if (!parameters) return std::unexpected(parameters.error());
  if (settings_.plans && !is_plan(statement)) {
    PlanTree plan;
    if (session_.execute("EXPLAIN QUERY PLAN " + std::string{statement}, *parameters, plan)) out_.text(plan.text());
  }
  const auto since = std::chrono::steady_clock::now();
  OutputRows rows{out_, settings_.exact && (out_.format() == cli::Format::tsv || out_.format() == cli::Format::csv)};
  PlanTree tree;
  const bool drawn = is_plan(statement) && settings_.trees.value_or(cli::for_people(out_.format()));
  auto result = session_.execute(text, *parameters, drawn ? static_cast<sql::RowSink&>(tree) : rows);
  if (drawn && result) out_.text(tree.text());
  out_.end();
  if (settings_.changes) out_.text(fmt::format("changes: {}   total_changes: {}\n", session_.changes(), session_.total_changes()));
  if (settings_.timer)
    out_.text(fmt::format("Run Time: real {:.3f}\n", std::chrono::duration<double>(std::chrono::steady_clock::now() - since).count()));
  return result;
}

/// Those that are set. Without any the session says what is missing.
sql::SqlResult<std::vector<sql::Parameter>> Script::parameters_of(std::string_view text) const {
  std::vector<sql::Parameter> given;
  if (settings_.parameters.empty()) return given;
  for (std::string& name : sql::parameter_names(sql::parse_statement(text))) {
    if (name.empty()) name = "?" + std::to_string(given.size() + 1);
    const auto found = settings_.parameters.find(name);
    if (found == settings_.parameters.end())
      return std::unexpected(sql::SqlError{{Code::usage, "no value for parameter " + name, "give it one with .parameter set " + name + " VALUE", {}}, "07001", std::nullopt});
    given.push_back({{}, found->second});
  }
  return given;
}

Result<void> Script::execute_in_batch(std::string_view text, Place place) {
  const Batching batching = batching_of(text);
  if (batching != Batching::joins) batch_screen_.note(sql::parse_statement(text).head.kind, text);
  if (batching == Batching::bounds) {
    begun_ = text_.ending == Ending::may_be_cut && sql::equal_nocase(text.substr(first_token(text)).substr(0, 5), "begin");
    return {};
  }
  if (batching == Batching::refused && is_rollback(text) && gives_up(text_.splitter.rest()))
    return complain(place, given_up(true));
  if (batching == Batching::refused)
    return complain(place, Error{Code::usage, "a batch cannot be rolled back in parts", "leave out --batch or --txn-id for this text", {}});
  if (batching == Batching::stands_alone && options_.batch == batch_whole)
    return complain(place, Error{Code::usage, "a transaction with a name only reads and writes rows", "run this statement without --txn-id", {}});
  if (batching == Batching::stands_alone) {
    if (auto ended = end_batch(); !ended) return ended;
    return execute(batch_screen_.takes_unsealed_marks() ? sql::with_seals(text) : std::string{text}, place);
  }
  if (!session_.in_transaction()) {
    if (auto begun = execute("BEGIN", place); !begun) return begun;
    batch_place_ = place;
    batched_ = 0;
    batch_size_ = options_.batch;
  }
  auto done = execute(text, place);
  if (++batched_ < batch_size_ || (!done && !options_.keep_going)) return done;
  auto ended = end_batch();
  return done ? ended : done;
}

/// What COMMIT finds wrong is in some statement since the batch began.
Result<void> Script::execute_commit() { return session_.in_transaction() ? execute("COMMIT", batch_place_) : Result<void>{}; }

std::unexpected<Error> Script::complain(Place place, sql::SqlError error, std::string_view statement, bool kept) {
  const Code code = error.error.code;
  if (out_.failed()) return fail(code, {});  // that is the trouble, and its owner tells
  Complaint complaint{text_.name, place.line, place.column, std::string{statement}, std::move(error), retry_of(code, kept)};
  if (const auto schema = session_.schema()) {
    name_row(complaint, **schema);
    add_remedy(complaint.error.error, complaint.statement, **schema);
  }
  options_.report(complaint);
  return fail(code, {});
}

std::unexpected<Error> Script::complain(Place place, Error error) { return complain(place, sql::to_sql_error(std::move(error))); }

}  // namespace ddb::shell
