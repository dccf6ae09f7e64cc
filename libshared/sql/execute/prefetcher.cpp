#include "sql/execute/prefetcher.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "sql/execute/execution_context.hpp"
#include "sql/execute/key_forecast.hpp"

namespace ddb::sql {

namespace {

constexpr size_t window_keys_max = 256;
constexpr size_t window_barren_max = 32;  // statements in a row that add no key
constexpr size_t forecasts_max = 300;
constexpr size_t forecast_text_bytes_max = 8 << 10;

// Credit bounds the work that wrong guesses and contention waste. A guessed key costs 1, and nothing is guessed or fetched again in debt.
constexpr int64_t guess_credit_max = 512;
constexpr int64_t credit_of_use = 2;      // for each key of a statement that runs
constexpr int64_t cost_of_refetch = 200;  // after the transaction has discarded the rows

using ForecastKeys = std::vector<ForecastKey>;

int64_t guess_weight(const ForecastKeys& keys) { return std::max<int64_t>(1, std::ssize(keys)); }

}  // namespace

struct Prefetcher::State {
  struct Window {
    std::vector<ForecastKeys> statements{};
    size_t next = 0;  // the first that has not been announced
    std::set<Bytes> keys{};
    size_t barren = 0;
    bool is_fetched = false;
    bool is_due = false;  // the one before `next` has not begun yet
  };

