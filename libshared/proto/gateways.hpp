// A gateway's metadata entries other than its schema version (proto::gateway_prefix). All are under its lease.
#pragma once

namespace ddb::proto {

// Behind each, the gateway's name.
inline constexpr const char* knows_prefix =
    "knows/";  // the highest level of a schema that its program knows (SC11); not there: 0
inline constexpr const char* gateway_address_prefix = "gateway_address/";  // where it is, for people; written by the oracle

}  // namespace ddb::proto
