#include "backup/rehearsal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "backup/row_counts.hpp"
#include "sql/session.hpp"

namespace ddb::backup {

namespace {

/// Adds up the chain's records until the selected moment, and compares them with each count of the nodes on the way.
/// nullopt: an increment of an earlier release does not tell inserts from updates.
Result<std::optional<Tally>> tally_chain(Archive& archive, const Selected& selected) {
  std::optional<Tally> tally{std::in_place};
  RowCounts counted;         // at the end of the segment that is being read
  Timestamp after, reached;  // the time that this segment adds to the chain; it may begin earlier (J12)
  const auto compare = [&] { return tally ? compare_rows(selected.databases, counted, *tally) : Result<void>{}; };
  const auto head = [&](Head& next) {
    auto compared = compare();
    if (next.from && !next.counts) tally.reset();
    counted = next.counts && next.to <= selected.at ? *std::move(next.counts) : RowCounts{};
    after = std::exchange(reached, std::min(next.to, selected.at));
    return compared;
  };
  const auto records = [&](const std::vector<Record>& all) -> Result<void> {
    if (!tally) return {};
    for (const Record& record : all) {
      if (!after) tally->add(record.key, 1);
      else if (after < record.ts && record.ts <= reached) tally->add(record.key, record.value ? int{record.is_new} : -1);
    }
    return {};
  };
  auto done = archive.walk(selected.at, {head, records});
  if (done) done = compare();
  if (!done) return std::unexpected(done.error());
  return tally;
}

/// Restored tables have new ids (J13), so they are matched by name.
Result<void> compare_restored(const DatabaseSchema& saved, const Tally& expected, const std::vector<DatabaseSchema>& restored,
                              const Tally& found) {
  const auto database = std::ranges::find(restored, saved.name, &DatabaseSchema::name);
  for (const auto& [id, table] : saved.schema.tables) {
    const sql::Table* const copy = database == restored.end() ? nullptr : database->schema.find_table(table.name);
    if (copy == nullptr) return fail(Code::internal, "the restore has left out table " + qualified_name(saved, table));
    const int64_t wanted = expected.rows(id, table.rows), rows = found.rows(copy->id, copy->rows);
    if (rows != wanted)
      return fail(Code::bad_data,
                  fmt::format("table {} was restored with {} rows instead of {}", qualified_name(saved, table), rows, wanted),
                  "take a new full backup");
  }
  return {};
}

/// Keeps the answer of PRAGMA integrity_check(1).
class Verdict final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    if (const auto* const answer = std::get_if<std::string_view>(values.data())) text = *answer;
    return {};
  }

  std::string text;
};

Result<void> check_indexes(Connection& scratch, const DatabaseSchema& database) {
  return scratch.with_session(database.number, [&](sql::Session& session) -> Result<void> {
    Verdict verdict;
    if (auto done = session.execute("PRAGMA integrity_check(1)", {}, verdict); !done) return std::unexpected(done.error().error);
    if (verdict.text == "ok") return {};
    return fail(
        Code::bad_data,
        fmt::format("the restored database {} is inconsistent: {}", database.name.empty() ? "ddb" : database.name, verdict.text),
        "run PRAGMA integrity_check in the cluster, and take a new full backup");
  });
}

}  // namespace

Result<Rehearsed> rehearse(Connection& scratch, Archive& archive, Timestamp at) {
  const auto selected = select(archive, {.at = at});
  const auto expected = selected ? tally_chain(archive, *selected) : std::unexpected(selected.error());
  const auto restored = expected ? restore(scratch, archive, {.at = selected->at}) : std::unexpected(expected.error());
  const auto databases = restored ? read_schemas(scratch.meta()) : std::unexpected(restored.error());
  const auto now = databases ? scratch.kv().now() : std::unexpected(databases.error());
  const auto counts = now ? count_rows(scratch, *databases, *now) : std::unexpected(now.error());
  if (!counts) return std::unexpected(counts.error());

  if (*expected) {
    Tally found;
    found.add(*counts);
    for (const DatabaseSchema& saved : selected->databases) {
      if (auto same = compare_restored(saved, **expected, *databases, found); !same) return std::unexpected(same.error());
    }
  } else {
    scratch.note("the numbers of rows are not compared, because increments of releases before 0.4.0 do not have them");
  }
  for (const DatabaseSchema& database : *databases) {
    if (auto checked = check_indexes(scratch, database); !checked) return std::unexpected(checked.error());
  }
  Rehearsed rehearsed{*restored};
  for (const RowCount& count : *counts) rehearsed.rows += static_cast<uint64_t>(count.rows);
  return rehearsed;
}

}  // namespace ddb::backup
