#include "backup/destination.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <ranges>
#include <sstream>
#include <utility>

#include "backup/chain_check.hpp"
#include "backup/hold.hpp"
#include "backup/ledger.hpp"
#include "backup/local_storage.hpp"
#include "backup/merger.hpp"
#include "backup/suspect.hpp"
#include "net/entropy.hpp"

namespace ddb::backup {

namespace {

constexpr const char* last_stream_key = "backup/stream";  // "TIMESTAMP RECOVERED proven [RECIPIENTS]" of the last stream

/// J26: compares with the keys of an earlier backup. not_found: an increment cannot follow that one.
Result<void> check_recipients(const std::string& before, const std::string& now, const std::string& where) {
  if (before == now) return {};
  if (!now.empty()) return fail(Code::not_found, "the backup before is not encrypted to these keys");
  return fail(Code::refused, fmt::format("the backups to {} are encrypted to key {}", where, before),
              "name the public key with --encrypt-to");
}

Result<void> publish_and_record(Connection& connection, NewFile& file, const Part& part, std::vector<env::MetaOp> ops) {
  if (auto published = connection.aside([&] { return file.publish(); }); !published) return published;
  ops.push_back({last_backup_key, last_backup_text(part), {}, {}});
  ops.push_back({proven_key, "yes", {}, {}});
  const auto done = connection.persist([&] { return connection.meta().txn({}, ops); });
  if (done) return {};
  return fail(done.error().code, "the backup is complete, but the cluster could not note that: " + done.error().message);
}

/// Standard output. Only its reader can tell whether two streams are of one history (J32).
class StreamDestination final : public Destination {
 public:
  StreamDestination(Connection& connection, WriterOptions options) : connection_{connection}, options_{std::move(options)} {}

  Result<void> lock(bool) override {
    if (::isatty(STDOUT_FILENO) == 0) return {};
    return fail(Code::usage, "standard output is a terminal", "redirect it, or name a directory");
  }

  Result<ChainEnd> open() override {
    const auto last = read_records(connection_, last_stream_key);
    if (!last) return std::unexpected(last.error());
    ChainEnd end;
    std::istringstream text{last->empty() ? "" : last->front().value};
    if (options_.writer == Kind::full || !(text >> end.at.value >> end.recovered.value) || !end.at)
      return fail(Code::not_found, "no backup has gone to standard output yet");
    std::string proven, recipients;
    text >> proven >> recipients;
    if (auto same = check_recipients(recipients, options_.recipients, "a stream"); !same) return std::unexpected(same.error());
    if (!proven.empty()) return end;
    const auto grouped = connection_.persist([&] { return grouped_tables(connection_.meta()); });
    if (!grouped) return std::unexpected(grouped.error());
    if (grouped->empty()) return end;
    return fail(Code::not_found, "the last backup is suspect: release 0.3.0 may have left out grouped or spread tables");  // J22
  }

  Result<std::unique_ptr<NewFile>> create(const Part&) override { return standard_output(); }

  Result<void> publish(NewFile& file, const Part& part, const Head& head) override {
    const std::string& keys = options_.recipients;
    const std::string text = fmt::format("{} {} proven{}{}", head.to.value, head.recovered.value, keys.empty() ? "" : " ", keys);
    return publish_and_record(connection_, file, part, {{last_stream_key, text, {}, {}}});
  }

 private:
  Connection& connection_;
  const WriterOptions options_;
};

/// A directory or a bucket.
class StorageDestination final : public Destination {
 public:
  StorageDestination(Connection& connection, Storage& storage, Reporter& reporter, WriterOptions options)
      : connection_{connection},
        storage_{storage},
        reporter_{reporter},
        options_{std::move(options)},
        ledger_{connection, storage, Hold::of_storage(connection, &storage).name(), options_.writer},
        chain_{storage},
        merger_{connection, storage} {}

