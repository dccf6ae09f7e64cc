// Which release a program is of, for people. What programs may send each other depends on levels alone (level.hpp).
#pragma once

namespace ddb::proto {

inline constexpr const char* program_version = "0.6.0";

/// Behind it, a gateway's name; the value is its program's version as text, under its lease. Not there: an earlier release.
inline constexpr const char* gateway_version_prefix = "gateway_version/";

}  // namespace ddb::proto
