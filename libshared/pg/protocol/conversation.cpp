#include "pg/protocol/conversation.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "gateway/statement_shape.hpp"
#include "pg/execute/statement_traits.hpp"
#include "pg/parse/escaped_strings.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/utf8.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

namespace {

void decode_texts(Message& message, const Encoding& encoding) {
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
    const Format format = formats.size() == 1 ? formats[0] : i < formats.size() ? formats[i] : Format::text;
    if (bind->values[i] && format == Format::text) read(*bind->values[i]);
  }
}

/// What is no text in the client's encoding stays, and is refused where text is looked at.
void decode_message(Message& message, const Settings& settings) {
  decode_texts(message, settings.encoding());
  if (settings.parsed().standard_strings) return;
  if (auto* const query = std::get_if<SimpleQuery>(&message)) query->sql = with_escapes(query->sql);
  if (auto* const parse = std::get_if<Parse>(&message)) parse->sql = with_escapes(parse->sql);
}

void describe_message(const Message& message, CrashLine& line) {
  if (const auto* const parse = std::get_if<Parse>(&message))
    return gateway::add_crash_shape(line, parse->sql, gateway::Protocol::postgresql);
  line.add(" request=")
      .add(std::holds_alternative<Bind>(message)       ? "bind"
           : std::holds_alternative<Describe>(message) ? "describe"
           : std::holds_alternative<CopyData>(message) ? "copy_data"
           : std::holds_alternative<Sync>(message)     ? "sync"
                                                       : "other");
}

}  // namespace

bool Conversation::work() {
  if (std::exchange(idle_, false)) state_.surroundings.alarm(0);
  while (output_.is_open()) {
    const Message* next = reader_.peek();
    if (execute_ && next != nullptr) {  // TB2: what comes next is known
      const Execute execute_now = *std::move(execute_);
      execute_.reset();
      announcer_.advance();
      if (!std::holds_alternative<Sync>(*next) && !std::holds_alternative<Flush>(*next)) announce(execute_now);
      answer(extended_.execute(execute_now, std::holds_alternative<Sync>(*next) || !DDB_KEEPS("TB2")));
      continue;
    }
    if (next == nullptr) {
      if (const auto none = reader_.next(); !none)
        output_.say_goodbye(none.error().code == Code::too_long ? "54000" : "08P01", none.error().message);
      break;
    }
    Message& message = reader_.take();
    if (std::exchange(resting_, false) && draining_ && !std::holds_alternative<Terminate>(message)) {
      output_.say_goodbye("57P01", stopping_words);
      break;
    }
    if (!handle(message)) output_.close();
  }
  announcer_.end();
  tell_heard();
  output_.flush();
  return output_.is_open();
}

void Conversation::announce(const Execute& message) {
  const Portal* const portal = portals_.contains(message.portal) ? portals_.find(message.portal).value_or(nullptr) : nullptr;
  if (portal == nullptr || portal->started || transaction_.has_failed()) return announcer_.end();
  announcer_.announce(*portal->statement, portal->parameters, reader_);
}

