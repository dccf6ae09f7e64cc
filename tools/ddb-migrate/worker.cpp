#include "worker.hpp"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <utility>

#include "client/admin_client.hpp"
#include "codec/archive.hpp"
#include "keeper/splitter.hpp"
#include "net/loop.hpp"
#include "shell/program.hpp"

namespace ddb::migration {

namespace {

constexpr uint64_t lease_ms = 6000;
constexpr Duration tell_pause = std::chrono::seconds{1};

}  // namespace

Result<int64_t> time_of_day(const std::string& text, int64_t now) {
  const std::time_t at = now;
  std::tm local{};
  localtime_r(&at, &local);
  const auto has_form = [&](const char* form) {
    local.tm_min = local.tm_sec = 0;
    const char* const end = strptime(text.c_str(), form, &local);
    return end != nullptr && *end == '\0';
  };
  if (!has_form("%H:%M") && !has_form("%H:%M:%S") && !has_form("%I:%M %p") && !has_form("%I %p"))
    return fail(Code::usage, text + " is no time of day", "say it as 05:00");
  local.tm_isdst = -1;
  if (std::mktime(&local) <= now) ++local.tm_mday;
  return std::mktime(&local);
}

Worker::Worker(net::Loop& loop, Database& database, client::ClusterClient& cluster, std::string who, const Bounds& bounds)
    : loop_{loop},
      database_{database},
      gateway_{database.gateway()},
      cluster_{cluster},
      bounds_{bounds},
      pace_{bounds.rate},
      who_{std::move(who)} {
  database_.catalog().watch_work([this](const sql::WorkProgress& progress) { return went_on(progress); });
}

Worker::~Worker() {
  end();
  database_.catalog().watch_work({});
  if (lease_.value != 0) (void)database_.meta().revoke(lease_);
}

const std::vector<proto::MigrationWork>& Worker::steps() {
  end();
  return over_;
}

void Worker::begin(const sql::WorkProgress& progress) {
  end();
  now_ = proto::MigrationWork{.step = progress.step, .done = 0, .total = progress.total, .seconds = 0, .who = who_};
  meter_.emplace(progress.migration + ": " + progress.step, false);
  split(progress);
  began_ = resumed_ = net::Loop::now();
}

/// Copies begin in one range, and it would get all of them: it is cut where the rows' ranges are. Without that it only takes longer.
void Worker::split(const sql::WorkProgress& progress) {
  if (progress.copies.empty()) return;
  const auto ranges = gateway_.kv().places({progress.rows, prefix_end(progress.rows)});
  if (!ranges || ranges->size() < 2) return;
  client::AdminClient admin_client{cluster_, gateway_.fibers()};
  keeper::Splitter splitter{admin_client};
  auto id = splitter.take_ids(ranges->size());
  for (const env::RangePlace& range : *ranges) {
    if (!id || !range.span.start.starts_with(progress.rows)) continue;
    if (!splitter.at(progress.copies + range.span.start.substr(progress.rows.size()), *id)) return;
    id = id->next();
  }
}

void Worker::end() {
  meter_.reset();
  if (now_) over_.push_back(*std::exchange(now_, std::nullopt));
}

/// Between two small transactions: nobody waits for what is done here.
Result<void> Worker::went_on(const sql::WorkProgress& progress) {
  if (!now_ || now_->step != progress.step || progress.done < now_->done) begin(progress);
  const Instant now = net::Loop::now();
  const uint64_t rows = progress.done - now_->done;
  now_->done = progress.done;
  now_->seconds = static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(now - began_).count());
  meter_->update({.rows = progress.done, .bytes = 0}, {.rows = progress.total, .bytes = 0});
  const Duration took = now - resumed_;
  if (now - told_ >= tell_pause) {
    told_ = now;
    if (auto may = may_work(); !may) return may;
    feel(progress.rows);
    tell(progress.migration);
  }
  if (const Duration rest = pace_.rest(rows, took); rest > Duration{}) gateway_.sleep(rest);
  resumed_ = net::Loop::now();
  return {};
}

Result<void> Worker::may_work() {
  const std::string left = now_ ? now_->step + " goes on with the next run" : "nothing is begun";
  if (bounds_.until && std::time(nullptr) >= *bounds_.until)
    return fail(Code::try_again, "time is up, " + left, "ddb-migrate run");
  if (bounds_.condition.empty()) return {};
  const auto asked = shell::Program::start(bounds_.condition, shell::Program::Input::inherited, loop_, gateway_.fibers());
  if (!asked) return std::unexpected(asked.error());
  return (*asked)->finish() ? Result<void>{}
                            : fail(Code::try_again, bounds_.condition + " does not succeed, " + left, "ddb-migrate run");
}

/// As a client would, who reads a row.
void Worker::feel(const Bytes& key) {
  const Instant asked = net::Loop::now();
  const auto txn = gateway_.kv().begin({});
  if (txn && (*txn)->get_now(key)) pace_.felt(net::Loop::now() - asked);
}

/// For `status`, from anywhere. It is no matter if that fails.
void Worker::tell(const std::string& migration) {
  if (lease_.value == 0 || !database_.meta().keep_alive(lease_)) {
    const auto lease = database_.meta().grant(lease_ms);
    if (!lease) return;
    lease_ = *lease;
  }
  (void)database_.meta().txn(
      {}, {{.key = proto::migration_work_prefix + migration, .value = codec::encode(*now_), .end = {}, .lease = lease_}});
}

}  // namespace ddb::migration
