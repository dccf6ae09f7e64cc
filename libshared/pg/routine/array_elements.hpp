// The elements of a variable's array beside its text, so that a loop reads or sets one of them in constant time.
#pragma once

#include <memory>

#include "codec/value.hpp"
#include "pg/type/array.hpp"

namespace ddb::pg::routines {

/// Copies share the elements until one of them is changed. It throws Refusals.
class ArrayElements {
 public:
  /// Reads the value at the first call. nullptr: it is not an array of one dimension that counts from 1.
  const Array* of(const codec::Value& value);
  /// Call of() first. `place`: from 0, up to the number of elements. 54000.
  void set(size_t place, Array::value_type element);
  /// Gives the value what set() has changed.
  void print_into(codec::Value& value);

 private:
  std::shared_ptr<Array> elements_;
  size_t bytes_ = 0;
  bool has_read_ = false;
  bool is_changed_ = false;
};

}  // namespace ddb::pg::routines
