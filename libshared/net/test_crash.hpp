// Lets tests crash a server in the middle of its work.
#pragma once

#include <cstdlib>
#include <string_view>

namespace ddb::net {

/// $DDB_TEST_CRASH. With "pushdown", a node dies of each read that has one. With a verb such as "delete", a gateway dies at the end
/// of each such statement.
inline std::string_view test_crash() {
  static const char* const said = std::getenv("DDB_TEST_CRASH");
  return said != nullptr ? said : std::string_view{};
}

}  // namespace ddb::net