  Result<void> lock(bool waits) override {
    if (!lock_) lock_ = storage_.lock(connection_, options_.writer);
    auto locked = lock_->take(waits);
    if (locked || locked.error().code != Code::busy) return locked;
    return fail(Code::busy, "another ddb-backup is writing to " + storage_.name(), "wait until it has finished, or stop it");
  }

  void unlock() override { lock_.reset(); }

  Result<ChainEnd> open() override {
    merger_.clear();
    next_check_ = {};
    const auto found = ledger_.inspect();
    if (!found) return std::unexpected(found.error());
    const Parts own = found->own ? parts_of(found->parts, *found->own) : Parts{};
    const auto last = last_label(own.empty() ? found->parts : own);
    if (!last) return std::unexpected(last.error());
    const bool is_of_other_cluster = *last && (*last)->head.cluster != connection_.cluster();
    if (auto related = is_of_other_cluster && !found->knows_a_file ? check_related(found->parts) : Result<void>{}; !related)
      return std::unexpected(related.error());
    const auto keys = *last ? check_recipients((*last)->recipients, options_.recipients, storage_.name()) : Result<void>{};
    if (!keys && keys.error().code != Code::not_found) return std::unexpected(keys.error());
    has_own_files_ = last->has_value();
    if (auto claimed = claim(); !claimed) return std::unexpected(claimed.error());
    if (!found->own || (is_of_other_cluster && !own.empty())) return branch(is_of_other_cluster, found->has_moved);

    timeline_ = *found->own;
    const auto revision = ledger_.enter(timeline_, own);
    if (!revision) return std::unexpected(revision.error());
    if (own.empty()) return is_empty();
    if (!keys) return std::unexpected(keys.error());
    if (!*last || (*last)->head.from != own.back().from || (!own.back().from && (*last)->head.to != own.back().to))
      return fail(Code::not_found, storage_.path_of(own.back()) + " is damaged");
    const Head& head = (*last)->head;
    return ChainEnd{own.back().to, head.recovered, *revision,
                    head.counts && head.to == own.back().to ? *head.counts : RowCounts{}};
  }

  Result<void> check_chain(Timestamp from) override {
    const auto is_condemned = [&] { return ledger_.damaged() && chain_.base_moment() <= ledger_.damaged(); };
    if (storage_.is_remote() && ((net::Loop::now() < next_check_ && !is_condemned()) || merger_.is_merging())) return {};
    const auto last = chain_.last_moment(timeline_);
    if (!last) return std::unexpected(last.error());
    next_check_ = net::Loop::now() + options_.between_checks;
    if (*last >= from) {
      if (chain_.suspect()) return fail(Code::not_found, chain_.suspect()->message);  // J22
      if (is_condemned()) {                                                           // J42
        merger_.clear();
        return fail(Code::not_found, "a check has found damage in " + storage_.name());
      }
      return check_recipients(chain_.recipients(), options_.recipients, storage_.name());
    }
    next_check_ = {};
    merger_.clear();
    // The full backup may take hours, or fail.
    const std::string text = fmt::format("{} {} 0", last->millis() / 1000, *last ? "broken" : "none");
    const auto noted = connection_.persist([&] { return connection_.meta().txn({}, {{last_backup_key, text, {}, {}}}); });
    if (!noted) return std::unexpected(noted.error());
    reporter_.lost_after(*last);
    // The lock and the claim may have gone with the files.
    if (auto locked = lock(false); !locked) return locked;
    if (auto claimed = claim(); !claimed) return claimed;
    return fail(Code::not_found, fmt::format("a backup is missing from {}, or is cut off", storage_.name()));
  }

  Result<std::vector<TimeSpan>> begin(Part& part) override {
    part.timeline = timeline_;
    auto begun = check_lock();
    if (begun) begun = ledger_.begin(part.to);
    if (!begun) return std::unexpected(begun.error());
    return ledger_.ends_within(part.from, part.to);
  }

