#include "backup/archive.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <span>

#include "backup/chain_check.hpp"
#include "backup/local_storage.hpp"
#include "backup/suspect.hpp"
#include "backup/timeline.hpp"
#include "backup/times.hpp"
#include "proto/cluster_time.hpp"
#include "sql/row/nameless_file.hpp"

namespace ddb::backup {

namespace {

constexpr int listings_max = 8;  // times that files may be merged under a reader

std::unexpected<Error> missing_between(const std::string& where, Timestamp from, Timestamp to) {
  return fail(Code::bad_data, fmt::format("{} lacks the changes from {} to {}", where, shown(from), shown(to)),
              "add the missing backup, or restore to a moment outside of that time");
}

std::unexpected<Error> needs_key(const std::string& name, const std::string& recipients) {
  return fail(Code::refused, fmt::format("{} is encrypted to key {}", name, recipients),
              "run ddb-backup with --key and the private key");
}

std::unexpected<Error> foreign(const std::string& name) {
  return fail(Code::bad_data, name + " is of another cluster than the backup before it", "keep each cluster's backups apart");
}

std::unexpected<Error> begins_later(const std::string& where, Timestamp first) {
  return fail(Code::not_found, fmt::format("the first full backup in {} is of {}", where, shown(first)), "name a later moment");
}

constexpr const char* other_history = "other history";  // the detail of the next error

std::unexpected<Error> of_other_history(const std::string& name, Timestamp end) {
  return fail(Code::bad_data,
              fmt::format("{} is of another history than the backup of {}: a copy of the cluster has written one of them", name,
                          shown(end)),
              "keep them apart, or begin with a later full backup", other_history);
}

Result<void> check_arrival(const std::string& where, Timestamp position, Timestamp until) {
  if (has_reached(position, until)) return {};
  return fail(Code::not_found, fmt::format("the backups in {} end at {}", where, shown(position)),
              "name an earlier moment, or none for the last one; ddb-backup incr saves what has happened since");
}

}  // namespace

/// Segments as they follow each other.
class Archive::Chain {
 public:
  /// `until`: zero: there is no end. Without a visitor's functions it only checks. It adds to the archive's suspects.
  explicit Chain(Archive& archive, Timestamp until = {}, Visitor visitor = {})
      : archive_{archive}, until_{until}, visitor_{std::move(visitor)} {}

  Timestamp position() const { return last_.to; }
  uint64_t cluster() const { return last_.cluster; }
  bool has_arrived() const { return until_ && position() >= until_; }
  /// Instead of reading a full backup.
  void start_behind(const Head& full) { last_ = {.cluster = full.cluster, .to = full.to, .recovered = full.recovered}; }
  /// J32: checks that each increment may follow those of these files that end within it.
  void check_against(const Parts& neighbours) { neighbours_ = neighbours; }
  /// One for each segment, unless it visits them.
  Parts& seen() { return seen_; }

  Result<void> read_stream() {
    return read([this](size_t bytes) { return archive_.stream_->read(bytes); }, nullptr);
  }

  Result<void> read_file(const Part& part) {
    auto source = archive_.storage_->open(part, 0, false);
    return source ? read(*std::move(source), &part) : std::unexpected(source.error());
  }

  /// `named`: what the file's name says; nullptr: it is a stream.
  Result<void> read(SegmentReader::Source source, const Part* named) {
    const std::string name = named != nullptr ? archive_.storage_->path_of(*named) : archive_.path_;
    SegmentReader reader{std::move(source), name, archive_.keys_};
    Timestamp end;
    while (!has_arrived()) {
      const uint64_t offset = reader.bytes();
      auto next = reader.next_segment();
      if (!next) return std::unexpected(next.error());
      if (!*next) return named == nullptr || end == named->to ? Result<void>{} : not_as_named(name);
      if (reader.is_opaque() && visitor_.head) return needs_key(name, reader.recipients());
      archive_.has_opaque_ |= reader.is_opaque();
      Head& head = **next;
      if (named != nullptr && ((!end && head.from != named->from) || head.to > named->to)) return not_as_named(name);
      end = head.to;
      if (auto fits = check(head, name, offset); !fits) return fits;
      if (auto why = suspicion(head, name)) archive_.suspects_.emplace(head.to, *std::move(why));
      const Part part{head.from ? Kind::incr : Kind::full, head.from, head.to};
      if (auto taken = take(head, reader); !taken) return taken;
      if (!visitor_.head) seen_.emplace_back(part).bytes = reader.bytes() - offset;
    }
    return {};
  }

