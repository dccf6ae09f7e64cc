// What a call of a library that is loaded on demand throws (on_demand.hpp). Only the statement fails: it is caught before SQLite would see it.
#pragma once

#include <stdexcept>

namespace ddb::sql {

/// The message has the cause and the remedy.
class MissingLibrary : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
  static constexpr const char* sqlstate = "58P01";
};

}  // namespace ddb::sql
