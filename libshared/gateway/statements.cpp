#include "gateway/statements.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <tuple>
#include <utility>

#include "cli/text.hpp"
#include "net/log_pairs.hpp"
#include "net/test_crash.hpp"
#include "proto/overload.hpp"

namespace ddb::gateway {

namespace {

constexpr size_t known_texts = 4096;
constexpr Duration slow_line_interval = std::chrono::seconds{1};
constexpr Duration lock_sample_interval = std::chrono::milliseconds{20};

void add_totals(StatementTotals& sum, const StatementTotals& more) {
  if (more.calls > 0) sum.least = sum.calls == 0 ? more.least : std::min(sum.least, more.least);
  sum.most = std::max(sum.most, more.most);
  sum.calls += more.calls;
  sum.errors += more.errors;
  sum.rows += more.rows;
  sum.total += more.total;
  sum.squares += more.squares;
}

void add_call(StatementTotals& sum, uint64_t rows, int64_t time) {
  sum.least = sum.calls++ == 0 ? time : std::min(sum.least, time);
  sum.most = std::max(sum.most, time);
  sum.rows += rows;
  sum.total += time;
  sum.squares += static_cast<double>(time) * static_cast<double>(time);
}

void sort_by_time(std::vector<StatementTotals>& all) {
  std::ranges::sort(all, std::greater{}, [](const StatementTotals& one) { return std::tie(one.total, one.shape, one.user); });
}

std::string in_milliseconds(Duration time) { return fmt::format("{:.1f}", static_cast<double>(time.count()) / 1000); }

}  // namespace

Account::Account(uint32_t the_session, Protocol the_protocol, uint64_t the_role, std::string the_user, std::string the_database,
                 std::function<bool()> waits)
    : session{the_session},
      protocol{the_protocol},
      role{the_role},
      user{std::move(the_user)},
      database{std::move(the_database)},
      waits_for_lock{std::move(waits)},
      key{std::hash<std::string>{}(fmt::format("{} {} {}{}", role, user.size(), user, database))} {}

Statements::Statements(net::Loop& loop, std::optional<SlowLog> slow)
    : slow_{std::move(slow)}, known_(known_texts), sampler_{loop}, loads_{loop} {}

Statements::Run::Run(Statements& statements, const Account& account) : statements_{statements}, account_{account} {
  if (!statements_.slow_) return;
  statements_.slow_->fibers.charge(&pauses_);
  statements_.running_.insert(this);
  if (!statements_.sampler_.pending()) statements_.sample_locks();
}

Statements::Run::~Run() {
  if (!statements_.slow_) return;
  statements_.slow_->fibers.charge(nullptr);
  statements_.running_.erase(this);
}

/// A wait for a row is a request like any other: only a look at the session tells them apart.
void Statements::sample_locks() {
  sampler_.after(lock_sample_interval, [this, since = net::Loop::now()] {
    const Instant now = net::Loop::now();
    for (Run* const run : running_)
      if (run->account_.waits_for_lock()) run->locked_ += now - std::max(since, run->since_);
    if (!running_.empty()) sample_locks();
  });
}

std::pair<uint64_t, Verb> Statements::identify(std::string_view text, Protocol protocol) {
  const uint64_t hash = std::hash<std::string_view>{}(text) + static_cast<uint64_t>(protocol);
  Known& known = known_[hash % known_texts];
  if (known.text != hash) {
    const StatementShape shape = shape_of(text, protocol);
    known = {hash, shape.id, shape.verb};
  }
  return {known.shape, known.verb};
}

void Statements::count(const Account& account, const Ending& ending, Duration time, const Run* run) {
  const auto [shape, verb] = identify(ending.text, account.protocol);
  if (!net::test_crash().empty() && net::test_crash() == name_of(verb)) (void)std::raise(SIGSEGV);
  times_[static_cast<size_t>(verb)].add(time);
  const auto found = entries_.find(shape + account.key);
  // In a text that was not understood, a secret may stand where no value is expected.
  if (found == entries_.end() && ending.sqlstate.starts_with("42")) return;
  Entry& entry = found != entries_.end() ? found->second : add_entry(account, shape_of(ending.text, account.protocol));
  if (ending.sqlstate.empty()) add_call(entry.totals, ending.rows, time.count());
  else ++entry.totals.errors;
  entry.load->add({.statements = 1,
                   .rows = static_cast<double>(ending.rows),
                   .errors = ending.sqlstate.empty() ? 0.0 : 1.0,
                   .seconds = std::chrono::duration<double>{time}.count()});
  if (slow_ && time >= slow_->threshold) log_slow(account, ending, time, run, entry);
}

Statements::Entry& Statements::add_entry(const Account& account, const StatementShape& shape) {
  if (entries_.size() >= totals_max) {
    std::vector<std::pair<int64_t, uint64_t>> by_time;
    for (const auto& [key, entry] : entries_) by_time.emplace_back(entry.totals.total, key);
    std::ranges::nth_element(by_time, by_time.begin() + totals_max / 10);
    for (size_t i = 0; i < totals_max / 10; ++i) entries_.erase(by_time[i].second);
  }
  Entry& entry = entries_[shape.id + account.key];
  // Clients choose these names, and memory is bounded.
  entry.totals = {.shape = shape.id,
                  .role = account.role,
                  .user = std::string{shown_part(account.user)},
                  .database = std::string{shown_part(account.database)},
                  .text = cli::valid_utf8(shape.text)};
  entry.load = loads_.sum_of(entry.totals.database);
  return entry;
}

void Statements::log_slow(const Account& account, const Ending& ending, Duration time, const Run* run, Entry& entry) {
  ++slow_count_;
  const Instant now = net::Loop::now();
  if (now < entry.next_line) return void(++entry.unlogged);
  entry.next_line = now + slow_line_interval;
  std::string line = "event=slow_statement ms=" + in_milliseconds(time);
  if (run != nullptr) {
    const Pauses& paused = run->pauses_;
    line +=
        fmt::format(" compute_ms={} cluster_ms={} rounds={} queue_ms={} sleep_ms={} lock_ms={}",
                    in_milliseconds(time - paused.cluster - paused.turn - paused.sleep), in_milliseconds(paused.cluster),
                    paused.rounds, in_milliseconds(paused.turn), in_milliseconds(paused.sleep), in_milliseconds(run->locked_));
  }
  line += ending.sqlstate.empty() ? fmt::format(" rows={}", ending.rows) : " error=" + net::log_value(ending.sqlstate);
  if (run != nullptr) line += fmt::format(" examined={}", ending.examined);
  if (entry.unlogged > 0) line += fmt::format(" skipped={}", std::exchange(entry.unlogged, 0));
  slow_->write(line + fmt::format(" session={} user={} database={} shape={} statement={}", account.session,
                                  net::log_value(entry.totals.user), net::log_value(entry.totals.database),
                                  static_cast<int64_t>(entry.totals.shape), net::log_value(entry.totals.text)));
}

void Statements::add_if_fault(const Error& error) {
  // The SQLSTATE does not decide this, or any client could raise an alarm with RAISE.
  if (error.code == Code::unavailable || error.code == Code::unknown_outcome) ++faults_.failed;
  if (proto::time_to_come_back(error)) ++faults_.overloaded;
}

void Statements::add_error(std::string_view sqlstate) {
  // RAISE may name any code, which would let a client make series without bounds.
  constexpr std::string_view classes = "08 0A 21 22 23 25 26 28 2B 34 3B 3D 3F 40 42 53 54 55 57 58 HY P0 XX ";
  const std::string name{sqlstate.substr(0, 2)};
  const size_t at = classes.find(name + ' ');
  ++errors_[at != classes.npos && at % 3 == 0 ? name : "other"];
}

std::vector<StatementTotals> Statements::totals() const {
  std::vector<StatementTotals> all;
  for (const auto& [key, entry] : entries_) all.push_back(entry.totals);
  sort_by_time(all);
  return all;
}

net::Histogram Statements::times() const {
  net::Histogram all;
  for (const net::Histogram& one : times_) {
    std::ranges::transform(all.counts, one.counts, all.counts.begin(), std::plus{});
    all.sum += one.sum;
  }
  return all;
}

uint64_t Statements::errors() const {
  uint64_t all = 0;
  for (const auto& [name, count] : errors_) all += count;
  return all;
}

void Statements::add_to(net::Exposition& out) const {
  using enum net::Exposition::Type;
  out.family(histogram, "ddb_statement_duration_seconds", "Time that statements took in the gateway.");
  for (size_t i = 0; i < verb_count; ++i) out.sample({{"kind", name_of(static_cast<Verb>(i))}}, times_[i]);
  out.family(counter, "ddb_statement_errors_total", "Errors that clients were told, by the class of the SQLSTATE.");
  // Alerts go by the rate of these, which misses the first errors of a series that begins above zero.
  auto errors = errors_;
  for (const char* const name : {"08", "40", "53", "58", "XX"}) errors.try_emplace(name, 0);
  for (const auto& [name, count] : errors) out.sample({{"class", name}}, count);
  out.counter("ddb_log_ins_refused_total", "Clients that were turned away because the gateway was full.", faults_.refused_logins);
  out.counter("ddb_slow_statements_total", "Statements that took as long as --slow says, or longer.", slow_count_);
}

std::vector<StatementTotals> merged(std::vector<StatementTotals> all) {
  const auto key = [](const StatementTotals& one) { return std::tie(one.shape, one.role, one.user, one.database); };
  std::ranges::stable_sort(all, {}, key);
  std::vector<StatementTotals> sums;
  for (StatementTotals& one : all) {
    if (!sums.empty() && key(sums.back()) == key(one)) add_totals(sums.back(), one);
    else sums.push_back(std::move(one));
  }
  sort_by_time(sums);
  return sums;
}

}  // namespace ddb::gateway