  std::weak_ptr<const Schema> schema;
  std::map<std::string, std::optional<KeyForecast>, std::less<>> forecasts;  // for that schema, by text
  const void* caller = nullptr;
  int64_t credit = 0;
  Window window;
};

Prefetcher::Prefetcher(const ExecutionContext& context) : context_{context} {}
Prefetcher::~Prefetcher() = default;

Prefetcher::State& Prefetcher::state() {
  if (state_ == nullptr) state_ = std::make_unique<State>();
  return *state_;
}

/// Valid until the next call; nullptr: the statement is not brief. A new schema closes the window, whose timestamp may be too old for it.
const KeyForecast* Prefetcher::forecast_of(std::string_view sql) {
  auto& forecasts = state().forecasts;
  const auto schema = context_.txn_.present_schema();
  if (schema != state_->schema.lock()) {
    close();
    forecasts.clear();
    state_->schema = schema;
  }
  if (schema == nullptr || sql.empty() || sql.size() > forecast_text_bytes_max) return nullptr;
  auto found = forecasts.find(sql);
  if (found == forecasts.end()) {
    if (forecasts.size() >= forecasts_max) forecasts.clear();
    found = forecasts.emplace(sql, KeyForecast::of(sql, *schema, context_.work_.optimizer().functions())).first;
  }
  return found->second ? &*found->second : nullptr;
}

bool Prefetcher::announce(const void* caller, const Upcoming& statement) {
  const CurrentTransaction& txn = context_.txn_;
  if (is_open_ && caller != state_->caller) return false;
  const bool applies = context_.work_.uses(Mechanism::prefetch) && txn.draft() == nullptr && !(txn && txn->only_reads());
  const KeyForecast* const forecast = applies ? forecast_of(statement.sql) : nullptr;
  if (forecast == nullptr) return close(), false;
  ForecastKeys keys = forecast->keys(statement);
  int64_t& credit = state_->credit;
  if (std::exchange(state_->caller, caller) != caller) credit = guess_credit_max;
  credit = std::min(credit + credit_of_use * guess_weight(keys), guess_credit_max);

  State::Window& window = state_->window;
  if (window.next == window.statements.size()) close();
  const auto rest = std::span{window.statements}.subspan(window.next);
  const auto found = std::ranges::find(rest, keys);
  window.is_due = found != rest.end();
  if (window.is_due) window.next += static_cast<size_t>(found - rest.begin()) + 1;
  const auto is_written = [&](const ForecastKey& key) { return txn && txn->reader().knows(key.guess.key); };
  if (window.is_due || credit <= 0 || std::ranges::all_of(keys, is_written)) return false;
  window = {.next = 1, .is_due = true};
  for (const ForecastKey& key : keys) window.keys.insert(key.guess.key);
  window.statements.push_back(std::move(keys));
  return true;
}

/// The window opens with the first key that the announced statement would not have read by itself.
bool Prefetcher::expect(const Upcoming& statement) {
  const KeyForecast* const forecast = forecast_of(statement.sql);
  State::Window& window = state_->window;
  if (forecast == nullptr || !window.is_due || window.keys.size() >= window_keys_max || window.barren >= window_barren_max)
    return false;
  ForecastKeys keys = forecast->keys(statement);
  state_->credit -= guess_weight(keys);
  ++window.barren;
  for (const ForecastKey& key : keys)
    if (window.keys.insert(key.guess.key).second) window.barren = 0, is_open_ = true;
  if (!keys.empty() && is_open_) window.statements.push_back(std::move(keys));
  else if (!keys.empty()) std::ranges::move(keys, std::back_inserter(window.statements.front()));  // for their locks
  return true;
}

void Prefetcher::announce_among(const void* caller, size_t place, size_t size,
                                const std::function<Upcoming(size_t)>& statement_at) {
  if (!announce(caller, statement_at(place))) return;
  for (size_t later = place + 1; later < size; ++later)
    if (!expect(statement_at(later))) break;
}

std::optional<codec::Value> Prefetcher::evaluate(const Upcoming& expression) {
  const KeyForecast* const forecast = forecast_of(expression.sql);
  return forecast != nullptr ? forecast->result(expression) : std::nullopt;
}

void Prefetcher::end(const void* caller) {
  if (state_ == nullptr || state_->caller != caller) return;
  close();
  state_->caller = nullptr;
}

void Prefetcher::close() {
  if (state_ != nullptr) state_->window = {};
  if (std::exchange(is_open_, false) && context_.txn_) context_.txn_->discard_prefetched();
}

/// PF4.
bool Prefetcher::begin_statement(std::string_view sql, const Plan& plan) {
  const CurrentTransaction& txn = context_.txn_;
  const KeyForecast* const forecast = plan.calls || plan.reads_temporary || txn.is_traced() ? nullptr : forecast_of(sql);
  if (forecast == nullptr) close();
  if (!is_open_ || !forecast->uses_tables()) return false;
  const bool has_rows = txn->has_prefetched();
  has_rows ? txn->choose_snapshot(env::Snapshot::shared) : txn->discard_prefetched();
  State::Window& window = state_->window;
  if (!std::exchange(window.is_due, false) || window.next == window.statements.size()) return has_rows;
  if (std::exchange(window.is_fetched, true)) {
    if (has_rows || state_->credit <= 0) return has_rows;
    state_->credit -= cost_of_refetch;
  }
  fetch();
  return has_rows;
}

/// Leaves out the keys that their statements will not come to.
void Prefetcher::fetch() {
  const SessionSettings& settings = context_.settings_;
  const auto& in_read_only = settings.options.in_read_only_transaction;
  const bool may_lock = !settings.is_read_only() && !(in_read_only && in_read_only());
  const State::Window& window = state_->window;
  std::vector<env::KeyGuess> guesses;
  for (const ForecastKeys& keys : std::span{window.statements}.subspan(window.next - 1)) {
    for (const ForecastKey& key : keys) {
      if (!context_.privileges_.may(key.right, key.table) || context_.txn_->reader().knows(key.guess.key)) continue;
      if (key.right != Right::select && (!may_lock || context_.catalog_.open_writers().gate_of(key.table) != nullptr)) return;
      const bool is_parent = key.guess.lock.absent == env::LockMode::none;
      if (!key.is_check || (context_.stack_.frame().check_unique && (!is_parent || settings.foreign_keys)))
        guesses.push_back(key.guess);
    }
  }
  if (guesses.size() > 1) context_.txn_->prefetch(guesses);
}

}  // namespace ddb::sql
