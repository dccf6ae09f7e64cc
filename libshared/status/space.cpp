#include "status/space.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "base/brief.hpp"
#include "cli/text.hpp"
#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "keeper/shrink.hpp"
#include "proto/collect.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/journal.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::status {

namespace {

constexpr Duration default_collect_age = std::chrono::minutes{10};  // as replica::StoreOptions has it

Duration time_between(Timestamp from, Timestamp to) {
  return std::chrono::milliseconds{to.millis() - std::min(from.millis(), to.millis())};
}

void sort_by_size(std::vector<TableSpace>& lines) { std::ranges::stable_sort(lines, std::greater{}, &TableSpace::bytes); }

class SpaceGatherer {
 public:
  explicit SpaceGatherer(keeper::Cluster& cluster) : cluster_{cluster} {}

  Result<SpaceReport> run() && {
    const auto now = cluster_.time();
    if (!now) return std::unexpected(now.error());
    report_.now = *now;
    auto measured = keeper::measure_space(cluster_, {env::KeySpan{}});
    if (!measured) return std::unexpected(measured.error());
    const auto databases = sql::Databases{cluster_.meta()}.list();
    if (!databases) return std::unexpected(databases.error());
    for (const sql::NamedDatabase& one : *databases)
      if (one.record.kind == sql::DatabaseKind::own) database_names_[one.record.number] = one.name;

    const env::MetaRange collection = read_under(cluster_.meta(), proto::collect_prefix);
    dropped_.add(collection);
    add_holds(collection);
    for (const auto& [key, part] : measured->parts) add_part(key.first, key.second, part);
    name_dropped_tables();
    count_unmeasured(measured->unmeasured);
    if (!so_far_) return std::unexpected(so_far_.error());
    sum_up();
    report_.nodes = std::move(measured->nodes);
    return std::move(report_);
  }

 private:
  struct Line {
    TableSpace space;
    std::set<RangeId> ranges;
  };

  /// Nothing from the first error on, which is kept.
  env::MetaRange read(env::Meta& meta, BytesView key, BytesView end = {}) {
    auto entries = so_far_ ? meta.range(key, end) : env::MetaRange{};
    if (!entries) so_far_ = std::unexpected(entries.error());
    return std::move(entries).value_or(env::MetaRange{});
  }
  env::MetaRange read_under(env::Meta& meta, BytesView prefix) { return read(meta, prefix, prefix_end(prefix)); }

  /// Parts come in the order of their databases. One that was dropped has no tables.
  void enter_database(uint64_t number) {
    if (std::exchange(database_, number) == number) return;
    schema_ = {};
    if (!so_far_ || !database_names_.contains(number)) return;
    sql::DatabaseMeta own{cluster_.meta(), number};
    auto stored = sql::SchemaStore{number == 0 ? cluster_.meta() : own}.load();
    if (!stored && stored.error().code != Code::not_found) so_far_ = std::unexpected(stored.error());
    if (!stored) return;
    schema_ = std::move(stored->schema);
    if (number != 0) dropped_.add(read_under(own, env::dropped_prefix));
  }

  const sql::Table* find_table(uint64_t id) const {
    if (const auto found = schema_.tables.find(id); found != schema_.tables.end()) return &found->second;
    for (const sql::OpenMigration& open : schema_.open) {
      const auto found = std::ranges::find(open.next.tables, id, &sql::Table::id);
      if (found != open.next.tables.end()) return &*found;
    }
    return nullptr;
  }

  void add_part(uint64_t id, uint64_t index, const keeper::MeasuredPart& part) {
    const uint64_t number = id >> codec::database_id_bits;
    enter_database(number);
    const sql::Table* const table = find_table(id);
    const auto database = database_names_.find(number);
    const bool is_gone = dropped_.has(id, index) || database == database_names_.end();
    Line& line = lines_[id];
    line.ranges.insert(part.ranges.begin(), part.ranges.end());
    TableSpace& space = line.space;
    space.database = database != database_names_.end() ? database->second : fmt::format("(database {})", number);
    const uint64_t local_id = id - (number << codec::database_id_bits);
    space.name = table != nullptr                  ? table->name
                 : local_id == codec::system_table ? "(system)"
                                                   : fmt::format("(table {})", local_id);
    space.is_dropped = table == nullptr && is_gone;
    space.old_bytes += is_gone ? part.space.bytes() : part.space.old_bytes;
    if (is_gone) return;
    const bool has_rows = table == nullptr || index == table->rows;
    (has_rows ? space.live_bytes : space.index_bytes) += part.space.live_bytes;
    space.rows += has_rows ? part.space.rows : 0;
  }

