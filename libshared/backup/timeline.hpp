// Tells the histories in one directory apart (J31): which one a cluster may continue, and which one a restore means.
//
//   first      full ── incr ── incr ── incr              the disks return to a snapshot from the time of the first increment
//   5d1c0a7e                             full ── incr    the cluster does not remember the later two, and branches
#pragma once

#include <span>
#include <string>
#include <vector>

#include "backup/directory.hpp"
#include "base/field_list.hpp"

namespace ddb::backup {

/// A new timeline from a random number. That of a cluster at other addresses, which is probably a copy, begins with the digit c.
Timeline new_timeline(uint64_t random, bool is_of_copy);

/// The files of each timeline; the one that ends last comes last.
std::vector<Parts> timelines_of(const Parts& parts);
/// The files of one timeline.
Parts parts_of(Parts parts, Timeline timeline);

/// The timeline from which to restore the moment `at`; zero: the last moment. `parts` is not empty, and lies in `where`.
/// usage: several timelines have that moment, or were written side by side, or the last one is a copy's.
Result<Timeline> choose_timeline(const Parts& parts, Timestamp at, const std::string& where);

/// What a cluster remembers of one destination. It returns to a snapshot together with the rows. Stored: append fields only.
struct ChainRecord {
  Timeline timeline = Timeline::first;
  Timestamp horizon{};                 // files that end before it were checked, and are forgotten
  std::vector<Timestamp> ends{};       // sorted: of the files from `horizon` on, each noted before it could appear
  Timestamp full_begun{};              // the moment that the writer of full backups is saving, or has saved last
  Timestamp increment_begun{};         // the same of the writer of increments
  Timestamp announced{};               // the end of the file that was noted last
  Revision revision{};                 // of the metadata in that file
  std::vector<std::string> oracles{};  // their addresses at that time; none in a database of one process
  Timestamp damaged{};                 // J42: no increment follows the full backup of this moment, or an older one

  /// Z4: whether no oracle has kept its address, as in a copy of the cluster.
  bool has_moved_to(const std::vector<std::string>& addresses) const;
  bool remembers(Timestamp end) const;
  /// Whether this cluster has written all of these files from the horizon on.
  bool explains(const Parts& parts) const;
  /// Takes a timeline whose files are known to be this cluster's.
  void adopt(Timeline own, const Parts& parts);
  /// Notes a file, and forgets old ones. `parts`: the files that exist, at least from the horizon on.
  void add(Timestamp end, const Parts& parts);

  bool operator==(const ChainRecord&) const = default;
  static constexpr auto fields() {
    return FieldList<&ChainRecord::timeline, &ChainRecord::horizon, &ChainRecord::ends, &ChainRecord::full_begun,
                     &ChainRecord::increment_begun, &ChainRecord::announced, &ChainRecord::revision, &ChainRecord::oracles,
                     &ChainRecord::damaged>{};
  }
};

/// Whether the records of all destinations together account for the end of a timeline: a directory may have been moved, or have
/// another name on another machine. `parts` is not empty.
bool is_own_timeline(std::span<const ChainRecord> records, const Parts& parts);

}  // namespace ddb::backup
