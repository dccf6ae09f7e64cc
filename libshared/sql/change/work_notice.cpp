#include "sql/change/work_notice.hpp"

#include <algorithm>
#include <memory>
#include <optional>

#include "codec/archive.hpp"
#include "env/span.hpp"
#include "proto/meta_keys.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr Duration work_notice_interval = std::chrono::seconds{2};
constexpr uint64_t work_notice_lease_ms = 30'000;

/// Zero: unknown. Of many ranges it counts a few, because counting all would read a large table from the disk once more.
uint64_t estimate_notice_rows(env::Kv& kv, const Table& table) {
  constexpr size_t ranges_max = 4;
  const env::KeySpan rows = span_of_prefix(row_prefix(table));
  const auto snapshot = kv.begin({.isolation = env::Isolation::snapshot});
  if (!snapshot) return 0;
  const auto ranges = kv.places(rows);
  if (table.group || !ranges || ranges->size() <= ranges_max) return count_keys(**snapshot, rows).value_or(0);
  const size_t samples = std::clamp<size_t>(ranges->size() / 8, 1, ranges_max);
  uint64_t count = 0;
  for (size_t i = 1; i <= samples; ++i)
    count += count_keys(**snapshot, env::intersect(rows, (*ranges)[i * ranges->size() / (samples + 1)].span)).value_or(0);
  return count * ranges->size() / samples;
}

}  // namespace

WorkNotice::~WorkNotice() {
  if (lease_) (void)meta_.revoke(lease_);
}

bool WorkNotice::is_due() const { return now_() - told_ >= work_notice_interval; }

void WorkNotice::tell(uint64_t done, uint64_t total) {
  work_.done = done;
  work_.total = total;
  work_.seconds = static_cast<uint64_t>((now_() - began_) / std::chrono::seconds{1});
  const auto kept = lease_ ? meta_.keep_alive(lease_) : fail(Code::not_found, "no lease yet");
  if (!kept && kept.error().code == Code::not_found) lease_ = meta_.grant(work_notice_lease_ms).value_or(LeaseId{});
  if (lease_) (void)meta_.txn({}, {{proto::work_prefix + proto::meta_id(lease_.value), codec::encode(work_), {}, lease_}});
  told_ = now_();
}

std::function<Result<void>(uint64_t rows)> notice_rows(env::Meta& meta, env::Kv& kv, std::function<Instant()> now,
                                                       const std::string& step, const Table& table, uint64_t passes) {
  const std::string word = step.substr(0, step.find(' '));
  proto::Work work{
      .kind = word == "index" || word == "move" || word == "rebuild" ? word : "migration", .what = step, .unit = "rows"};
  if (work.kind == "index") work.what += " of " + table.name;
  return [&kv, passes, notice = std::make_shared<WorkNotice>(meta, std::move(now), std::move(work)), table, worked = uint64_t{0},
          total = std::optional<uint64_t>{}](uint64_t more) mutable -> Result<void> {
    worked += more;
    if (!notice->is_due()) return {};
    if (!total) total = estimate_notice_rows(kv, table);
    notice->tell(*total == 0 ? worked / passes : std::min(worked / passes, *total), *total);
    return {};
  };
}

}  // namespace ddb::sql
