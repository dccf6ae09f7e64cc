#include "gateway/rpc_server.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "cli/text.hpp"
#include "gateway/clients.hpp"
#include "gateway/lost_peer.hpp"
#include "gateway/rpc_message.hpp"
#include "gateway/served_session.hpp"
#include "gateway/unread.hpp"
#include "sql/schema_text/mark_seals.hpp"

namespace ddb::gateway {

namespace {

sql::SqlError sql_error(Error error) { return {.error = std::move(error), .sqlstate = {}, .position = {}}; }

const Error interrupted = interruption().error();
const Error stopping{Code::unavailable, "the gateway is stopping, and has not run this", "run it at another gateway, or again in a moment", {}};

constexpr const char* rpc_database = "ddb";  // the usual name of the main one

}  // namespace

struct RpcServer::Impl : std::enable_shared_from_this<Impl> {
  class Client;

  Impl(net::Loop& the_loop, RpcServerOptions the_options) : loop{the_loop}, options{std::move(the_options)} {}
  void accepted(net::ConnectionPtr connection);
  std::vector<std::pair<std::string, uint64_t>> figures() const;

  net::Loop& loop;
  RpcServerOptions options;
  const SessionContext context{loop, options.sleep, options.statements, options.log_ins, options.gate};
  std::unique_ptr<net::Listener> listener;
  Clients<uint32_t, Client> clients{loop};
  uint64_t statements = 0;
  uint64_t errors = 0;
  Instant started = net::Loop::now();
};

/// One connection and its session. Lives until both are done: the connection's callbacks and the fiber hold it.
///
///   open -(the peer closes, or sends garbage: nothing more is sent)-> closed
///   open -(drain(), and no statement or transaction is under way any more)-> leaving
///   open -(stop(): queries are interrupted, and what runs is answered)-> leaving
///   leaving -(a request, which is refused; or none for a while)-> closed
/// A fiber is at work while requests wait; a closed client without one is gone.
class RpcServer::Impl::Client : public std::enable_shared_from_this<Client> {
 public:
  Client(Impl& server, uint32_t id, net::ConnectionPtr connection) : server_{server}, id_{id}, connection_{std::move(connection)} {}

  void start() {
    server_.options.sessions.add(id_, {.activity = [this] { return activity(); }, .signal = [this](bool ends) { signal(ends); }});
    connection_->start({.frame = [self = shared_from_this()](BytesView bytes) { self->received(bytes); },
                        .closed = [self = shared_from_this()](const Error&) { self->close(); }});
    if (server_.options.log_ins == nullptr || server_.options.log_ins->method() == Method::trust) return;
    greeting_.after(LogIns::patience, [self = weak_from_this()] {
      const auto client = self.lock();
      if (client && !client->closed_ && !client->role_) client->connection_->close(), client->close();
    });
  }

  void drain() {
    draining_ = true;
    if (!working_ && !in_transaction()) leave();
  }

  void leave() {
    if (closed_ || std::exchange(leaving_, true)) return;
    interrupt();
    const bool waits = !waiting_.empty();
    for (const Request& request : std::exchange(waiting_, {})) refuse(request);
    if (!working_) waits ? close() : say_farewell();
  }

  void close() {
    if (std::exchange(closed_, true)) return;
    waiting_.clear();
    session_.abandon();
    if (!working_) work();  // to end the session where it has run
  }

 private:
  bool in_transaction() const { return session_.in_transaction(); }
  void interrupt() { session_.interrupt(); }

  std::optional<Activity> activity() const { return role_ || session_.is_open() ? session_.activity() : std::nullopt; }

  void signal(bool ends) {
    if (ends) close();
    else if (session_.is_executing()) interrupt();
  }

  void received(BytesView bytes) {
    reader_.feed(bytes);
    take_requests();
  }

  void take_requests() {
    while (!closed_ && waiting_.size() < requests_waiting_max) {
      auto request = reader_.next();
      if (!request) {  // no client of ours: nothing that it sent before is owed an answer
        connection_->close();
        return close();
      }
      if (!*request) return connection_->pause(false);
      take(**std::move(request));
    }
    if (!closed_) connection_->pause(true);
  }

  void refuse(const Request& request) {
    answer(request.id, [](uint32_t id) { return encode_error(id, sql_error(stopping)); });
  }

  void say_farewell() {
    farewell_.after(farewell, [self = weak_from_this()] {
      if (const auto client = self.lock()) client->close();
    });
  }

