// A scoped change of a variable.
#pragma once

#include <utility>

namespace ddb::sql {

/// Gives a variable another value until the end of the scope.
template <class T>
class Restore {
 public:
  Restore(T& variable, std::type_identity_t<T> value) : variable_{variable}, before_{std::exchange(variable, std::move(value))} {}
  ~Restore() { variable_ = std::move(before_); }
  Restore(const Restore&) = delete;
  Restore& operator=(const Restore&) = delete;

 private:
  T& variable_;
  T before_;
};

}  // namespace ddb::sql
