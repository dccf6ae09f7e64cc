// Writes not yet in LMDB: ordered, in memory (A2). The overlay is two of these, one of them being flushed.
#pragma once

#include <absl/container/btree_set.h>

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "env/state.hpp"
#include "runs/erased_spans.hpp"

namespace ddb::lmdb {

/// Keys and values lie in an arena that goes as a whole. A B-tree, not a red-black one: walking it and freeing it
/// cost a tenth (100 000 keys: 0.7 ms against 6).
/// Mutable on the core's thread; once cut, immutable and read by two threads.
class Memtable {
 public:
  /// A key to look for.
  class Probe {
   public:
    explicit Probe(BytesView key);
    BytesView key() const { return key_; }

   private:
    friend class Memtable;
    std::array<uint64_t, 2> head_;  // the first 16 bytes, as numbers that order as they do
    BytesView key_;
  };

  /// What a key became; a deletion is an entry too (A3).
  class Entry {
   public:
    BytesView key() const { return {body_->key, body_->key_size}; }
    bool erased() const { return body_->value == nullptr; }
    BytesView value() const { return {body_->value, body_->value_size}; }

   private:
    friend class Memtable;
    struct Body {
      const char* key;
      char* value;
      uint32_t key_size;
      uint32_t value_size;
      uint32_t value_capacity;
    };
    std::array<uint64_t, 2> head_;  // as Probe's: most comparisons end here, without a look at memory elsewhere
    Body* body_;
  };

  struct Order {
    using is_transparent = void;
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      if (a.head_[0] != b.head_[0]) return a.head_[0] < b.head_[0];
      if (a.head_[1] != b.head_[1]) return a.head_[1] < b.head_[1];
      return a.key() < b.key();
    }
  };
  using Entries = absl::btree_set<Entry, Order>;

  Memtable();
  Memtable(const Memtable&) = delete;
  Memtable& operator=(const Memtable&) = delete;

  void write(env::Table table, BytesView key, std::optional<BytesView> value);
  /// The key is gone, and nothing older has it: no deletion is needed to hide that.
  void forget(env::Table table, BytesView key);
  /// Erases a span of table `data`, here and in everything older. Only a store with runs can read and flush that (LS12).
  void erase_span(env::KeySpan span);
  const runs::ErasedSpans& erased_spans() const { return erased_spans_; }
  const Entries& table(env::Table table) const { return tables_[static_cast<size_t>(table)]; }
  /// False: no key here is equal to `key`, or differs from it in its last 8 bytes alone. True: perhaps.
  /// Most keys that are looked for are not here, and finding that out in the tree costs a microsecond or two.
  bool may_hold(env::Table table, BytesView key) const;
  /// It has an entry for exactly this key.
  bool holds(env::Table table, BytesView key) const { return may_hold(table, key) && this->table(table).contains(Probe{key}); }
  size_t bytes() const { return bytes_; }  // about what it takes in memory
  size_t live_bytes() const { return bytes_ - forgotten_bytes_; }  // without the entries that forget() has removed
  size_t size() const;                     // keys
  bool has_long_keys() const { return has_long_keys_; }  // lmdb/long_rows.hpp; or had some

 private:
  char* allocate(size_t bytes);  // aligned for whatever lies here
  char* room_for(size_t bytes);  // the same of a key with its body, but it stays free until take()
  void take(size_t bytes);
  Entries::iterator place_of(env::Table table, const Probe& probe);  // its lower bound
  void set(Entry::Body& body, std::optional<BytesView> value);

  std::vector<std::unique_ptr<char[]>> blocks_;  // the arena
  char* free_ = nullptr;                         // what is left of one of them
  size_t free_bytes_ = 0;
  std::array<Entries, env::table_count> tables_;
  std::array<std::optional<Entries::iterator>, env::table_count> after_last_;  // what follows the key that was changed last
  runs::ErasedSpans erased_spans_;
  std::vector<uint64_t> filter_;  // Bloom's, of all tables together
  size_t bytes_ = 0;
  size_t forgotten_bytes_ = 0;  // of these: the arena does not use them again
  bool has_long_keys_ = false;
};

}  // namespace ddb::lmdb
