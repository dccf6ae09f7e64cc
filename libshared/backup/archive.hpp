// Reads a chain of backups, from a directory, a bucket or a stream of a full backup and its increments.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "backup/directory.hpp"
#include "backup/file.hpp"
#include "backup/format.hpp"
#include "backup/storage.hpp"

namespace ddb::backup {

struct Visitor {
  std::function<Result<void>(Head& head)> head;                       // a segment begins
  std::function<Result<void>(std::vector<Record>& records)> records;  // of that segment
};

/// How far Archive::walk_keys() has come. Stored in checkpoints: append fields only.
struct Position {
  Timestamp from{};  // all keys were visited up to this moment; zero: the walk is in the full backup
  Timestamp to{};    // and those up to `key`, inclusive, up to this one
  Bytes key{};
  uint64_t records = 0;  // that were read

  /// Whether the walk has visited this record, or a newer one of its key.
  bool covers(const Record& record) const {
    const Timestamp reached = record.key <= key ? to : from;
    return reached && record.ts <= reached;
  }
  static constexpr auto fields() { return FieldList<&Position::from, &Position::to, &Position::key, &Position::records>{}; }
};

/// Errors of all calls: bad_data names the file and what is wrong with it; refused: the key is missing or wrong; those of Storage.
/// Of encrypted backups list(), verify() and prune() need no key.
class Archive {
 public:
  /// A directory, a file, or "-" for standard input.
  static Result<Archive> open(const std::string& path, PrivateKeys keys = {});
  explicit Archive(std::shared_ptr<Storage> storage, PrivateKeys keys = {})
      : path_{storage->name()}, storage_{std::move(storage)}, keys_{std::move(keys)} {}

  /// As Storage::attach().
  void attach(Connection& connection) {
    if (storage_) storage_->attach(connection);
  }

  const std::string& name() const { return path_; }

  /// J31: from now on, all calls see only the files of this timeline. not_found: it has none.
  Result<void> use_timeline(Timeline timeline);
  /// The one in use; without use_timeline(), the first walk chooses it by its moment.
  std::optional<Timeline> timeline() const { return timeline_; }
  /// Whether it is a directory or a bucket.
  bool has_timelines() const { return storage_ != nullptr; }

  /// The files of a directory, by their names. A stream is read and checked.
  Result<Parts> list();
  /// Reads all of it, and checks that every increment follows a full backup of the same cluster. A stream may begin with an increment.
  /// Files that end at or before `after` are passed over.
  Result<Parts> verify(Timestamp after = {});
  /// J12: a full backup and the segments that lead from it to `until`, or beyond, without a gap; zero: to the end. May be called again:
  /// it begins with the same full backup then, and a pipe is copied to a temporary file for that.
  Result<void> walk(Timestamp until, const Visitor& visitor);
  /// J37: true after a walk that has failed in its full backup, if the next one can begin with an older one and reach the same moment.
  bool has_older_base() const { return has_older_base_; }
  /// The same walk: of each key in each segment the newest record at or below `at`, so the last one has its value then. `is_first`: it is
  /// in the full backup. `pause` is called after each block.
  Result<void> walk_keys(Timestamp at, const std::function<Result<void>(Record& record, bool is_first)>& visit,
                         const std::function<Result<void>(const Position&)>& pause);
  /// Needs use_timeline() if there are several. The heads of all chains, oldest first: a full backup's, and those of the increments that lead on from it. Of full backups in a
  /// directory it reads no more. A damaged file there ends its chain; `trouble` hears of it, and of increments that nothing leads to.
  Result<void> survey(const std::function<Result<void>(Head& head)>& visit, const std::function<void(const Error&)>& trouble);
  /// From now on prune() and drop() check and return the same, but remove nothing.
  void keep_files() { keeps_files_ = true; }
  /// Removes the files that outdated() names in each timeline, once the full backup that replaces them is checked; none if that one is suspect.
  Result<Parts> prune(Duration keep);
  /// Removes all files of the timeline in use. refused: no other one has a full backup.
  Result<Parts> drop();

  /// What is wrong with the full backups that walks have passed over, by their moments.
  const std::map<Timestamp, Error>& damaged() const { return damaged_; }

  /// Why full backups that these calls have read may lack rows (J22), by their moments.
  using Suspects = std::map<Timestamp, Error>;
  const Suspects& suspects() const { return suspects_; }
  /// Whether these calls have met encrypted segments without a key, and so have checked only their checksums.
  bool has_opaque() const { return has_opaque_; }

 private:
  class Chain;

  Archive(File stream, PrivateKeys keys) : path_{stream.name()}, stream_{std::move(stream)}, keys_{std::move(keys)} {}

  Result<Parts> list_parts() const;
  Result<Parts> some_parts() const;
  Result<void> verify_timeline(const Parts& parts, Timestamp after);
  Result<Parts> prune_timeline(const Parts& parts, Duration keep);
  Result<void> remove(const Parts& newest_first, Timeline timeline, Timestamp unfinished_before);
  Result<void> walk_stream(Timestamp until, const Visitor& visitor);
  Result<void> walk_increments(Chain& chain, Parts parts, Timestamp until);
  Error pass_over_base(Error why, const Parts& parts, Timestamp until);
  std::unexpected<Error> lacks_files_before(const Part& orphan, const Parts& parts) const;
  Result<Head> head_of_whole(const Part& part) const;
  Result<void> spool();

  std::string path_;
  std::shared_ptr<Storage> storage_;  // or else:
  std::optional<File> stream_;
  PrivateKeys keys_;
  bool has_opaque_ = false;
  bool keeps_files_ = false;
  std::optional<Timeline> timeline_;
  std::optional<Part> base_;  // of the last walk
  bool has_walked_ = false;
  bool has_older_base_ = false;
  std::map<Timestamp, Error> damaged_;
  Suspects suspects_;
};

}  // namespace ddb::backup
