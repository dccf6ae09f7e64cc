// These functions encode what a range sends: replies to its clients, and commands for its log.
#pragma once

#include <vector>

#include "base/bytes.hpp"
#include "proto/range.hpp"
#include "range/data_command.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

/// Sends nothing if `to` has no connection, as with the range's own requests.
void send_reply(replica::MachineHost& host, replica::RequestToken to, const proto::RangeReply& what);

/// Returns the log entry for the command and its riders (P18), with the present split version (D2) and level (UP2).
Bytes encode_command(const replica::MachineHost& host, CommandBody body, std::vector<CommandBody> riders = {});

}  // namespace ddb::range
