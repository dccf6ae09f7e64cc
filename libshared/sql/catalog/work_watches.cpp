#include "sql/catalog/work_watches.hpp"

#include <algorithm>
#include <utility>

#include "sql/catalog/journal.hpp"
#include "sql/change/work_notice.hpp"
#include "sql/row/spans.hpp"

namespace ddb::sql {

namespace {

/// Otherwise the work on the table is a migration's.
bool has_job(const Schema& schema, uint64_t table) {
  return schema.tables.contains(table) && has_unfinished_change(schema.tables.at(table));
}

}  // namespace

Result<WorkWatch> WorkWatches::watched(std::string step, const Table& table, uint64_t passes, std::function<Result<void>()> guard,
                                       const Table* copy) const {
  const auto schema = gateway_.schema();
  const bool is_job = has_job(*schema, table.id);
  WorkWatch watch{.guard = [this, is_job, key = change_job_key(table.id), allows = std::move(guard)] {
    const auto allowed = allows();
    return allowed && is_job ? gateway_.job_claims().claim(key) : allowed;
  }};
  if (!options_.on_work) {
    if (options_.journal != nullptr) watch.went_on = notice_rows(*options_.journal, kv_, options_.now, step, table, passes);
    return watch;
  }
  const auto snapshot = kv_.begin({.isolation = env::Isolation::snapshot});
  if (!snapshot) return std::unexpected(snapshot.error());
  const env::KeySpan rows = span_of_prefix(row_prefix(table));
  const auto total = count_keys(**snapshot, rows);
  if (!total) return std::unexpected(total.error());
  const Bytes copies = copy != nullptr && have_same_keys(*copy, table) ? row_prefix(*copy) : Bytes{};
  const std::string migration = schema->open.empty() ? "" : schema->open.front().name;
  watch.went_on = [this, passes, worked = uint64_t{0},
                   progress = WorkProgress{migration, std::move(step), 0, *total, rows.start, copies}](uint64_t more) mutable {
    worked += more;
    progress.done = std::min(worked / passes, progress.total);
    return options_.on_work(progress);
  };
  if (auto may = watch.went_on(0); !may) return std::unexpected(may.error());
  return watch;
}

Result<WorkWatch> WorkWatches::resumed(std::string step, const Table& table, uint64_t passes, std::function<Result<void>()> guard,
                                       uint64_t target, uint64_t version) const {
  auto watch = watched(std::move(step), table, passes, std::move(guard));
  if (!watch || !has_job(*gateway_.schema(), table.id)) return watch;
  const Bytes key = change_job_key(table.id);
  auto from = gateway_.job_claims().checkpoint(key, target, version);
  if (!from) return std::unexpected(from.error());
  watch->from = *std::move(from);
  // A checkpoint that is lost only costs time.
  watch->save = [this, key](const BackfillCheckpoint& checkpoint) { (void)gateway_.job_claims().save(key, checkpoint); };
  const auto may = watch->from.rows > 0 ? watch->went_on(passes * watch->from.rows) : Result<void>{};
  return may ? watch : std::unexpected(may.error());
}

}  // namespace ddb::sql
