#include "status/events.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/brief.hpp"
#include "codec/archive.hpp"
#include "keeper/nodes.hpp"
#include "policy/memory.hpp"
#include "policy/retired.hpp"
#include "proto/collect.hpp"
#include "proto/migration.hpp"
#include "proto/stub_event.hpp"
#include "proto/work.hpp"
#include "sql/catalog/databases.hpp"

namespace ddb::status {

namespace {

uint64_t leading_number(BytesView text) {
  uint64_t number = 0;
  (void)std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

Job job_with_progress(std::string kind, const std::string& what, uint64_t done, uint64_t total, std::string_view unit) {
  if (unit.empty()) return {std::move(kind), what};
  if (total == 0) return {std::move(kind), fmt::format("{}: {} {}", what, done, unit), done, std::nullopt};
  return {std::move(kind), fmt::format("{}: {} of {} {}", what, done, total, unit), done, total};
}

class Chronicler {
 public:
  Chronicler(keeper::Cluster& cluster, const keeper::ClusterHealth& health, Duration age)
      : cluster_{cluster}, health_{health}, age_ms_{static_cast<uint64_t>(age / std::chrono::milliseconds{1})} {}

  Chronicle run() && {
    ask_servers();
    const auto now = health_.no_metadata ? std::unexpected(*health_.no_metadata) : cluster_.time();
    if (now) read_metadata(*now);
    else trouble_ = now.error();
    if (trouble_) out_.unasked.push_back("the nodes and the work under way may be missing: " + trouble_->message);
    std::ranges::stable_sort(out_.events, {}, &Event::millis);
    return std::move(out_);
  }

 private:
  void ask_servers() {
    std::vector<proto::NodeInfo> asked;
    std::vector<Witness> witnesses;
    const auto name_of = [](const Witness& who, const std::string& address) {
      return fmt::format("{}{} ({})", who.is_oracle ? "oracle" : "node", who.id == 0 ? "" : fmt::format(" {}", who.id), address);
    };
    const auto add = [&](const Witness& who, const proto::NodeInfo& info, bool is_silent) {
      if (is_silent) return out_.unasked.push_back(name_of(who, info.address) + " is silent");
      witnesses.push_back(who);
      asked.push_back(info);
    };
    for (const keeper::OracleHealth& oracle : health_.oracles) {
      if (oracle.id != 0 || oracle.silence) add({true, oracle.id}, {{}, {}, {}, oracle.address, {}}, oracle.silence.has_value());
    }
    for (const keeper::NodeHealth& node : health_.nodes)
      if (!node.retired || !node.silence) add({false, node.info.node.value}, node.info, node.silence.has_value());
    auto answers = cluster_.ask(asked, proto::EventsRequest{age_ms_}, keeper::answer_patience);
    for (size_t i = 0; i < asked.size(); ++i) {
      const std::string who = name_of(witnesses[i], asked[i].address);
      if (auto* const said = answers[i] ? std::get_if<proto::EventsReply>(&*answers[i]) : nullptr) {
        if (said->lacks_earlier) out_.notes.push_back(who + " has had too many events to keep the earliest: see its log");
        witnesses[i].said = std::move(*said);
      } else if (answers[i] || keeper::is_too_old(answers[i].error())) {
        out_.unasked.push_back(who + " is of an earlier release, which keeps no events: see its log");
      } else {
        out_.unasked.push_back(who + ": " + answers[i].error().message);
      }
    }
    out_.events = merge_events(witnesses);
  }

  void read_metadata(Timestamp now) {
    now_ = now;
    read_drains();
    read_migrations(cluster_.meta(), {});
    read_reported(cluster_.meta());
    const auto databases = sql::Databases{cluster_.meta()}.list();
    if (!databases) trouble_ = databases.error();
    for (const sql::NamedDatabase& database : databases.value_or(std::vector<sql::NamedDatabase>{})) {
      sql::DatabaseMeta own{cluster_.meta(), database.record.number};
      if (database.record.kind != sql::DatabaseKind::own) continue;
      read_migrations(own, " of database " + database.name);
      read_reported(own);
    }
    read_notices();
    read_feeds();
    for (const auto& [range, failure] : policy::read_memory(under(cluster_.meta(), policy::upkeep_prefix)).failed)
      add_event(failure.last.millis(), true, "upkeep_failed", fmt::format("upkeep of range {}: {}", range.value, failure.why));
    for (const env::MetaEntry& entry : under(cluster_.meta(), "backup/last").entries) {
      const auto last = keeper::parse_last_backup(entry.value);
      if (last && last->kind != "none" && last->kind != "broken")
        add_event(static_cast<uint64_t>(last->at) * 1000, false, "backup",
                  fmt::format("the last backup ({}, {})", last->kind, brief_size(last->bytes)));
    }
  }

  /// Nothing from the first error on, which is kept. A database may have been dropped meanwhile.
  env::MetaRange under(env::Meta& meta, BytesView prefix) {
    auto entries = trouble_ ? env::MetaRange{} : meta.range(prefix, prefix_end(prefix));
    if (!entries && entries.error().code != Code::not_found) trouble_ = entries.error();
    return std::move(entries).value_or(env::MetaRange{});
  }

  void add_event(uint64_t millis, bool trouble, std::string name, std::string text) {
    if (millis != 0 && millis + age_ms_ >= now_.millis())
      out_.events.push_back({millis, trouble, {}, std::move(name), std::move(text)});
  }

  void read_reported(env::Meta& database) {
    for (const env::MetaEntry& entry : under(database, proto::stub_event_prefix).entries)
      if (const auto event = codec::decode<proto::StubEvent>(entry.value))
        add_event(event->millis, true, event->name, event->text);
  }

  void read_drains() {
    for (const env::MetaEntry& mark : under(cluster_.meta(), policy::drained_prefix).entries) {
      const NodeId node{leading_number(BytesView{mark.key}.substr(BytesView{policy::drained_prefix}.size()))};
      uint64_t left = 0;
      for (const auto& [id, range] : health_.ranges)
        if (range.is_alive()) left += std::ranges::count(range.descriptor.replicas, node, &proto::ReplicaInfo::node);
      const uint64_t total = std::max(left, leading_number(mark.value));  // ranges may have split since
      if (left > 0)
        out_.jobs.push_back(
            job_with_progress("drain", fmt::format("drain of node {}", node.value), total - left, total, "ranges"));
    }
    std::vector<RangeId> copied;
    for (const auto& [id, range] : health_.ranges)
      if (range.installing) copied.push_back(id);
    if (!copied.empty()) out_.jobs.push_back({"copy", "new replicas are being copied, of ranges " + brief_list(copied)});
  }

  void read_migrations(env::Meta& meta, const std::string& whose) {
    for (const env::MetaEntry& entry : under(meta, proto::migration_prefix).entries) {
      const auto record = codec::decode<proto::MigrationRecord>(entry.value);
      if (!record) continue;
      const std::string name = entry.key.substr(BytesView{proto::migration_prefix}.size());
      const std::string what = fmt::format("migration {}{}", name, whose);
      add_event(record->started_ms, false, "migration_started", fmt::format("{} was started by {}", what, record->who));
      add_event(record->done_ms, false, "migration_done", what + " is done");
      if (record->done_ms != 0) continue;
      Job job{"migration", what + " is open, and copies no rows now: see ddb-migrate status"};
      for (const env::MetaEntry& told : under(meta, proto::migration_work_prefix + name).entries) {
        if (const auto work = codec::decode<proto::MigrationWork>(told.value))
          job = job_with_progress("migration", what + ", " + work->step, work->done, work->total, "rows");
      }
      out_.jobs.push_back(std::move(job));
    }
  }

  void read_notices() {
    for (const env::MetaEntry& entry : under(cluster_.meta(), proto::work_prefix).entries) {
      const auto work = codec::decode<proto::Work>(entry.value);
      if (!work) continue;
      out_.jobs.push_back(job_with_progress(work->kind, work->what, work->done, work->total, work->unit));
      out_.jobs.back().text += (work->unit.empty() ? " for " : " in ") +
                               brief_time(std::chrono::seconds{std::min<uint64_t>(work->seconds, UINT32_MAX)});
    }
  }

  /// J5: a feed with a cursor, and a chain of increments, holds the versions since its position.
  void read_feeds() {
    const env::MetaRange entries = under(cluster_.meta(), proto::collect_prefix);
    const auto state = proto::read_collect_state(entries);
    if (!state) return;
    for (const proto::Hold& hold : state->holds) {
      const auto position =
          std::ranges::find(entries.entries, proto::collect_prefix + ("reader/" + hold.name), &env::MetaEntry::key);
      if (position == entries.entries.end()) continue;
      const Duration behind = policy::time_since(Timestamp{leading_number(position->value)}, now_);
      out_.jobs.push_back({"feed", fmt::format("{} is {} behind; it last reported {} ago", hold.name, brief_time(behind),
                                               brief_time(policy::time_since(hold.renewed, now_)))});
    }
  }

  keeper::Cluster& cluster_;
  const keeper::ClusterHealth& health_;
  const uint64_t age_ms_;
  Timestamp now_;
  std::optional<Error> trouble_;  // of the metadata
  Chronicle out_;
};

}  // namespace

Chronicle read_chronicle(keeper::Cluster& cluster, const keeper::ClusterHealth& health, Duration age) {
  return Chronicler{cluster, health, age}.run();
}

}  // namespace ddb::status
