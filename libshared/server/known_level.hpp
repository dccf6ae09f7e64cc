// The format level that a server reports (UP1).
#pragma once

#include <cstdint>

namespace ddb::server {

/// proto::program_level; or less, if $DDB_TEST_LEVEL says so: then it takes the place of an earlier release in a test.
uint32_t known_level();

}  // namespace ddb::server
