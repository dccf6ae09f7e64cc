// Stores an event of a program that has no directory of its own, for `ddb-status events` (proto/stub_event.hpp).
#pragma once

#include <string_view>

#include "client/oracle_client.hpp"
#include "proto/stub_event.hpp"

namespace ddb::client {

/// It replaces the last event of this name and `subject`. Its time is the oracle's, if it has none or a later one.
void report_event(OracleClient& oracle, std::string_view subject, proto::StubEvent event, Done<void> done);

}  // namespace ddb::client
