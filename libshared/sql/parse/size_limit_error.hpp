// The error of a database that has reached its size limit (DB3).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/cause.hpp"
#include "base/result.hpp"
#include "base/size_text.hpp"

namespace ddb::sql {

inline std::unexpected<Error> size_limit_error(uint64_t limit) {
  return std::unexpected(Error{Code::store_full, "the database would exceed its size limit of " + size_text(limit),
                               "delete rows, or have a superuser raise ddb.size_limit"}
                             .with(Cause::size_limit));
}

/// False for a full disk, which has the same code.
inline bool is_size_limit_error(const Error& error) { return error.cause == Cause::size_limit; }

}  // namespace ddb::sql
