// These functions decide whether a replica may serve a request, and build the reply that sends the client elsewhere.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "proto/range.hpp"
#include "replica/data_record.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

/// Returns true if the request names the range's split version, and all its keys lie in the range.
bool is_routed(const replica::MachineHost& host, const proto::RangeRequest& request);

/// Names the range and its leader. `in_doubt` says that the request was proposed, so it may still take effect.
proto::Redirect redirect(const replica::MachineHost& host, bool in_doubt = false);
/// As redirect(), for a client with an old map. It adds the half that the range gave up, and the range that has the request's
/// key.
proto::Redirect redirect_for(const replica::MachineHost& host, const proto::RangeRequest& request);

/// H1: returns the reply to every request if this replica is damaged or the range has stopped, and otherwise nullopt.
std::optional<proto::RangeReply> unsound(const replica::MachineHost& host, const replica::DataRecord& record,
                                         bool in_doubt = false);
/// As unsound(), but a frozen range refuses too (M1).
std::optional<proto::RangeReply> barred(const replica::MachineHost& host, const replica::DataRecord& record,
                                        bool in_doubt = false);
/// Returns true if barred() applies to this request. A frozen range still takes the request that unfreezes it.
bool is_barred(const replica::MachineHost& host, const replica::DataRecord& record, const proto::RangeRequestBody& body);

/// UP1: refuses `what` while a release below `level` runs or may run again, because that would not understand the result.
std::optional<Error> hold_back(const replica::MachineHost& host, uint32_t level, Code code, const std::string& what);

}  // namespace ddb::range
