// What a call of a library that is loaded on demand throws (on_demand.hpp). Only the statement fails: it is caught before SQLite would see it.
#pragma once

#include <stdexcept>

#include "base/result.hpp"

namespace ddb::sql {

/// The message has the cause and the remedy.
class MissingLibrary : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
  Error error() const { return {SqlState::undefined_file, what()}; }
};

}  // namespace ddb::sql