  Result<std::unique_ptr<NewFile>> create(const Part& part) override { return storage_.create(part, options_.writer); }

  Result<void> publish(NewFile& file, const Part& part, const Head& head) override {
    auto done = check_lock();
    if (done) done = ledger_.announce(part, head.revision);
    if (done) done = publish_and_record(connection_, file, part, {});
    if (!done) return done;
    if (storage_.is_remote()) chain_.trust(part);
    merger_.add(part);
    return {};
  }

 private:
  /// J28: only a lock in the cluster can be lost.
  Result<void> check_lock() {
    auto held = storage_.is_remote() ? lock(false) : Result<void>{};
    return held || held.error().code == Code::busy ? held : Result<void>{};
  }

  /// Of the newest file that can be read: a damaged one must not hide whose backups these are, and that they are encrypted.
  Result<std::optional<Label>> last_label(const Parts& parts) {
    for (const Part& part : parts | std::views::reverse) {
      auto label = read_label(storage_, part);
      if (label) return *std::move(label);
      if (label.error().detail == storage_away) return std::unexpected(label.error());
    }
    return std::nullopt;
  }

  Result<void> check_related(const Parts& parts) {
    for (const Parts& timeline : timelines_of(parts)) {
      const auto label = last_label(timeline);
      if (!label) return std::unexpected(label.error());
      const auto is_own = *label ? is_own_cluster(connection_, (*label)->head.cluster) : false;
      if (!is_own) return std::unexpected(is_own.error());
      if (*is_own) return {};
    }
    return fail(Code::refused, storage_.name() + " has backups of another cluster", "name another directory");
  }

  Result<void> claim() {
    const auto owner = storage_.claim(connection_.cluster());
    const auto is_own = owner ? is_own_cluster(connection_, *owner) : std::unexpected(owner.error());
    if (!is_own) return std::unexpected(is_own.error());
    if (*is_own || has_own_files_) return {};
    return fail(Code::refused, storage_.name() + " belongs to another cluster, says its file .cluster", "name another prefix");
  }

  Result<ChainEnd> branch(bool is_recovered, bool has_moved) {
    timeline_ = new_timeline(net::entropy(), has_moved && !is_recovered);
    if (const auto entered = ledger_.enter(timeline_, {}); !entered) return std::unexpected(entered.error());
    const char* const whose = is_recovered ? "from before the recovery of the oracle"
                              : has_moved  ? "of this cluster at other addresses, so this may be a copy"
                                           : "that this cluster does not remember, as after a return to a snapshot or in a copy";
    connection_.note(fmt::format("warning: {} has backups {}: beginning timeline {}, and leaving them as they are",
                                 storage_.name(), whose, name_of(timeline_)));
    if (!is_recovered) reporter_.branched();
    return is_empty();
  }

  std::unexpected<Error> is_empty() const {
    const std::string timeline = timeline_ == Timeline::first ? "" : fmt::format("timeline {} of ", name_of(timeline_));
    return fail(Code::not_found, "there is no backup in " + timeline + storage_.name());
  }

  Connection& connection_;
  Storage& storage_;
  Reporter& reporter_;
  const WriterOptions options_;
  std::unique_ptr<WriterLock> lock_;
  Ledger ledger_;
  Timeline timeline_ = Timeline::first;
  bool has_own_files_ = false;  // of this cluster, under any of its ids
  ChainCheck chain_;
  Instant next_check_{};  // of the chain in a bucket
  Merger merger_;
};

}  // namespace

std::unique_ptr<Destination> open_destination(Connection& connection, Storage* storage, Reporter& reporter,
                                              WriterOptions options) {
  if (storage == nullptr) return std::make_unique<StreamDestination>(connection, std::move(options));
  return std::make_unique<StorageDestination>(connection, *storage, reporter, std::move(options));
}

}  // namespace ddb::backup
