// The error of a database that has reached its size limit (DB3).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "base/size_text.hpp"

namespace ddb::sql {

constexpr std::string_view size_limit_message = "the database would exceed its size limit of ";

inline std::unexpected<Error> size_limit_error(uint64_t limit) {
  return fail(Code::store_full, std::string{size_limit_message} + size_text(limit),
              "delete rows, or have a superuser raise ddb.size_limit");
}

/// False for a full disk, which has the same code.
inline bool is_size_limit_error(const Error& error) {
  return error.code == Code::store_full && error.message.contains(size_limit_message);
}

}  // namespace ddb::sql