bool Conversation::handle(Message& message) {
  const CrashScope scope{[&message](CrashLine& line) { describe_message(message, line); }};
  if (copy_.is_active()) {
    if (const auto tag = copy_.take(message)) end_copy(*tag);
    if (CopyIn::expects(message)) return true;
  }
  decode_message(message, state_.settings);
  if (skipping_ && !std::holds_alternative<Sync>(message) && !std::holds_alternative<Terminate>(message)) return true;
  return std::visit(
      Overloaded{
          [&](SslRequest) { return output_.bytes() += 'N', output_.flush(); },
          [&](GssRequest) { return output_.bytes() += 'N', output_.flush(); },
          [&](const CancelRequest& cancel) { return state_.surroundings.cancel(cancel.process, cancel.secret), false; },
          [&](const Startup& startup) { return start(startup), true; },
          [&](SimpleQuery& query) { return begin_query(std::move(query)), true; },
          [&](Parse& parse_now) { return answer(extended_.parse(parse_now), parse_now.sql), true; },
          [&](Bind& bind_now) { return answer(extended_.bind(bind_now)), true; },
          [&](const Describe& describe_now) { return answer(extended_.describe(describe_now, reader_.peek())), true; },
          [&](const Close& close_now) { return answer(extended_.close(close_now)), true; },
          [&](Execute& execute_later) { return execute_ = std::move(execute_later), true; },
          [&](Flush) { return announcer_.end(), output_.flush(); },
          [&](Sync) { return sync(), true; },
          [&](Terminate) { return false; },
          // A client that has not heard yet that its COPY failed.
          [&](const CopyData&) { return true; },
          [&](CopyDone) { return true; },
          [&](const CopyFail&) { return true; },
          [&](FunctionCall) {
            fail(refuse("0A000", "function calls by protocol are not supported", "call it in a SELECT").error());
            return ready(), true;
          },
          [&](const PasswordMessage& password) { return login_.prove(password), follow_login(), true; },
          [&](const Malformed& malformed) { return answer(refuse("08P01", malformed.reason)), true; },
      },
      message);
}

/// Of a message of the extended protocol. `text`: the statement in it.
void Conversation::answer(const SqlResult<void>& done, std::string_view text) {
  if (done) return;
  fail(done.error(), text);
  skipping_ = DDB_KEEPS("TB1.skip");
}

void Conversation::start(const Startup& message) {
  if (state_.surroundings.full) return output_.say_goodbye("53300", "sorry, too many clients already");
  if (draining_) return output_.say_goodbye("57P03", "the database system is shutting down");  // libpq tries its next host
  login_.start(message);
  follow_login();
}

void Conversation::follow_login() {
  reader_.expect_password(login_.awaits_password());
  if (login_.take_ready()) ready();
}

void Conversation::begin_query(SimpleQuery message) {
  portals_.erase("");
  prepared_.erase("");
  query_ = Query{.text = std::move(message.sql), .statements = {}};
  if (auto valid = check_utf8(query_->text); !valid) {
    fail(valid.error());
    return ready();
  }
  query_->statements = split(query_->text);
  if (query_->statements.empty()) put_plain(output_.bytes(), 'I');
  if (query_->statements.size() > 1 && !transaction_.is_open() && state_.settings.isolation() == env::Isolation::read_committed) {
    query_->retries.emplace();
    query_->output = output_.mark(), query_->flushes = output_.flushes(), query_->lasting_locks = state_.locks.lasting();
  }
  run_query();
}

/// TB4.
bool Conversation::starts_again(const SqlError& error) {
  if (error.sqlstate != "40001" || !query_->retries || !query_->retries->allows_retry() || output_.leaves() ||
      output_.flushes() != query_->flushes || state_.locks.lasting() != query_->lasting_locks)
    return false;
  announcer_.end();
  if (transaction_.in_block()) (void)transaction_.end({.commit = false});
  else transaction_.fail();
  DDB_ASSERT(!transaction_.is_open());
  output_.take_back(query_->output);
  query_->retries->count_failure(), query_->next = 0;
  return true;
}