 private:
  static std::unexpected<Error> not_as_named(const std::string& name) {
    return fail(Code::bad_data, name + " does not hold the time that its name says: it is cut off, or is another file",
                "use another copy of it, or an earlier backup");
  }

  Result<void> check(const Head& head, const std::string& name, uint64_t offset) const {
    for (auto other = std::ranges::upper_bound(neighbours_, head.from, {}, &Part::to);
         head.follows && other != neighbours_.end() && other->to < head.to; ++other) {
      if (!head.may_follow(other->to)) return of_other_history(name, other->to);
    }
    if (!position()) {
      if (!head.from || !visitor_.head) return {};
      return fail(Code::bad_data, name + " begins with an incremental backup",
                  "put the full backup and the increments after it first");
    }
    if (head.cluster != last_.cluster) return foreign(name);
    if (!head.from)
      return fail(Code::bad_data, fmt::format("{} has a second full backup, at byte {}", name, offset), "begin with that one");
    if (head.from > position()) return missing_between(name, position(), head.from);
    if (head.to > position() && head.recovered != last_.recovered)  // J10
      return fail(Code::bad_data, name + " does not follow the backup before it: ranges were recovered in between",
                  "begin with a later full backup");
    // Earlier releases appended to a chain after a return to a snapshot, which only a falling revision reveals.
    const bool goes_back = head.from == position() && head.revision && head.revision < last_.revision;
    if (goes_back || (head.to > position() && !head.may_follow(position()))) return of_other_history(name, position());
    return {};
  }

  Result<void> take(Head& head, SegmentReader& reader) {
    const bool wanted = head.to > position() && visitor_.head;
    if (head.to > position())
      last_ = {.cluster = head.cluster, .to = head.to, .recovered = head.recovered, .revision = head.revision};
    if (auto taken = wanted ? visitor_.head(head) : Result<void>{}; !taken) return taken;
    for (;;) {
      auto records = reader.next_records();
      if (!records) return std::unexpected(records.error());
      if (records->empty()) return {};
      if (auto taken = wanted && visitor_.records ? visitor_.records(*records) : Result<void>{}; !taken) return taken;
    }
  }

