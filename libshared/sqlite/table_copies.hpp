// The copies that a process keeps of a database's small tables, and the choice of those that a query fetches or brings up to date.
//
// TC1. A copy answers only at the timestamp at which it was read, or up to which all changes (J1) have been applied. Otherwise a query would
//      miss a commit. Both are reads of the whole table, so nothing commits there below that timestamp afterwards (R3).
// TC2. The read set gets what the copy has answered, and not the table. Otherwise any change of the table would be a conflict.
// TC3. A copy belongs to one version of its table. The entries of a new index are loaded without appearing as changes.
// TC4. A table is tried once with a limit that costs about a round trip. The higher limit is tried when its dependent reads have cost more
//      than that would, so the attempts on a large table stay a small part of its work.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "env/clock.hpp"
#include "sql/parse/schema.hpp"
#include "sqlite/table_copy.hpp"

namespace ddb::sqlite {

/// Not thread-safe. It sends nothing itself.
class TableCopies {
 public:
  /// Keys are rows and index entries.
  struct Limit {
    uint32_t keys = 0;
    uint32_t bytes = 0;
  };
  static constexpr Limit first_limit{1024, 64 << 10};
  static constexpr Limit higher_limit{16 << 10, 1 << 20};

  /// What is known of a query's text.
  struct Query {
    uint64_t schema = 0;           // the version that `tables` are of
    std::vector<uint64_t> tables;  // that it names, also through views, and that can have a copy
    bool names_several = false;
    bool has_run = false;
    bool reads_again = false;  // it is recursive, or a run has read more than once
  };
  /// Valid until the next call.
  Query& query(std::string_view text, const sql::Schema& schema);

  /// One request for a table: for all its keys within `limit`, or for the changes of `copy` after `since`.
  struct Fetch {
    uint64_t table = 0;
    uint64_t version = 0;
    Limit limit{};
    std::shared_ptr<TableCopy> copy{};
    Timestamp since{};
  };
  /// nullopt: the table is to be read as usual. `at`: the query's timestamp; zero: it will take a new one.
  std::optional<Fetch> plan(const sql::Table& table, Timestamp at, Instant now);

  // Both return the table at `at`; nullptr: there is no copy.

  /// `page`: of a batch with the table's span, at `at`.
  std::shared_ptr<const TableCopy> loaded(const Fetch& fetch, env::BatchPage page, Timestamp at, Instant now);
  /// `changes`: from `since` up to `at` at least.
  std::shared_ptr<const TableCopy> refreshed(Fetch fetch, const env::ScanPage& changes, Timestamp at, Instant now);
  /// The request has had no useful answer, such as because of a lock or an older node.
  void failed(const Fetch& fetch);
  /// A dependent read of the table has gone to a node.
  void missed(uint64_t table);

 private:
  struct Entry {
    uint64_t version = 0;
    std::shared_ptr<TableCopy> copy{};
    Timestamp at{};
    Instant used{};
    bool is_small = true;     // it is not known to exceed first_limit
    uint32_t misses_due = 0;  // before it is fetched again
  };
  Entry* entry_of(const Fetch& fetch);
  static void drop_copy(Entry& entry);
  void make_room(Instant now);

  std::map<uint64_t, Query> queries_;  // by a digest of the text. A wrong entry only wastes reads
  std::map<uint64_t, Entry> tables_;
};

}  // namespace ddb::sqlite
