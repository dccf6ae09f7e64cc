#include "expiry_job.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "cli/daemon.hpp"

namespace ddb::split {

namespace {

constexpr int expiry_rest_factor = 10;  // a table without an index on its times is scanned by each run

}  // namespace

void ExpiryJob::look(env::Meta& meta, bool is_in_charge) {
  if (gateway_ && gateway_->fibers().count() == 0) gateway_.reset();
  const auto settings = is_in_charge ? gateway::read_expiry_settings(meta) : gateway::ExpirySettings{.interval = {}};
  if (!settings) return;  // the keeper tells of the oracle
  const bool is_off = settings->interval == Duration{};
  if (gateway_ && is_off) is_stopping_ = true;
  if (gateway_ || is_off) return;
  if (ended_at_ && net::Loop::now() < *ended_at_ + std::max<Duration>(settings->interval, expiry_rest_factor * work_)) return;
  auto rules = gateway::find_expiry_rules(meta);
  ended_at_ = net::Loop::now();
  work_ = {};
  if (!rules) log_.warning(cli::as_event("trouble", "no rows expire: " + to_string(rules.error())));
  if (!rules || rules->empty()) return;
  is_stopping_ = false;
  gateway_ = std::make_unique<gateway::Gateway>(loop_, cluster_);
  gateway_->fibers().spawn([this, rules = *std::move(rules), rate = settings->rows_per_second] {
    run(rules, rate);
    gateway_->close();
    gateway_->fibers().stop();
    ended_at_ = net::Loop::now();
  });
}

void ExpiryJob::run(const std::vector<gateway::ExpiringColumn>& rules, uint64_t rows_per_second) {
  if (const auto opened = gateway_->open(); !opened)
    return log_.warning(cli::as_event("trouble", "no rows expire: " + to_string(opened.error())));
  gateway::Expirer expirer{*gateway_, {.rows_per_second = rows_per_second, .is_stopping = [this] { return is_stopping_; }}};
  for (const gateway::ExpiringColumn& column : rules) {
    if (is_stopping_) return;
    const gateway::ExpiryOutcome outcome = expirer.run(column);
    work_ += outcome.search_time;
    tell(column, outcome);
  }
}

void ExpiryJob::tell(const gateway::ExpiringColumn& column, const gateway::ExpiryOutcome& outcome) {
  const sql::ExpiryCounts& counts = outcome.counts;
  const std::string table = column.database.empty() ? column.table : column.database + ":" + column.table;
  if (counts.deleted > 0) log_.info(cli::as_event("expired", fmt::format("{} rows of {}", counts.deleted, table)));
  if (counts.first_failure)
    log_.warning(cli::as_event(
        "trouble", fmt::format("{} expired rows of {} stay: {}", counts.failed, table, to_string(*counts.first_failure))));
  if (!outcome.done && !is_stopping_)
    log_.warning(cli::as_event("trouble", fmt::format("rows of {} do not expire: {}", table, to_string(outcome.done.error()))));
}

void ExpiryJob::stop() {
  is_stopping_ = true;
  if (gateway_) loop_.run_until([this] { return gateway_->fibers().count() == 0; });
  gateway_.reset();
}

}  // namespace ddb::split
