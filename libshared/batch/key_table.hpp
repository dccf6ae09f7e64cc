// The hash table of groups, DISTINCT and joins.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "batch/key_words.hpp"

namespace ddb::batch {

/// Gives each distinct key an id: 0, 1, 2 ... in order of first appearance. NULL equals NULL, and keys of no columns are all equal.
///
/// Texts are interned, so all keys are tuples of words. A chunk that can have only a few keys, or has runs of them, looks each up
/// once. Keys of one column whose words lie close together index an array instead of a hash table.
class KeyTable {
 public:
  explicit KeyTable(std::vector<Equality> columns);

  /// Sets `ids` to the id of each row. Returns the rows that have brought new keys, ascending.
  Rows insert(const Chunk& keys, Rows& ids);
  /// Sets `ids` to the id of each row, or to no_row.
  void find(const Chunk& keys, Rows& ids);

  uint32_t size() const { return size_; }
  size_t memory_bytes() const;

 private:
  /// Open addressing with linear probing, at most half full. Its user keeps the keys.
  class Index {
   public:
    /// Makes room for so many ids in all.
    void reserve(size_t count);
    void prefetch(uint32_t hash) const { __builtin_prefetch(&slots_[hash & (slots_.size() - 1)]); }
    /// Returns the id that `is_key` accepts. If there is none, it stores and returns `new_id`, which may be no_row.
    template <class Predicate>
    uint32_t find_or_add(uint32_t hash, uint32_t new_id, Predicate is_key);
    size_t memory_bytes() const { return slots_.size() * sizeof(Slot); }

   private:
    struct Slot {
      uint32_t hash = 0;
      uint32_t id = no_row;
    };
    std::vector<Slot> slots_;
  };

  // These insert missing keys unless `added` is nullptr.
  void look_up(const Chunk& keys, Rows& ids, Rows* added);
  void look_up_each(const Chunk& keys, Rows& ids, Rows* added);
  void look_up_in_array(const KeyWords& keys, Rows& ids, Rows* added);
  template <size_t known_width>
  void look_up_in_index(std::span<const KeyWords> keys, Rows& ids, Rows* added);

  void intern(std::span<const BytesView> texts, std::span<uint64_t> words, bool adds);
  void choose_layout(const KeyWords& keys, uint32_t count);

  std::vector<Equality> columns_;
  size_t width_;                  // of a tuple: a word for each column, then their tags, eight to a word
  std::vector<uint64_t> tuples_;  // by id
  uint32_t size_ = 0;
  Index index_;  // of tuples_; empty while array_ is not
  Dictionary texts_;
  Index text_index_;

  // About keys of one column, apart from NULL.
  uint64_t tags_ = 0;  // a bit for each that has occurred
  int64_t low_ = INT64_MAX;
  int64_t high_ = INT64_MIN;
  Rows array_;  // ids by word - base_; the last is that of NULL
  uint64_t base_ = 0;
};

}  // namespace ddb::batch
