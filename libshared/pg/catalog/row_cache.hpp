// The rows of catalogs that the sessions of a thread share.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "base/memory_budget.hpp"
#include "pg/catalog/packed_rows.hpp"
#include "pg/catalog/values.hpp"

namespace ddb::pg {

/// Names an immutable object without keeping it alive. A later object at the same address is another.
struct ObjectIdentity {
  std::weak_ptr<const void> object{};

  std::weak_ordering operator<=>(const ObjectIdentity& other) const {
    return other.object.owner_before(object) <=> object.owner_before(other.object);
  }
  bool operator==(const ObjectIdentity& other) const { return std::is_eq(*this <=> other); }
};

/// All that cached rows depend on. Uncommitted definitions, temporary objects and hidden tables each make `schema` another object.
struct Viewpoint {
  ObjectIdentity schema{};
  ObjectIdentity roles{};
  uint64_t role = 0;
  std::string user{};
  std::string database{};  // the main one has many names
  std::string zone{};      // in which views show their moments

  static Viewpoint of(const Environment& environment, const std::shared_ptr<const sql::Schema>& seen);
  auto operator<=>(const Viewpoint&) const = default;
};

/// Evicts the least recently used rows, and those of schemas that are gone. Not thread-safe; no call suspends.
class RowCache {
 public:
  struct Key {
    int64_t catalog_oid = 0;
    catalog::Subject subject{};
    Viewpoint viewpoint{};
    ObjectIdentity connection{};  // for rows that others must not see; empty: they are shared

    auto operator<=>(const Key&) const = default;
  };

  /// It takes a sixteenth of the budget's limit, 64 MB at most, and less while the budget is exhausted.
  explicit RowCache(MemoryBudget& budget = MemoryBudget::of_process()) : budget_{budget}, memory_{MemoryUse::cache, budget} {}
  static RowCache& of_thread();

  /// nullptr: they are not cached.
  std::shared_ptr<const PackedRows> find(const Key& key);
  /// The newest rows stay, whatever their size. Does nothing if the key is cached.
  void add(Key key, std::shared_ptr<const PackedRows> rows);
  /// The number of rows that were ever passed to add().
  uint64_t rows_added() const { return rows_added_; }

 private:
  struct Entry {
    std::shared_ptr<const PackedRows> rows;
    size_t bytes;
    std::list<const Key*>::iterator use;
  };
  using Entries = std::map<Key, Entry>;
  Entries::iterator erase(Entries::iterator entry);

  MemoryBudget& budget_;
  MemoryReservation memory_;
  Entries entries_;
  std::list<const Key*> uses_;  // the least recent first
  size_t unswept_bytes_ = 0;    // added since the last search for schemas that are gone
  uint64_t rows_added_ = 0;
};

}  // namespace ddb::pg
