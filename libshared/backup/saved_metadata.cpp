#include "backup/saved_metadata.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "backup/scan.hpp"
#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "env/dropped.hpp"
#include "policy/place_rules.hpp"
#include "proto/meta_list.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/named_txn.hpp"

namespace ddb::backup {

namespace {

enum class SavedAs : uint8_t { nothing, definition, counter };

SavedAs saved_as(BytesView key) {
  const proto::MetaKey* const listed = proto::find_meta_key(key);
  if (listed == nullptr || listed->backup != proto::Backup::saved) return SavedAs::nothing;
  return listed->gives == proto::Gives::numbers ? SavedAs::counter : SavedAs::definition;
}

/// Beside those that every MetaMirror has.
std::vector<env::MetaSpan> saved_meta_spans(std::optional<uint64_t> database) {
  std::vector<env::MetaSpan> spans{env::MetaSpan::of_prefix(key_in_cluster(database.value_or(0), "setting_copy/"))};
  for (const proto::MetaKey& listed : proto::meta_list) {
    const bool is_wanted = listed.backup == proto::Backup::saved && (!database || listed.whose == proto::Whose::database);
    if (!is_wanted || listed.name.starts_with(proto::schema_prefix) || listed.name == "database/") continue;
    const Bytes key = key_in_cluster(database.value_or(0), listed.name);
    spans.push_back(key.ends_with('/') ? env::MetaSpan::of_prefix(key) : env::MetaSpan{key, {}});
  }
  if (database)
    spans.push_back(
        {policy::place_key(codec::database_start(*database)), policy::place_key(codec::database_start(*database + 1))});
  else spans.push_back(env::MetaSpan::of_prefix(env::dropped_prefix));
  return spans;
}

Bytes marker_of_draft(BytesView draft) { return sql::outcome_key(sql::DraftTicket::name_of(draft)); }

/// J17: definitions that were committed with rows (SC4) get the timestamp of these, which their marker has.
Result<void> date_by_markers(Connection& connection, Head& head) {
  if (std::ranges::all_of(head.journal, [](const sql::JournalRecord& record) { return record.entry.draft.empty(); })) return {};
  std::map<Bytes, Timestamp> written;
  const env::KeySpan markers{marker_of_draft("draft/"), marker_of_draft(prefix_end("draft/"))};
  auto scanned = scan_changes(connection, markers, head.from, head.to, [&](const Change& change) -> Result<void> {
    if (change.after) written[Bytes{change.key}] = change.ts;
    return {};
  });
  if (!scanned) return scanned;
  for (sql::JournalRecord& record : head.journal) {
    const auto marker = written.find(marker_of_draft(record.entry.draft));
    // A later marker is that of another transaction, which has got the ids that this one gave back.
    if (marker == written.end() || marker->second > record.entry.at) continue;
    record.entry.at = marker->second;
    record.with_rows = true;
  }
  return {};
}

}  // namespace

SavedMirror::SavedMirror(Connection& connection, std::optional<uint64_t> database)
    : connection_{connection},
      mirror_{connection.meta(), connection.kv(), database, saved_meta_spans(database)},
      exact_{connection, database} {}

Result<Moment> SavedMirror::advance(Duration scan_delay) {
  auto moment = connection_.persist([&] { return mirror_.advance(); });
  if (!moment) return moment;
  changed_.merge(mirror_.take_changed());
  if (std::exchange(recovered_, moment->recovered) != moment->recovered) exact_.forget();
  if (std::exchange(leadership_, mirror_.leadership()) != mirror_.leadership()) exact_.forget();
  connection_.sleep(scan_delay);
  if (auto read = exact_.advance(moment->at, mirror_, changed_); !read) return std::unexpected(read.error());
  return moment;
}

Metadata SavedMirror::definitions() const {
  Metadata all;
  for (const auto& [key, entry] : mirror_.entries())
    if (saved_as(key) == SavedAs::definition && !NumberMirror::has_key(key)) all.push_back({key, entry.value});
  for (const auto& [key, value] : exact_.values()) all.push_back({key, value});
  std::ranges::sort(all, {}, &env::KeyValue::key);
  return all;
}

Metadata SavedMirror::numbers() const {
  Metadata all;
  for (const auto& [key, entry] : mirror_.entries())
    if (saved_as(key) == SavedAs::counter) all.push_back({key, entry.value});
  return all;
}

MetadataChanges SavedMirror::changes() const {
  MetadataChanges all;
  for (const Bytes& key : changed_) {
    const SavedAs kind = saved_as(key);
    if (kind == SavedAs::nothing) continue;
    env::MetaOp op{key, std::nullopt, {}, {}};
    if (NumberMirror::has_key(key)) {
      if (const auto found = exact_.values().find(key); found != exact_.values().end()) op.value = found->second;
    } else if (const auto found = mirror_.entries().find(key); found != mirror_.entries().end()) {
      op.value = found->second.value;
    }
    (kind == SavedAs::counter ? all.numbers : all.definitions).push_back(std::move(op));
  }
  return all;
}

/// Returns at least the records in (seen, head.revision], by revision.
Result<std::vector<sql::JournalRecord>> SavedMirror::read_journal(const Head& head, Revision seen) {
  const auto by_time = [&] { return sql::read_journal(connection_.meta(), proto::journal_start(head.from)); };
  if (!seen || seen > head.revision) return by_time();
  const auto written = connection_.meta().changes({{env::MetaSpan::of_prefix(proto::journal_prefix)}, seen, head.revision});
  if (!written) return written.error().code == Code::too_old ? by_time() : std::unexpected(written.error());
  std::vector<sql::JournalRecord> records;
  for (const auto& [deleted, stored] : written->events) {
    if (deleted) continue;
    if (auto entry = codec::decode<proto::JournalEntry>(stored.value))
      records.push_back({stored.mod_revision, *std::move(entry)});
  }
  std::ranges::stable_sort(records, {}, &sql::JournalRecord::revision);
  return records;
}

Result<void> SavedMirror::add_journal(Head& head, Revision seen) {
  auto records = connection_.persist([&] { return read_journal(head, seen); });
  if (!records) return std::unexpected(records.error());
  for (sql::JournalRecord& record : *records) {
    // From an oracle before 0.5.0 the mirror may have read definitions of later revisions.
    const bool is_later = record.revision > head.revision && (leadership_ != 0 || record.entry.ops.empty());
    if (record.revision <= seen || is_later) continue;
    std::erase_if(record.entry.ended,
                  [](const env::KeyValue& pair) { return proto::key_in_database(pair.key).starts_with(proto::schema_prefix); });
    head.journal.push_back(std::move(record));
  }
  for (const proto::JournalEntry& entry : mirror_.unpublished()) {
    head.journal.push_back({always_replayed, entry, true});
    head.journal.back().entry.at = head.to;  // stays if an earlier increment has the marker, and so these definitions
  }
  const auto dated = date_by_markers(connection_, head);
  return dated ? exact_.correct_journal(head) : dated;
}

}  // namespace ddb::backup