  /// The journal has their definitions for about as long as their rows are kept.
  void name_dropped_tables() {
    if (std::ranges::none_of(lines_, [](const auto& line) { return line.second.space.is_dropped; })) return;
    for (const auto& record : sql::read_journal(cluster_.meta(), {}).value_or(std::vector<sql::JournalRecord>{})) {
      for (const env::KeyValue& ended : record.entry.ended) {
        if (!proto::key_in_database(ended.key).starts_with("schema/table/")) continue;
        const auto table = codec::decode<sql::Table>(ended.value);
        const auto line = table ? lines_.find(table->id) : lines_.end();
        if (line != lines_.end() && line->second.space.is_dropped) line->second.space.name = table->name;
      }
    }
  }

  void sum_up() {
    std::map<std::string, Line> databases;
    for (auto& [id, line] : lines_) {
      line.space.ranges = line.ranges.size();
      const TableSpace& table = report_.tables.emplace_back(std::move(line.space));
      auto& [sum, ranges] = databases[table.database];
      ranges.merge(line.ranges);
      sum = {.database = table.database,
             .name = {},
             .is_dropped = !database_names_.contains(id >> codec::database_id_bits),
             .rows = sum.rows + table.rows,
             .live_bytes = sum.live_bytes + table.live_bytes,
             .old_bytes = sum.old_bytes + table.old_bytes,
             .index_bytes = sum.index_bytes + table.index_bytes,
             .ranges = ranges.size()};
    }
    for (auto& [name, line] : databases) report_.databases.push_back(std::move(line.space));
    sort_by_size(report_.tables);
    sort_by_size(report_.databases);
  }

  void add_holds(const env::MetaRange& collection) {
    report_.collect_age = proto::read_collect_age(read(cluster_.meta(), proto::config_collect_age)).value_or(default_collect_age);
    const auto named = proto::read_collect_state(collection).value_or(proto::CollectState{}).holds;
    const Bytes readers = Bytes{proto::collect_prefix} + "reader/";
    for (const env::MetaEntry& entry : collection.entries) {
      Timestamp since;
      std::from_chars(entry.value.data(), entry.value.data() + entry.value.size(), since.value);
      if (!entry.key.starts_with(readers) || time_between(since, report_.now) <= report_.collect_age) continue;
      const auto hold = std::ranges::find(named, entry.key.substr(readers.size()), &proto::Hold::name);
      if (hold == named.end())
        report_.holds.push_back({"a transaction", since, {}, "ddb-route sessions lists those of gateways"});
      else
        report_.holds.push_back({hold->name, since, hold->until, "run that backup or feed again, with --hold 0 to end its hold"});
    }
    std::ranges::sort(report_.holds, {}, &VersionHold::since);
  }

  void count_unmeasured(const std::vector<env::KeySpan>& spans) {
    if (spans.empty()) return;
    for (const env::MetaEntry& entry : read_under(cluster_.meta(), proto::range_prefix).entries) {
      const auto range = codec::decode<proto::RangeInfo>(entry.value);
      const auto is_in_range = [&](const env::KeySpan& span) { return env::overlap(span, range->descriptor.span); };
      if (range && std::ranges::any_of(spans, is_in_range)) ++report_.unmeasured_ranges;
    }
  }

  keeper::Cluster& cluster_;
  SpaceReport report_;
  Result<void> so_far_;
  std::map<uint64_t, std::string> database_names_{{0, ""}};
  std::optional<uint64_t> database_;  // that schema_ is of
  sql::Schema schema_;
  keeper::DroppedSpans dropped_;
  std::map<uint64_t, Line> lines_;  // by table
};

}  // namespace

Result<SpaceReport> gather_space(keeper::Cluster& cluster) { return SpaceGatherer{cluster}.run(); }

std::vector<std::string> space_notes(const SpaceReport& report) {
  std::vector<std::string> notes;
  if (report.unmeasured_ranges > 0)
    notes.push_back(fmt::format("the figures of tables are too low: {} of the ranges are on no node that answered",
                                report.unmeasured_ranges));
  uint64_t gain = 0;
  for (const keeper::MeasuredNode& node : report.nodes) {
    if (!node.files) notes.push_back(fmt::format("node {}: {}", node.info.node.value, to_string(node.files.error())));
    else if (keeper::is_worth_shrinking(*node.files)) gain += keeper::shrink_gain(*node.files);
  }
  for (const VersionHold& hold : report.holds) {
    notes.push_back(fmt::format("old versions are kept since {} ({} ago) by {}: {}", cli::utc(hold.since.millis()),
                                brief_time(time_between(hold.since, report.now)), hold.who, hold.remedy));
  }
  const auto is_mostly_old = [](const TableSpace& database) { return database.old_bytes > database.bytes() / 4; };
  if (report.holds.empty() && std::ranges::any_of(report.databases, is_mostly_old))
    notes.push_back(
        fmt::format("old versions and dropped tables are kept for {} (config/collect_age)", brief_time(report.collect_age)));
  if (gain > 0) notes.push_back(fmt::format("about {} can go back to the file systems: ddb-node shrink", brief_size(gain)));
  return notes;
}

}  // namespace ddb::status
