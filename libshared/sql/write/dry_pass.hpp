// How a function with effects avoids running twice for a row.
#pragma once

#include "base/cause.hpp"

namespace ddb::sql {

/// A function that fails with this error during TriggerPass::dry only ends that pass. The statement then reads the rows that are in its
/// way one by one.
inline Error end_of_dry_pass() {
  return Error{SqlState::general_error, "this function runs only once for a row"}.with(Cause::ends_dry_pass);
}

}  // namespace ddb::sql