  void take(Request request) {
    if (leaving_) {
      refuse(request);
      if (!working_) close();
      return;
    }
    if (!request.call) return answer(request.id, [&](uint32_t id) { return encode_error(id, sql_error(request.call.error())); });
    const bool waits_its_turn = std::holds_alternative<ExecuteCall>(*request.call) || std::holds_alternative<LoginCall>(*request.call) ||
                                std::holds_alternative<AskCall>(*request.call) || std::holds_alternative<TimeoutCall>(*request.call) ||
                                std::holds_alternative<UseCall>(*request.call);
    if (waits_its_turn) {
      request.arrived = net::Loop::now();
      waiting_.push_back(std::move(request));
      if (!working_) work();
    } else if (const auto* cancelled = std::get_if<CancelCall>(&*request.call)) {
      const bool found = cancel(cancelled->id);
      answer(request.id, [&](uint32_t id) { return encode_done(id, found); });
    } else if (std::holds_alternative<StatusCall>(*request.call)) {
      answer(request.id, [&](uint32_t id) { return encode_figures(id, server_.figures()); });
    } else {
      answer(request.id, [](uint32_t id) { return encode_done(id, true); });
    }
  }

  bool cancel(uint32_t id) {
    if (running_ == id) {
      interrupt();
      return true;
    }
    const auto found = std::ranges::find(waiting_, std::optional{id}, &Request::id);
    if (found == waiting_.end()) return false;
    waiting_.erase(found);
    answer(id, [](uint32_t same) { return encode_error(same, sql_error(interrupted)); });
    return true;
  }

  template <class Encode>
  void answer(std::optional<uint32_t> id, Encode encode) {
    if (id) connection_->send(encode(*id));  // a notification has none to answer to
  }

  void work() {
    working_ = true;
    server_.options.spawn([self = shared_from_this()] {
      while (!self->waiting_.empty()) self->run_next();
      self->working_ = false;
      if (self->closed_) return self->end();
      if (self->leaving_) self->say_farewell();
    });
  }

  void run_next() {
    const Request request = std::move(waiting_.front());
    waiting_.pop_front();
    take_requests();
    running_ = request.id;
    try {
      run(request);
    } catch (const std::exception&) {  // what nobody has foreseen, as a lack of memory, ends this session and no other one
      close();
    }
    running_.reset();
    wait_for_reader(*connection_, replies_unread_max, closed_, server_.options.sleep);
    if (!connection_->open()) close();
    if (draining_ && !in_transaction()) leave();
  }

  /// SE6. The answer to the role alone: what to go on with, or nothing, if he is in.
  Result<std::string> log_in(const LoginCall& call) {
    if (session_.is_open()) return fail(Code::usage, "a session has begun: log in before the first statement");
    if (server_.options.log_ins == nullptr) return std::string{};
    LogIns& log_ins = *server_.options.log_ins;
    if (call.mechanism.empty()) {
      login_ = login_attempt_of(*connection_);
      login_.role = call.role;
      const auto known = log_ins.recognize(login_);
      if (!known) return std::unexpected(known.error());
      role_ = *known;
      scram_.reset();
      if (*known) return std::string{};
      if (log_ins.hash_challenge(login_))
        return fail(Code::refused, "the password of \"" + call.role + "\" is kept as an MD5 hash, by which only PostgreSQL's clients log in",
                    "set it again: ALTER ROLE ... PASSWORD '...'");
      scram_.emplace(log_ins.challenge(login_), false);
      return login_.binding.empty() ? "SCRAM-SHA-256" : "SCRAM-SHA-256-PLUS SCRAM-SHA-256";
    }
    if (!scram_ || call.role != login_.role) return fail(Code::usage, "login begins with the role alone");
    if (!std::exchange(scram_->second, true)) return scram_->first.first(call.message, call.mechanism == "SCRAM-SHA-256-PLUS");
    const auto proof = std::exchange(scram_, std::nullopt)->first.last(call.message);
    const auto role = log_ins.finish(login_, proof);
    if (!role) return std::unexpected(role.error());
    role_ = *role;
    return proof;
  }

  /// Whoever does not log in is as good as his certificate, or his word.
  Result<uint64_t> role() {
    if (role_ || server_.options.log_ins == nullptr) return role_.value_or(sql::everybody);
    login_ = login_attempt_of(*connection_);
    if (login_.party) login_.role = login_.party->name;
    const auto known = server_.options.log_ins->recognize(login_);
    if (!known || !*known) return fail(Code::refused, "log in first", "see login in ddb-rpc(5)");
    role_ = **known;
    return *role_;
  }