/// Until a COPY asks for data; then it goes on behind that.
void Conversation::run_query() {
  while (query_ && query_->next < query_->statements.size()) {
    const std::string_view text = query_->statements[query_->next++];
    const auto scope = gateway::statement_crash_scope(text, gateway::Protocol::postgresql);
    const bool alone = query_->statements.size() == 1 || !DDB_KEEPS("TB1");
    announcer_.advance();
    std::vector<sql::Parameter> values;
    const auto shared = shared_.find(text, values);
    auto statement = shared ? SqlResult<std::shared_ptr<Statement>>{shared} : planner_.read(text);
    SqlResult<void> done;
    if (!statement) {
      done = std::unexpected(statement.error());
    } else if (const auto* copy = std::get_if<CopyCommand>(&(*statement)->command); copy != nullptr && copy->from) {
      if (DDB_KEEPS("TB3")) done = planner_.may_run(**statement);
      if (done) done = portals_.hold_before(**statement);
      if (done) done = copy_.begin(**statement, *copy, query_->next == query_->statements.size());
      if (done) return;
    } else {
      if (const auto later = std::span{query_->statements}.subspan(query_->next); !later.empty())
        announcer_.announce(**statement, values, later);
      Portal portal{.statement = *statement, .describe = true, .is_simple = true};
      PortalRows rows{state_, connection_, output_, portal, UINT64_MAX};
      auto tag = runner_.run(**statement, values, rows, alone);
      if (tag) put_command_complete(output_.bytes(), *tag);
      else done = std::unexpected(tag.error());
    }
    if (done && query_->retries) {
      if (!transaction_.is_open() || (DDB_KEEPS("TB4.commit") && !is_transactional((*statement)->command)) ||
          state_.settings.isolation() != env::Isolation::read_committed)
        query_->retries.reset();
      if (query_->next == query_->statements.size()) done = transaction_.end_implicit();
    }
    if (done || (DDB_KEEPS("TB4") && starts_again(done.error()))) continue;
    if (shared) done.error().position.reset();  // which is one in its own text
    fail(done.error(), query_->text, static_cast<size_t>(text.data() - query_->text.data()));
    if (DDB_KEEPS("TB1.rest")) query_->next = query_->statements.size();
  }
  if (auto ended = transaction_.end_implicit(); !ended) fail(ended.error());
  ready();
}

void Conversation::end_copy(const Tag& tag) {
  if (tag) {
    put_command_complete(output_.bytes(), *tag);
  } else {
    fail(tag.error());
    if (query_) query_->next = query_->statements.size();
    else skipping_ = true;
  }
  if (query_) run_query();
}

void Conversation::sync() {
  if (!transaction_.in_block()) portals_.end_transaction();  // nobody will ask for the rows that they have yet to compute
  if (std::exchange(skipping_, false) == false) {
    if (auto ended = transaction_.end_implicit(); !ended) fail(ended.error());
  }
  if (!transaction_.in_block()) portals_.end_transaction();
  ready();
}

void Conversation::ready() {
  announcer_.end();
  for (const auto& [name, value] : state_.settings.take_changes()) put_parameter_status(output_.bytes(), name, value);
  query_.reset();
  tell_heard();
  const Status status = !transaction_.in_block()    ? Status::idle
                        : transaction_.has_failed() ? Status::failed
                                                    : Status::transaction;
  if (!output_.leaves()) put_ready(output_.bytes(), status);
  resting_ = !transaction_.in_block();
  const int64_t patience = transaction_.in_block() ? state_.settings.parsed().idle_timeout : 0;
  if (patience > 0) idle_ = true, state_.surroundings.alarm(patience);
  output_.flush();
}

/// `text`: what the client sent, in which the statement begins at `offset`.
void Conversation::fail(SqlError error, std::string_view text, size_t offset) {
  announcer_.end();
  if (output_.leaves()) return transaction_.fail();
  if (state_.surroundings.statements != nullptr) {
    state_.surroundings.statements->add_error(error.sqlstate);
    state_.surroundings.statements->add_if_fault(error.error);
  }
  const bool placed = error.position && !text.empty();
  const size_t at = placed ? std::min(offset + error.position->offset, text.size()) : 0;
  Report report = errors_.report_of(error, placed ? text.substr(at) : std::string_view{});
  if (placed) report.position = static_cast<size_t>(characters_in(text.substr(0, at))) + 1;
  output_.tell(std::move(report));
  transaction_.fail();
}

/// Between transactions only.
void Conversation::tell_heard() {
  if (!notifications_.has_heard() || transaction_.is_open() || copy_.is_active() || query_ || execute_ || skipping_) return;
  const Encoding& encoding = state_.settings.encoding();
  for (const Notification& one : notifications_.take_heard())
    put_notification(output_.bytes(), one.process, encoding.shown(one.channel), encoding.shown(one.payload));
}

}  // namespace ddb::pg
