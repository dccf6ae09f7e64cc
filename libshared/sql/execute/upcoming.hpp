// A statement that has not begun yet, as its caller describes it to the Prefetcher.
#pragma once

#include <span>
#include <string_view>

#include "env/kv.hpp"
#include "sql/parse/answer.hpp"

namespace ddb::sql {

/// Borrows all that it refers to.
struct Upcoming {
  std::string_view sql;  // empty: it is no plain query or change
  std::span<const Parameter> parameters = {};
  env::LockMode locks = env::LockMode::none;  // as StatementOptions has it
  std::span<const size_t> unknown = {};       // the places in `parameters` whose values are not known yet
};

}  // namespace ddb::sql