  /// After a failure no statement runs: one that was sent behind this call would change the wrong database.
  Result<void> use(const std::string& database) {
    if (session_.is_open()) return fail(Code::usage, "a session has begun: choose its database before the first statement");
    if (const auto known = role(); !known) opener_ = std::unexpected(known.error());
    else if (!server_.options.open_database) opener_ = fail(Code::not_found, "this gateway has only its main database");
    else opener_ = server_.options.open_database(database);
    if (!opener_) return std::unexpected(opener_.error());
    database_ = cli::valid_utf8(database);
    return {};
  }

  void run(const Request& request) {
    if (const auto* wanted = std::get_if<UseCall>(&*request.call)) {
      const auto used = use(wanted->database);
      return answer(request.id, [&](uint32_t id) { return used ? encode_done(id, true) : encode_error(id, sql_error(used.error())); });
    }
    if (const auto* login = std::get_if<LoginCall>(&*request.call)) {
      const auto answered = log_in(*login);
      if (role_) (void)open_account();
      return answer(request.id, [&](uint32_t id) { return answered ? encode_text(id, *answered) : encode_error(id, sql_error(answered.error())); });
    }
    if (const auto* ask = std::get_if<AskCall>(&*request.call)) return answer_question(request.id, *ask);
    if (const auto* setting = std::get_if<TimeoutCall>(&*request.call)) {
      session_.set_timeout(setting->timeout);
      return answer(request.id, [](uint32_t id) { return encode_done(id, true); });
    }
    arrived_ = request.arrived;
    ++server_.statements;
    const auto& call = std::get<ExecuteCall>(*request.call);
    if (call.streams) return stream(request.id.value_or(0), call);
    ReplyRows rows;
    const auto result = execute(call, rows);
    if (!result) ++server_.errors;
    answer(request.id, [&](uint32_t id) { return result ? rows.encode(id, *result) : encode_error(id, rows.explain(result.error(), call.sql)); });
  }

  void stream(uint32_t id, const ExecuteCall& call) {
    StreamedRows rows{id, [this](Bytes bytes) {
                        connection_->send(bytes);
                        wait_for_reader(*connection_, replies_unread_max, closed_, server_.options.sleep);
                        return !closed_ && connection_->open();
                      }};
    auto result = execute(call, rows);
    if (const auto sent = result ? rows.flush() : Result<void>{}; !sent) result = std::unexpected(sql_error(sent.error()));
    if (!result) ++server_.errors;
    const bool open = in_transaction();
    connection_->send(result ? StreamedRows::encode(id, *result, open) : encode_error(id, result.error(), open));
  }

  void answer_question(std::optional<uint32_t> asked, const AskCall& ask) {
    const uint32_t id = asked.value_or(0);
    const auto ready = open_account();
    const auto reply = [&]() -> sql::SqlResult<Bytes> {
      if (!ready) return std::unexpected(ready.error());
      const auto session = session_.open();
      if (!session) return std::unexpected(session.error());
      if (ask.what == AskCall::What::describe) {
        const auto scope = statement_crash_scope(ask.sql, Protocol::rpc);
        const auto described = (*session)->describe(ask.sql);
        return described ? sql::SqlResult<Bytes>{encode_description(id, *described)} : std::unexpected(described.error());
      }
      if (ask.what == AskCall::What::schema) {
        const auto schema = (*session)->schema();
        if (!schema) return std::unexpected(sql_error(schema.error()));
        const auto hidden = (*session)->hidden();
        return encode_schema(id, **schema, hidden ? *hidden : std::set<std::string>{});
      }
      const auto now = server_.options.now ? server_.options.now() : fail(Code::refused, "this gateway does not tell the time");
      return now ? sql::SqlResult<Bytes>{encode_number(id, now->value)} : std::unexpected(sql_error(now.error()));
    }();
    answer(asked, [&](uint32_t) { return reply ? *reply : encode_error(id, reply.error()); });
  }

  sql::SqlResult<void> open_account() {
    if (session_.is_open()) return {};
    const auto as = role();
    if (!as) return std::unexpected(sql_error(as.error()));
    if (!opener_) return std::unexpected(sql_error(opener_.error()));
    session_.log_in(*as, login_, database_, *opener_);
    return {};
  }

