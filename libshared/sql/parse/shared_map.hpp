// A map by id whose copies share their values: a copy costs a pointer for each entry, and a change copies one value.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <stdexcept>
#include <utility>
#include <vector>

namespace ddb::sql {

/// Reads as a const std::map does. A value that two maps share has the same address in both.
///
/// Insertion and removal invalidate iterators. A reference to a value is valid until its entry is edited, replaced or removed.
/// Different threads may use different copies.
template <class T>
class SharedMap {
 public:
  using mapped_type = T;
  using value_type = std::pair<const uint64_t, T>;

 private:
  struct Slot {
    uint64_t id;
    std::shared_ptr<value_type> entry;
    bool operator==(const Slot& other) const { return entry == other.entry || *entry == *other.entry; }
  };

 public:
  struct Iterator {
    using iterator_category = std::bidirectional_iterator_tag;
    using value_type = SharedMap::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = const value_type&;

    reference operator*() const { return *slot->entry; }
    pointer operator->() const { return slot->entry.get(); }
    Iterator& operator++() { return ++slot, *this; }
    Iterator& operator--() { return --slot, *this; }
    Iterator operator++(int) { return {slot++}; }
    Iterator operator--(int) { return {slot--}; }
    bool operator==(const Iterator&) const = default;

    const Slot* slot = nullptr;
  };

  SharedMap() = default;
  SharedMap(std::initializer_list<value_type> entries) {
    for (const auto& [id, value] : entries) emplace(id, value);
  }

  Iterator begin() const { return {slots_.data()}; }
  Iterator end() const { return {slots_.data() + slots_.size()}; }
  auto rbegin() const { return std::reverse_iterator{end()}; }
  auto rend() const { return std::reverse_iterator{begin()}; }
  size_t size() const { return slots_.size(); }
  bool empty() const { return slots_.empty(); }
  bool operator==(const SharedMap&) const = default;

  Iterator find(uint64_t id) const {
    const size_t at = position(id);
    return at < size() && slots_[at].id == id ? Iterator{&slots_[at]} : end();
  }
  bool contains(uint64_t id) const { return find(id) != end(); }
  /// Throws std::out_of_range.
  const T& at(uint64_t id) const { return slots_[existing(id)].entry->second; }
  /// The same as a pointer, which keeps the value alive and unchanged.
  std::shared_ptr<const T> shared(uint64_t id) const { return {slots_[existing(id)].entry, &at(id)}; }

  /// Returns the value for a change, which must be complete before the map is copied. Throws std::out_of_range.
  T& edit(uint64_t id) {
    auto& entry = slots_[existing(id)].entry;
    if (entry.use_count() > 1) entry = std::make_shared<value_type>(*entry);
    std::atomic_thread_fence(std::memory_order_acquire);  // after the reads of a thread that has just dropped its copy
    return entry->second;
  }
  /// False: the id is taken, and nothing has changed.
  bool emplace(uint64_t id, T value) { return !contains(id) && (insert_or_assign(id, std::move(value)), true); }
  void insert_or_assign(uint64_t id, T value) { put({id, std::make_shared<value_type>(id, std::move(value))}); }
  /// Inserts or assigns an entry of another map without copying its value.
  void share(const SharedMap& from, uint64_t id) { put(from.slots_[from.existing(id)]); }
  void erase(uint64_t id) {
    if (contains(id)) slots_.erase(slots_.begin() + position(id));
  }
  void erase_if(const auto& unwanted) {
    std::erase_if(slots_, [&](const Slot& slot) { return unwanted(std::as_const(*slot.entry)); });
  }

 private:
  size_t position(uint64_t id) const { return std::ranges::lower_bound(slots_, id, {}, &Slot::id) - slots_.begin(); }
  size_t existing(uint64_t id) const {
    const Iterator found = find(id);
    if (found == end()) throw std::out_of_range{"SharedMap: no such id"};
    return found.slot - slots_.data();
  }
  void put(Slot slot) {
    const auto at = slots_.begin() + position(slot.id);
    if (at != slots_.end() && at->id == slot.id) *at = std::move(slot);
    else slots_.insert(at, std::move(slot));
  }

  std::vector<Slot> slots_;  // ascending
};

/// Equality that does not look into a value which two maps share.
template <class T>
bool shared_or_equal(const T& a, const T& b) {
  return &a == &b || a == b;
}

}  // namespace ddb::sql
