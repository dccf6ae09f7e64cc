// Requests to range zero that a server sends back as they are, to try a link with long packets (FW6).
//
// Each is an EventsRequest with padding, so earlier releases answer it too, but briefly.
#pragma once

#include "base/bytes.hpp"

namespace ddb::proto {

/// It needs several packets of any usual MTU.
const Bytes& long_echo();
/// A client sends this short one first when it doubts a link, so that the server tries its own.
const Bytes& warning_echo();

}  // namespace ddb::proto
