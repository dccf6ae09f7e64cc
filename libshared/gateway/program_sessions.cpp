#include "gateway/program_sessions.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <utility>

#include "cli/text.hpp"
#include "codec/archive.hpp"
#include "gateway/activity_question.hpp"
#include "gateway/open_database.hpp"
#include "gateway/sessions.hpp"
#include "gateway/source.hpp"
#include "gateway/statement_shape.hpp"
#include "net/entropy.hpp"
#include "sql/catalog/deadlock_detector.hpp"
#include "sql/parse/statement.hpp"
#include "sql/session.hpp"
#include "sql/statement_watcher.hpp"

namespace ddb::gateway {

namespace {

constexpr std::string_view programs_prefix = "activity/program/";
constexpr Duration report_interval = std::chrono::seconds{1};
constexpr Duration lasting = std::chrono::milliseconds{500};        // PS1, PS2
constexpr Duration idle_report_interval = std::chrono::minutes{1};  // PS2
/// Gateways begin to count below this, and PostgreSQL's clients read 31 bits.
constexpr uint32_t first_program_session = uint32_t{1} << 30;

std::string machine_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? cli::valid_utf8(name.data()) : "";
}

/// A moment by both clocks: people are shown the wall clock's, and ages must not jump with it.
struct Moment {
  int64_t shown = 0;
  Instant steady{};

  static Moment now() { return {unix_microseconds(), net::Loop::now()}; }
  bool is_long_ago() const { return net::Loop::now() - steady >= lasting; }
};

}  // namespace

SessionControl ending_the_process() {
  // A second signal would end the tool at once, without its rollback.
  return {.end = [told = std::make_shared<bool>()](const std::function<void()>&) {
    if (std::exchange(*told, true)) return;
    (void)std::fprintf(stderr, "%s: an administrator has ended this session\n", program_invocation_short_name);
    (void)::kill(::getpid(), SIGTERM);
  }};
}

/// The session owns it.
class ProgramSessions::Member final : public sql::StatementWatcher {
 public:
  Member(ProgramSessions& all, uint32_t number, sql::Session& session, const OpenDatabase& database)
      : all_{all}, number_{number}, session_{session}, database_{database} {
    all_.members_.emplace(number_, this);
  }
  ~Member() override {
    all_.members_.erase(number_);
    if (written_at_) all_.gone_.insert(number_);
  }
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  void begin_statement(std::string_view sql) override {
    is_executing_ = true;
    if (sql.empty()) return;
    statement_ = shown_part(sql);
    statement_at_ = Moment::now();
    if (!session_.in_transaction()) transaction_at_ = statement_at_;
  }
  void end_statement() override { is_executing_ = false; }

  const OpenDatabase& database() const { return database_; }
  void use(SessionControl control) { control_ = std::move(control); }

  void signal(int64_t connected_at, bool ends) {
    if (connected_at != connected_at_.shown) return;
    is_ending_ = is_ending_ || ends;
    if (ends) go_on_ending();
    else if (control().cancel) control().cancel();
    else if (is_executing_) session_.interrupt();
  }

  void go_on_ending() {
    if (!is_ending_) return;
    control().end([this] {
      is_ending_ = false;
      connected_at_ = Moment::now();
      statement_.clear();
      written_.clear();
    });
  }

  /// PS1, PS2.
  bool is_due() const {
    if (!written_at_) return connected_at_.is_long_ago();
    const bool may_write =
        written_.empty() || was_at_work_ || is_at_work() || net::Loop::now() - *written_at_ >= idle_report_interval;
    return may_write && codec::encode(activity()) != written_;
  }

  /// Returns what is to be written now.
  const Bytes& take_record() {
    written_at_ = net::Loop::now();
    was_at_work_ = is_at_work();
    return written_ = codec::encode(activity());
  }
  /// The oracle may not have it.
  void doubt_record() { written_.clear(); }

 private:
  const SessionControl& control() const { return control_ ? *control_ : all_.control_; }
  bool is_at_work() const { return (is_executing_ || session_.in_transaction()) && transaction_at_.is_long_ago(); }

  Activity activity() const {
    static const std::string user = cli::valid_utf8(system_user());
    const bool at_work = is_at_work();
    const char* const busy = is_executing_ ? "active" : "idle in transaction";
    return {.process = number_,
            .user = user,
            .database = database_.shown_name(),
            .application = cli::valid_utf8(program_invocation_short_name),
            .state = at_work ? busy : "idle",
            .statement = cli::valid_utf8(shown_part(sql::before_password(shape_of(statement_, Protocol::program).text))),  // PS3
            .connected_at = connected_at_.shown,
            .transaction_at = at_work ? transaction_at_.shown : 0,
            .statement_at = statement_at_.shown,
            .awaits = at_work && session_.waits_for_lock() ? Awaits::row : Awaits::nothing,
            .protocol = Protocol::program,
            .machine = machine_name(),
            .pid = static_cast<uint32_t>(::getpid())};
  }

  ProgramSessions& all_;
  const uint32_t number_;
  sql::Session& session_;
  const OpenDatabase& database_;
  std::optional<SessionControl> control_;
  Moment connected_at_ = Moment::now();
  Moment transaction_at_;
  Moment statement_at_;
  std::string statement_;
  bool is_executing_ = false;
  bool is_ending_ = false;
  // Of its record.
  std::optional<Instant> written_at_;
  Bytes written_;  // empty: unknown
  bool was_at_work_ = false;
};

