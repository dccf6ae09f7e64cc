#include "sql/catalog/work_notice.hpp"

#include <algorithm>
#include <memory>
#include <optional>

#include "codec/archive.hpp"
#include "proto/meta_keys.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

constexpr Duration work_notice_interval = std::chrono::seconds{2};
constexpr uint64_t work_notice_lease_ms = 30'000;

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
  return [&kv, passes, notice = std::make_shared<WorkNotice>(meta, std::move(now), std::move(work)),
          rows = span_of_prefix(row_prefix(table)), worked = uint64_t{0},
          total = std::optional<uint64_t>{}](uint64_t more) mutable -> Result<void> {
    worked += more;
    if (!notice->is_due()) return {};
    if (!total) {
      const auto snapshot = kv.begin({.isolation = env::Isolation::snapshot});
      total = snapshot ? count_keys(**snapshot, rows).value_or(0) : 0;
    }
    notice->tell(*total == 0 ? worked / passes : std::min(worked / passes, *total), *total);
    return {};
  };
}

}  // namespace ddb::sql
