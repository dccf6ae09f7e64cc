#include "gateway/all_gateways.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "codec/archive.hpp"
#include "gateway/program_sessions.hpp"
#include "proto/gateways.hpp"
#include "proto/meta_keys.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/statement.hpp"

namespace ddb::gateway {

namespace {

constexpr std::string_view question_key = ActivityQuestion::key;
constexpr std::string_view sessions_prefix = "activity/of/";
constexpr std::string_view totals_prefix = "activity/statements/";
constexpr Duration answer_wait_max = std::chrono::seconds{1};
constexpr size_t texts_bytes_max = 1 << 20;  // of the statements in one answer: a change of the metadata may have 4 MB

/// The oracle writes it to disk, so it must not have a password.
Bytes encode_sessions(std::vector<Activity> all) {
  size_t bytes = 0;
  for (Activity& one : all) {
    for (std::string* const text : {&one.statement, &one.user, &one.database, &one.application})
      text->resize(shown_part(*text).size());
    one.statement.resize(sql::before_password(one.statement).size());
    bytes += one.statement.size();
    if (bytes > texts_bytes_max) one.statement.clear();
  }
  return codec::encode(all);
}

Bytes encode_totals(std::vector<StatementTotals> all) {
  size_t count = 0;
  for (size_t bytes = 0; count < all.size(); ++count) {
    bytes += codec::encode(all[count]).size();
    if (bytes > totals_bytes_max) break;
  }
  all.resize(count);
  return codec::encode(all);
}

std::vector<std::string> addresses_of(std::vector<std::string> names) {
  for (std::string& name : names) name.resize(name.rfind('/'));
  return names;
}

template <class Row>
Answers<Row> decoded(const Answers<Bytes>& encoded) {
  Answers<Row> answers{{}, encoded.silent, encoded.asked};
  for (const Bytes& one : encoded.rows)
    if (auto rows = codec::decode<std::vector<Row>>(one)) std::ranges::move(*rows, std::back_inserter(answers.rows));
  return answers;
}

}  // namespace

AllGateways::AllGateways(Room room) : room_{std::move(room)} {}
AllGateways::~AllGateways() = default;

// --- Answering ---

void AllGateways::serve(Here here) {
  here_.emplace(std::move(here));
  sessions_asked_ = statements_asked_ = true;  // somebody may have asked since this gateway is known, and before it watches
  work([this] {
    const auto now = room_.meta.range(question_key, {});
    const Revision from = now ? now->revision.next() : Revision{};
    if (stopped_) return;
    here_->watch(std::string{question_key}, from, [this](BytesView question) { heard(question); });
    // The port's address goes with a lease that runs out. The gateway writes this key when it has a new one.
    here_->watch(proto::gateway_level_prefix + here_->name, from, [this](BytesView) {
      port_unpublished_ = true;
      if (!working_ && !stopped_) work([] {});
    });
  });
}

Result<void> AllGateways::open_port(const net::Address& listen, bool insecure, ActivityPort::Handler fragments,
                                    ActivityPort::Handler probes) {
  auto port = ActivityPort::open(room_.loop, {listen, insecure, here_->name, [this](Topic topic) { return answer_to(topic); },
                                              std::move(fragments), std::move(probes)});
  if (!port) return std::unexpected(port.error());
  port_ = *std::move(port);
  traffic_.emplace(room_.loop, here_->statements);
  port_unpublished_ = true;
  return {};
}

Bytes AllGateways::answer_to(Topic topic) const {
  if (topic == Topic::traffic) return codec::encode(traffic_->steps());
  if (topic == Topic::service) return codec::encode(traffic_->recent());
  if (topic == Topic::loads) return codec::encode(here_->statements.loads().rates());
  return topic == Topic::sessions ? encode_sessions(here_->sessions.list()) : encode_totals(here_->statements.totals());
}

void AllGateways::stop(std::function<void()> done) {
  stopped_ = true;
  if (working_) done_ = std::move(done);
  else done();
}

void AllGateways::heard(BytesView question) {
  using enum Question::Kind;
  const auto asked = codec::decode<Question>(question);
  if (!asked || stopped_ || asked->from == here_->name) return;
  if (asked->kind == cancel || asked->kind == end)
    return void(here_->sessions.signal(asked->process, asked->connected_at, asked->kind == end));
  if (asked->kind == reset) here_->statements.reset();
  (asked->kind == sessions ? sessions_asked_ : statements_asked_) = true;
  port_unpublished_ = true;  // in case that has failed, and is why this gateway is asked so
  if (!working_) work([] {});
}

void AllGateways::work(std::function<void()> first) {
  working_ = true;
  here_->spawn([this, first = std::move(first)] {
    first();
    while ((port_unpublished_ || sessions_asked_ || statements_asked_) && !stopped_) {
      if (std::exchange(port_unpublished_, false) && port_) publish(ports_prefix, net::to_string(port_->address()));
      if (std::exchange(sessions_asked_, false)) publish(sessions_prefix, answer_to(Topic::sessions));
      if (std::exchange(statements_asked_, false)) publish(totals_prefix, answer_to(Topic::statements));
    }
    working_ = false;
    if (done_) std::exchange(done_, nullptr)();
  });
}

/// If it fails, whoever has asked names this gateway as silent.
void AllGateways::publish(std::string_view prefix, Bytes value) {
  const auto known = room_.meta.range(proto::gateway_prefix + here_->name, {});
  if (!known || known->entries.empty()) return;
  const LeaseId lease = known->entries.front().lease;
  (void)room_.meta.txn({}, {{.key = Bytes{prefix} + here_->name, .value = std::move(value), .end = {}, .lease = lease}});
}

// --- Asking ---

/// The names of those that answer. Gateways of releases that do not have no level; programs that serve nobody have no address.
Result<std::vector<std::string>> AllGateways::others() {
  const std::string_view prefix = proto::gateway_level_prefix;
  const auto known = room_.meta.range(prefix, prefix_end(prefix));
  if (!known) return std::unexpected(known.error());
  std::vector<std::string> names;
  for (const env::MetaEntry& one : known->entries) {
    std::string name = one.key.substr(prefix.size());
    if (name.contains('/') && (!here_ || name != here_->name)) names.push_back(std::move(name));
  }
  return names;
}

Result<Revision> AllGateways::ask(Question question) {
  if (here_) question.from = here_->name;
  const auto put = room_.meta.txn({}, {{.key = Bytes{question_key}, .value = codec::encode(question), .end = {}, .lease = {}}});
  if (!put) return std::unexpected(put.error());
  return put->revision;
}

/// An encoded answer for each gateway.
Answers<Bytes> AllGateways::gather(Topic topic) {
  auto names = others();
  if (!names) return {.rows = {}, .asked = std::unexpected(names.error())};
  if (names->empty()) return {};
  const auto known = room_.meta.range(ports_prefix, prefix_end(ports_prefix));
  if (!known) return {.rows = {}, .asked = std::unexpected(known.error())};
  std::vector<GatewayPort> ports;
  for (const env::MetaEntry& one : known->entries) {
    std::string name = one.key.substr(ports_prefix.size());
    if (std::ranges::count(*names, name) > 0) ports.push_back({std::move(name), one.value});
  }
  Answers<Bytes> answers;
  auto told = ask_ports(room_.loop, room_.scheduler, ports, topic, answer_wait_max);
  for (size_t i = 0; i < ports.size(); ++i) {
    if (!told[i]) continue;
    answers.rows.push_back(*std::move(told[i]));
    std::erase(*names, ports[i].gateway);
  }
  if (topic == Topic::traffic || topic == Topic::loads || !room_.sleep) answers.silent = addresses_of(*names);
  else if (topic == Topic::sessions) ask_through_oracle({.kind = Question::Kind::sessions}, sessions_prefix, *names, answers);
  else ask_through_oracle({.kind = Question::Kind::statements}, totals_prefix, *names, answers);
  return answers;
}

void AllGateways::ask_through_oracle(const Question& question, std::string_view prefix, std::vector<std::string> names,
                                     Answers<Bytes>& answers) {
  if (names.empty()) return;
  const auto asked = ask(question);
  if (!asked) return void(answers.asked = std::unexpected(asked.error()));
  for (Duration nap = std::chrono::milliseconds{2}, waited{}; !names.empty() && waited < answer_wait_max;
       waited += nap, nap *= 2) {
    room_.sleep(nap);
    auto known = room_.meta.range(prefix, prefix_end(prefix));
    if (!known) return void(answers.asked = std::unexpected(known.error()));
    for (env::MetaEntry& one : known->entries)
      if (one.mod_revision > *asked && std::erase(names, one.key.substr(prefix.size())) > 0)
        answers.rows.push_back(std::move(one.value));
  }
  answers.silent = addresses_of(names);
}

Answers<Activity> AllGateways::sessions() {
  auto answers = decoded<Activity>(gather(Topic::sessions));
  const auto own = here_ ? here_->sessions.list() : std::vector<Activity>{};
  answers.rows.insert(answers.rows.begin(), own.begin(), own.end());
  auto programs = answers.asked ? read_program_sessions(room_.meta) : std::unexpected(answers.asked.error());
  if (programs) std::ranges::move(*programs, std::back_inserter(answers.rows));
  else answers.asked = std::unexpected(programs.error());
  return answers;
}

Answers<StatementTotals> AllGateways::statements() {
  auto answers = decoded<StatementTotals>(gather(Topic::statements));
  if (here_) std::ranges::move(here_->statements.totals(), std::back_inserter(answers.rows));
  answers.rows = merged(std::move(answers.rows));
  return answers;
}

Answers<TrafficStep> AllGateways::traffic() { return decoded<TrafficStep>(gather(Topic::traffic)); }

Answers<DatabaseLoad> AllGateways::loads() { return decoded<DatabaseLoad>(gather(Topic::loads)); }

Answers<StatementTotals> AllGateways::reset_statements() {
  if (here_) here_->statements.reset();
  const auto names = others();
  if (!names) return {.rows = {}, .asked = std::unexpected(names.error())};
  Answers<Bytes> answers;
  ask_through_oracle({.kind = Question::Kind::reset}, totals_prefix, *names, answers);
  return {{}, answers.silent, answers.asked};
}

Result<void> AllGateways::signal(const Activity& session, bool ends) {
  if (here_ && here_->sessions.signal(session.process, session.connected_at, ends)) return {};
  const auto asked = ask({.kind = ends ? Question::Kind::end : Question::Kind::cancel,
                          .process = session.process,
                          .connected_at = session.connected_at});
  if (!asked) return std::unexpected(asked.error());
  return {};
}

}  // namespace ddb::gateway