ProgramSessions::ProgramSessions(client::OracleClient& oracle, SessionControl control)
    : oracle_{oracle},
      control_{std::move(control)},
      prefix_{fmt::format("{}{:016x}/", programs_prefix, net::entropy())},
      timer_{oracle.loop()} {}

ProgramSessions::~ProgramSessions() {
  for (const client::OracleClient::WatchId id : watches_) oracle_.unwatch(id);
}

void ProgramSessions::add(sql::Session& session, const OpenDatabase& database) {
  uint32_t number = 0;
  while (number == 0 || members_.contains(number) || gone_.contains(number))
    number = first_program_session + static_cast<uint32_t>(net::entropy() % first_program_session);
  session.identify(number);
  session.watch_statements(std::make_unique<Member>(*this, number, session, database));
  if (!timer_.pending()) tick_later();
}

void ProgramSessions::control(const sql::Session& session, SessionControl control) {
  members_.at(static_cast<uint32_t>(session.identity()))->use(std::move(control));
}

Bytes ProgramSessions::key_of(uint32_t number) const { return prefix_ + std::to_string(number); }

void ProgramSessions::tick_later() {
  timer_.after(report_interval, [this] { tick(); });
}

void ProgramSessions::tick() {
  if (members_.empty() && gone_.empty() && requests_ == 0) return;
  tick_later();
  for (const auto& [number, member] : members_) member->go_on_ending();
  if (requests_ > 0) return;
  remove_records();
  for (const auto& [number, member] : members_)
    if (member->database().is_open() && member->is_due()) find_lease(number);
}

/// The lease is read each time, because the program takes another one when it has been cut off.
void ProgramSessions::find_lease(uint32_t number) {
  ++requests_;
  oracle_.range(members_.at(number)->database().leased_key(), {},
                [this, alive = std::weak_ptr{alive_}, number](const Result<env::MetaRange>& found) {
                  if (alive.expired()) return;
                  --requests_;
                  if (found && !found->entries.empty() && members_.contains(number)) write(number, found->entries.front().lease);
                });
}

void ProgramSessions::write(uint32_t number, LeaseId lease) {
  ++requests_;
  oracle_.txn({}, {{.key = key_of(number), .value = members_.at(number)->take_record(), .end = {}, .lease = lease}},
              [this, alive = std::weak_ptr{alive_}, number](const Result<env::MetaTxnResult>& put) {
                if (alive.expired()) return;
                --requests_;
                if (!put && members_.contains(number)) members_.at(number)->doubt_record();
                if (put && watches_.empty()) watch(put->revision);
              });
}

void ProgramSessions::remove_records() {
  if (gone_.empty()) return;
  std::vector<env::MetaOp> removals;
  removals.reserve(gone_.size());
  for (const uint32_t number : gone_) removals.push_back({.key = key_of(number), .value = {}, .end = {}, .lease = {}});
  ++requests_;
  oracle_.txn({}, std::move(removals),
              [this, alive = std::weak_ptr{alive_}, numbers = std::exchange(gone_, {})](const Result<env::MetaTxnResult>& done) {
                if (alive.expired()) return;
                --requests_;
                if (!done) gone_.insert(numbers.begin(), numbers.end());
              });
}

/// Nobody can signal a session before its first record, so a watch from there misses no signal. A record goes with a lease that runs out.
void ProgramSessions::watch(Revision from) {
  for (const client::OracleClient::WatchId id : std::exchange(watches_, {})) oracle_.unwatch(id);
  const auto lost = [this](const Error&) {
    for (const auto& [number, member] : members_) member->doubt_record();
    watch({});
  };
  const auto asked = [this](const proto::WatchReply& reply) {
    for (const env::MetaEvent& event : reply.events)
      if (!event.deleted) heard(event.entry.value);
  };
  const auto changed = [this](const proto::WatchReply& reply) {
    for (const env::MetaEvent& event : reply.events) {
      const auto member = members_.find(sql::session_named(event.entry.key));
      if (event.deleted && member != members_.end()) member->second->doubt_record();
    }
  };
  watches_ = {oracle_.watch(Bytes{ActivityQuestion::key}, {}, from, {.changed = asked, .lost = lost}),
              oracle_.watch(prefix_, prefix_end(prefix_), from, {.changed = changed, .lost = lost})};
}

void ProgramSessions::heard(BytesView question) {
  using Kind = ActivityQuestion::Kind;
  const auto asked = codec::decode<ActivityQuestion>(question);
  if (asked && (asked->kind == Kind::cancel || asked->kind == Kind::end) && members_.contains(asked->process))
    members_.at(asked->process)->signal(asked->connected_at, asked->kind == Kind::end);
}

Result<std::vector<Activity>> read_program_sessions(env::Meta& meta) {
  const auto records = meta.range(programs_prefix, prefix_end(programs_prefix));
  if (!records) return std::unexpected(records.error());
  std::vector<Activity> all;
  const int64_t now = unix_microseconds();
  for (const env::MetaEntry& record : records->entries) {
    auto one = codec::decode<Activity>(record.value);
    if (!one) continue;
    one->seen_at = std::max(now, one->statement_at);
    all.push_back(*std::move(one));
  }
  return all;
}

}  // namespace ddb::gateway
