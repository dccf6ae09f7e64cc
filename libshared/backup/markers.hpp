// The outcomes of named transactions (V6) in backups. Without them a client that repeats a payment after a restore would pay twice.
#pragma once

#include <cstdint>
#include <map>

#include "backup/connection.hpp"
#include "backup/format.hpp"
#include "backup/sorted_load.hpp"
#include "sql/row/sorter.hpp"

namespace ddb::backup {

env::KeySpan span_of_markers();

/// Collects the markers of a backup, and writes them once its rows are loaded. Memory: that of a Sorter.
class Markers {
 public:
  /// `whole`: the restore replaces everything, so the cluster's other markers go, such as those of a restore that was killed.
  /// `same_cluster`: it goes into the cluster that was saved.
  Markers(bool whole, bool same_cluster) : whole_{whole}, has_them_{same_cluster && !whole} {}

  /// The database with the number `saved` is restored into that with `number`. Call it before add().
  void add_database(uint64_t saved, uint64_t number);
  /// Takes the record if it is a marker of a client's transaction that applies to such a database. In any order.
  Result<void> add(const Record& record);
  /// Writes the newest record of each.
  Result<void> write(Connection& connection, SortedLoad& load);

 private:
  const bool whole_;
  const bool has_them_;  // the cluster has the saved markers, but for those that were forgotten on purpose
  std::map<uint64_t, uint64_t> databases_;
  sql::Sorter sorter_;
};

}  // namespace ddb::backup