  Archive& archive_;
  const Timestamp until_;
  const Visitor visitor_;
  Head last_;
  Parts seen_;
  std::span<const Part> neighbours_;
};

Result<Archive> Archive::open(const std::string& path, PrivateKeys keys) {
  if (path.starts_with(bucket_scheme))
    return fail(Code::usage, "only ddb-backup reads buckets", "run ddb-backup history " + path);
  if (path == "-" && ::isatty(STDIN_FILENO) != 0)
    return fail(Code::usage, "standard input is a terminal", "pipe a backup into it");
  if (path == "-") return Archive{File{STDIN_FILENO, "standard input"}, std::move(keys)};
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return Archive{std::make_shared<LocalStorage>(path), std::move(keys)};
  auto file = File::open(path);
  if (!file) return std::unexpected(file.error());
  return Archive{*std::move(file), std::move(keys)};
}

Result<void> Archive::use_timeline(Timeline timeline) {
  if (stream_) return fail(Code::usage, path_ + " is not a directory", "leave --timeline out");
  timeline_ = timeline;
  base_.reset();
  const auto parts = list_parts();
  if (!parts) return std::unexpected(parts.error());
  if (!parts->empty()) return {};
  return fail(Code::not_found, fmt::format("{} has no timeline {}", path_, name_of(timeline)), "ddb-backup list shows them");
}

Result<Parts> Archive::list_parts() const {
  auto parts = storage_->list();
  return parts && timeline_ ? parts_of(*std::move(parts), *timeline_) : parts;
}

Result<Parts> Archive::some_parts() const {
  auto parts = list_parts();
  if (parts && parts->empty()) return fail(Code::not_found, "there is no backup in " + path_, "ddb-backup full makes one");
  return parts;
}

Result<Parts> Archive::list() { return stream_ ? verify() : list_parts(); }

Result<Parts> Archive::verify(Timestamp after) {
  if (stream_) {
    Chain chain{*this};
    if (auto read = chain.read_stream(); !read) return std::unexpected(read.error());
    return std::move(chain.seen());
  }
  auto parts = some_parts();
  // What is merged during a listing may be missed under both of its names.
  const auto has_orphans = [](const Parts& timeline) { return !orphans(timeline).empty(); };
  if (parts && std::ranges::any_of(timelines_of(*parts), has_orphans)) parts = some_parts();
  if (!parts) return parts;
  for (const Parts& timeline : timelines_of(*parts)) {
    if (auto whole = verify_timeline(timeline, after); !whole) return std::unexpected(whole.error());
  }
  return parts;
}

Result<void> Archive::verify_timeline(const Parts& parts, Timestamp after) {
  uint64_t cluster = 0;
  for (const Part& part : parts) {
    if (part.to <= after) continue;
    Chain chain{*this};
    chain.check_against(parts);
    const auto read = chain.read_file(part);
    if (!read && read.error().code == Code::not_found) continue;  // merged or pruned meanwhile
    if (!read) return std::unexpected(read.error());
    if (cluster != 0 && chain.cluster() != cluster) return foreign(path_ + "/" + part.name());
    cluster = chain.cluster();
  }
  Parts lost = orphans(parts);
  std::erase_if(lost, [&](const Part& part) { return part.to <= after; });
  if (lost.empty()) return {};
  return lacks_files_before(lost.front(), parts);
}

std::unexpected<Error> Archive::lacks_files_before(const Part& orphan, const Parts& parts) const {
  const auto before = std::find_if(parts.rbegin(), parts.rend(), [&](const Part& part) { return part.to < orphan.from; });
  if (before != parts.rend()) return missing_between(path_, before->to, orphan.from);
  return fail(Code::bad_data, fmt::format("{} lacks the full backup that {} follows", path_, orphan.name()),
              "add it, or take a new one");
}

Result<void> Archive::spool() {
  if (stream_->is_regular()) return {};
  const auto descriptor = sql::open_nameless();
  if (!descriptor) return std::unexpected(descriptor.error());
  File temporary{*descriptor, "a temporary file"};
  if (auto copied = stream_->copy_to(temporary); !copied) {
    copied.error().hint = "set TMPDIR to a directory with room for the backup";
    return copied;
  }
  stream_.emplace(::dup(*descriptor), path_);
  return {};
}

Result<void> Archive::walk_stream(Timestamp until, const Visitor& visitor) {
  if (auto spooled = spool(); !spooled) return spooled;
  if (auto rewound = stream_->rewind(); !rewound) return rewound;
  const auto head = [&](Head& next) {
    return until && !next.from && next.to > until ? begins_later(path_, next.to) : visitor.head(next);
  };
  Chain chain{*this, until, {head, visitor.records}};
  if (auto read = chain.read_stream(); !read) return read;
  return check_arrival(path_, chain.position(), until);
}

Result<void> Archive::walk(Timestamp until, const Visitor& visitor) {
  if (stream_) return walk_stream(until, visitor);
  has_older_base_ = false;
  auto parts = some_parts();
  const auto chosen = parts ? choose_timeline(*parts, until, path_) : std::unexpected(parts.error());
  if (!chosen) return std::unexpected(chosen.error());
  timeline_ = *chosen;
  parts = parts_of(*std::move(parts), *chosen);
  if (!until) until = parts->back().to;
  const Part* const base = base_ && base_->to <= until ? &*base_ : full_before(*parts, until);
  if (base == nullptr) {
    const auto first = std::ranges::find(*parts, Kind::full, &Part::kind);
    if (first != parts->end()) return begins_later(path_, first->to);
    return fail(Code::bad_data, path_ + " has incremental backups only", "add the full backup that they follow");
  }
  base_ = *base;
  Chain chain{*this, until, visitor};
  auto read = chain.read_file(*base);
  bool is_base_at_fault = !read && read.error().code != Code::refused && read.error().detail != storage_away;
  if (read) {
    read = walk_increments(chain, *parts, until);
    is_base_at_fault = !read && read.error().detail == other_history && chain.position() == base_->to;
  }
  // Only a walk that checks may change its base: a later one has begun to load it.
  if (is_base_at_fault && !has_walked_) return std::unexpected(pass_over_base(read.error(), *parts, until));
  has_walked_ |= read.has_value();
  return read;
}

Error Archive::pass_over_base(Error why, const Parts& parts, Timestamp until) {
  const Part* const older = full_before(parts, base_->to.prev());
  if (older == nullptr) return why;
  const Timestamp reached = reach_from(parts, older->to);
  has_older_base_ = has_reached(reached, until);
  if (has_older_base_) {
    damaged_.emplace(base_->to, why);
    base_ = *older;
  } else {
    why.hint = fmt::format("use another copy of it, or give up all after {} with --to {}", shown(reached), reached.value);
  }
  return why;
}

Result<void> Archive::walk_increments(Chain& chain, Parts parts, Timestamp until) {
  for (int listings = 0; !chain.has_arrived();) {
    if (const Part* const next = part_after(parts, chain.position())) {
      auto file = storage_->open(*next, 0, false);
      if (!file && file.error().code != Code::not_found) return std::unexpected(file.error());  // else it was merged meanwhile
      if (auto read = file ? chain.read(std::move(*file), next) : Result<void>{}; !read) return read;
      if (file) {
        listings = 0;
        continue;
      }
    }
    if (++listings > listings_max) break;
    auto listed = some_parts();
    if (!listed) return std::unexpected(listed.error());
    parts = *std::move(listed);
  }
  const auto later = std::ranges::find_if(parts, [&](const Part& part) { return part.to > chain.position(); });
  if (has_reached(chain.position(), until) || later == parts.end()) return check_arrival(path_, chain.position(), until);
  return missing_between(path_, chain.position(), later->from ? later->from : later->to);
}

Result<void> Archive::walk_keys(Timestamp at, const std::function<Result<void>(Record& record, bool is_first)>& visit,
                                const std::function<Result<void>(const Position&)>& pause) {
  Position position;
  const auto head = [&](const Head& next) -> Result<void> {
    position = {.from = position.to, .to = std::min(next.to, at), .records = position.records};
    return {};
  };
  const auto records = [&](std::vector<Record>& all) -> Result<void> {
    for (Record& record : all) {
      if (record.ts > at || record.key == position.key) continue;
      position.key = record.key;
      if (auto visited = visit(record, !position.from); !visited) return visited;
    }
    position.records += all.size();
    return pause(position);
  };
  return walk(at, {head, records});
}

Result<void> Archive::survey(const std::function<Result<void>(Head& head)>& visit,
                             const std::function<void(const Error&)>& trouble) {
  if (stream_) return walk({}, {visit, {}});
  const auto parts = some_parts();
  if (!parts) return std::unexpected(parts.error());
  Result<void> visited;
  std::optional<Head> seen;  // of the segment that is being read: it counts once it has proved whole
  Timestamp reached;
  const auto tell = [&] {
    if (seen && visited) visited = visit(*seen);
    if (seen) reached = seen->to;
    seen.reset();
  };
  const auto next_head = [&](Head& head) {
    tell();
    seen = std::move(head);
    return visited;
  };
  for (const Part& base : *parts) {
    if (base.kind != Kind::full || base.to <= reached) continue;
    auto head = head_of_whole(base);
    if (!head) {
      trouble(head.error());
      continue;
    }
    if (auto why = suspicion(*head, path_ + "/" + base.name())) suspects_.emplace(head->to, *std::move(why));
    Chain chain{*this, {}, {next_head, {}}};
    chain.start_behind(*head);
    seen = *std::move(head);
    for (const Part* next = nullptr; tell(), visited && (next = part_after(*parts, reached)) != nullptr;) {
      const auto read = chain.read_file(*next);
      if (read) continue;
      if (visited) trouble(read.error());
      seen.reset();
      break;
    }
    if (!visited) return visited;
  }
  if (const Parts lost = orphans(*parts); !lost.empty()) trouble(lacks_files_before(lost.front(), *parts).error());
  return {};
}

Result<Parts> Archive::prune(Duration keep) {
  if (stream_) return fail(Code::usage, path_ + " is not a directory");
  auto parts = list_parts();
  if (!parts) return parts;
  Parts removed;
  for (const Parts& timeline : timelines_of(*parts)) {
    auto old = prune_timeline(timeline, keep);
    if (!old) return old;
    removed.insert(removed.end(), old->begin(), old->end());
  }
  return removed;
}

Result<Parts> Archive::prune_timeline(const Parts& parts, Duration keep) {
  // CK4: the newest backup of a cluster that has leapt is dated in the future, and would make all others look old.
  const auto ahead = std::chrono::milliseconds{parts.empty() ? 0 : parts.back().to.millis()} -
                     std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
  if (ahead.count() > proto::clock_tolerance_ms) keep += ahead;
  Parts old = outdated(parts, keep);
  if (old.empty()) return old;
  const Part& base = *full_before(parts, earlier(parts.back().to, keep));
  Chain chain{*this, base.to.next()};
  auto read = chain.read_file(base);
  if (const Part* const next = part_after(parts, base.to); read && next != nullptr && next->from != base.to) {
    if (auto linked = chain.read_file(*next); !linked && linked.error().detail == other_history) read = linked;  // J32
  }
  if (!read) {
    read.error().hint = "nothing was removed: take a new full backup, or remove that file";
    return std::unexpected(read.error());
  }
  if (const auto suspect = suspects_.find(base.to); suspect != suspects_.end()) {
    suspect->second.hint = "nothing is removed until a full backup of this release is older than --keep";
    return Parts{};
  }
  if (auto removed = remove(old, base.timeline, base.to); !removed) return std::unexpected(removed.error());
  std::ranges::reverse(old);
  return old;
}

Result<Parts> Archive::drop() {
  if (!timeline_) return fail(Code::usage, "no timeline is named", "ddb-backup list shows them");
  const Timeline timeline = *timeline_;
  auto all = storage_->list();
  if (!all) return all;
  if (std::ranges::none_of(*all, [&](const Part& part) { return part.kind == Kind::full && part.timeline != timeline; }))
    return fail(Code::refused, fmt::format("timeline {} has the only backups in {}", name_of(timeline), path_),
                "nothing was removed");
  Parts parts = parts_of(*std::move(all), timeline);
  if (auto removed = remove({parts.rbegin(), parts.rend()}, timeline, Timestamp{UINT64_MAX}); !removed)
    return std::unexpected(removed.error());
  return parts;
}

Result<void> Archive::remove(const Parts& newest_first, Timeline timeline, Timestamp unfinished_before) {
  if (keeps_files_) return {};
  for (const Part& part : newest_first) {
    if (auto removed = storage_->remove(part); !removed) return removed;
  }
  return storage_->remove_unfinished(timeline, unfinished_before);
}

Result<Head> Archive::head_of_whole(const Part& part) const {
  const auto whole = is_whole(*storage_, part);
  if (whole && !*whole) return fail(Code::bad_data, storage_->path_of(part) + " is cut off", "use another copy of it");
  auto label = whole ? read_label(*storage_, part, keys_) : std::unexpected(whole.error());
  if (!label) return std::unexpected(label.error());
  if (keys_.empty() && !label->recipients.empty()) return needs_key(storage_->path_of(part), label->recipients);
  return std::move(label->head);
}

}  // namespace ddb::backup
