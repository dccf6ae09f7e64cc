// The cluster's memory of the backups that it has written (J31, J32).
#pragma once

#include <optional>
#include <vector>

#include "backup/saved_metadata.hpp"
#include "backup/storage.hpp"
#include "backup/stored_record.hpp"
#include "backup/timeline.hpp"

namespace ddb::backup {

/// "SECONDS KIND BYTES" of the last file, which is all that releases before 0.5.0 remember, besides a hold.
inline constexpr const char* last_backup_key = "backup/last";
std::string last_backup_text(const Part& part);

/// The detail of an error after which a writer has to look at the files and at the cluster anew.
inline constexpr const char* chain_changed = "chain changed";

/// The ChainRecord of one destination, as one of its two writers uses it. Errors: of Storage and of the cluster.
class Ledger {
 public:
  /// `name`: that of the destination's hold. `writer`: full or incr.
  Ledger(Connection& connection, Storage& storage, const Bytes& name, Kind writer);

  struct Findings {
    Parts parts{};                  // of all timelines
    std::optional<Timeline> own{};  // the one to continue; it may have no file yet
    bool knows_a_file = false;      // so they are not the backups of an unrelated cluster
    bool has_moved = false;         // the cluster had other addresses when it wrote them
  };
  /// Lists the files, and compares them with what the cluster remembers.
  Result<Findings> inspect();
  /// Continues this timeline, which has these files. Returns the revision of the metadata in the last one; zero: unknown.
  Result<Revision> enter(Timeline timeline, const Parts& parts);

  /// Notes the moment that the writer is about to save. chain_changed: the cluster has forgotten the one before.
  Result<void> begin(Timestamp moment);
  /// The ends of this cluster's files between two moments, as of begin().
  std::vector<TimeSpan> ends_within(Timestamp from, Timestamp to) const;
  /// Notes a file just before it is published. chain_changed: it must not be, for somebody else has continued the timeline.
  Result<void> announce(const Part& part, Revision revision);
  /// ChainRecord::damaged, as of the last enter() or begin().
  Timestamp damaged() const { return seen_.damaged; }
  /// J42: condemns the chain of this full backup. False: the cluster writes no such timeline to this destination.
  Result<bool> note_damage(Timeline timeline, Timestamp base);

 private:
  Result<Findings> inspect_once();
  Timestamp& begun_in(ChainRecord& record) const { return writer_ == Kind::full ? record.full_begun : record.increment_begun; }
  std::unexpected<Error> changed() const;

  Connection& connection_;
  Storage& storage_;
  const Kind writer_;
  const StoredRecord<ChainRecord> stored_;
  ChainRecord seen_;  // as this writer has last stored it
};

/// The timeline among `parts` that this cluster has written last; nullopt: it remembers none.
Result<std::optional<Timeline>> find_own_timeline(Connection& connection, const Parts& parts);

/// Whether this is the id of the cluster, or was before its oracle was recovered.
Result<bool> is_own_cluster(Connection& connection, uint64_t cluster);

/// J32: takes the moment of a full backup, so that each increment of the cluster that spans it knows of it.
Result<Moment> take_full_moment(Connection& connection, SavedMirror& mirror);
/// The moments of the cluster's full backups between two moments. Call it after `to` was assigned.
Result<std::vector<TimeSpan>> full_moments_within(Connection& connection, Timestamp from, Timestamp to);

}  // namespace ddb::backup