  sql::SqlResult<sql::StatementResult> execute(const ExecuteCall& call, sql::RowSink& rows) {
    if (auto opened = open_account(); !opened) return std::unexpected(opened.error());
    const bool is_first = !session_.is_open();
    auto result = session_.execute(call.sql, call.parameters, rows, arrived_);
    if (!result || result->kind != sql::StatementKind::pragma || chose_marks_) return result;
    const sql::PragmaHead pragma = sql::parse_statement(call.sql).head.pragma;
    chose_marks_ = pragma.name == "unsealed_marks" && pragma.assigns;
    if (!call.streams || !sql::begins_unsealed_load(call.sql, is_first)) return result;
    return session_.execute("PRAGMA unsealed_marks = ON", {}, rows, arrived_);
  }

  void end() {
    session_.close();
    opener_ = SessionOpener{};
    connection_->finish();
    server_.options.sessions.remove(id_);
    server_.clients.remove(id_);
  }

  Impl& server_;
  const uint32_t id_;
  net::ConnectionPtr connection_;
  net::Timer greeting_{server_.loop};
  Instant arrived_{};  // the running statement
  bool chose_marks_ = false;  // the client has set PRAGMA unsealed_marks
  RequestReader reader_;
  std::deque<Request> waiting_;  // at most requests_waiting_max
  std::optional<uint32_t> running_;
  std::string database_ = rpc_database;
  Result<SessionOpener> opener_ = server_.options.open_session;
  ServedSession session_{server_.context, id_, Protocol::rpc};
  LoginAttempt login_;
  std::optional<std::pair<sql::ScramServer, bool>> scram_;  // and whether its first message has come
  std::optional<uint64_t> role_;
  bool working_ = false;  // a fiber is
  bool draining_ = false;
  bool leaving_ = false;
  bool closed_ = false;
  net::Timer farewell_{server_.loop};
};

void RpcServer::Impl::accepted(net::ConnectionPtr connection) {
  const uint32_t id = options.sessions.next_number();
  const auto client = std::make_shared<Client>(*this, id, std::move(connection));
  clients.add(id, client);
  client->start();
}

std::vector<std::pair<std::string, uint64_t>> RpcServer::Impl::figures() const {
  const auto uptime = std::chrono::duration_cast<std::chrono::seconds>(net::Loop::now() - started);
  const client::Figures cluster = options.figures ? options.figures() : client::Figures{};
  return {{"connections", clients.size()},
          {"statements", statements},
          {"errors", errors},
          {"uptime_seconds", static_cast<uint64_t>(uptime.count())},
          {"requests", cluster.requests},
          {"requests_misrouted", cluster.requests_misrouted},
          {"map_reads", cluster.map_reads},
          {"timestamp_requests", cluster.timestamp_requests},
          {"timestamps", cluster.timestamps},
          {"commits_one_range", cluster.commits_one_range},
          {"commits_several_ranges", cluster.commits_several_ranges},
          {"commits_failed", cluster.commits_failed},
          {"restarts", cluster.restarts},
          {"recoveries", cluster.recoveries},
          {"requests_refused", cluster.requests_refused},
          {"near_reads", cluster.near_reads},
          {"sent_on_behind", cluster.sent_on_behind},
          {"sent_on_locked", cluster.sent_on_locked},
          {"sent_on_unfit", cluster.sent_on_unfit},
          {"log_ins_failed", options.log_ins != nullptr ? options.log_ins->failed() : 0}};
}

Result<std::unique_ptr<RpcServer>> RpcServer::open(net::Loop& loop, RpcServerOptions options) {
  auto impl = std::make_shared<Impl>(loop, std::move(options));
  // Users may have a password in place of a certificate.
  net::ListenOptions listen{.insecure = impl->options.insecure, .opening = net::Opening::asking, .refused = impl->options.refused};
  listen.connection = stream_with_timeout(lost_client_timeout);
  listen.connection.frame_bytes_max = 2 * reply_bytes_max;
  auto listener = net::Listener::open(loop, impl->options.listen, listen,
                                      [server = impl.get()](net::ConnectionPtr connection) { server->accepted(std::move(connection)); });
  if (!listener) return std::unexpected(listener.error());
  impl->listener = *std::move(listener);
  return std::unique_ptr<RpcServer>{new RpcServer{std::move(impl)}};
}

RpcServer::RpcServer(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}
RpcServer::~RpcServer() = default;

const net::Address& RpcServer::address() const { return impl_->listener->address(); }

void RpcServer::drain(std::function<void()> done) {
  impl_->listener.reset();
  impl_->clients.dismiss([](Impl::Client& client) { client.drain(); }, std::move(done));
}

void RpcServer::stop(std::function<void()> done) {
  impl_->listener.reset();
  impl_->clients.dismiss([](Impl::Client& client) { client.leave(); }, std::move(done));
}

}  // namespace ddb::gateway
