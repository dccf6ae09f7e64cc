#include "range/refusals.hpp"

#include <algorithm>
#include <variant>

#include "base/rule.hpp"
#include "proto/within.hpp"
#include "replica/check_request.hpp"

namespace ddb::range {

namespace {

Error stopped(RangeId range) {
  return {Code::bad_data,
          "range " + std::to_string(range.value) + " has stopped: its replicas differ, and no majority agrees",
          "see what ddb-split list says of it",
          {}};
}

}  // namespace

bool is_routed(const replica::MachineHost& host, const proto::RangeRequest& request) {
  const proto::RangeDescriptor& descriptor = host.descriptor();
  return request.epoch.split == descriptor.epoch.split && proto::is_within(request.body, descriptor.span);
}

proto::Redirect redirect(const replica::MachineHost& host, bool in_doubt) {
  const proto::RangeDescriptor& self = host.descriptor();
  if (!self.id) return {{}, {}, in_doubt};  // uninitialised
  return {{self}, host.leader(), in_doubt};
}

proto::Redirect redirect_for(const replica::MachineHost& host, const proto::RangeRequest& request) {
  proto::Redirect told = redirect(host);
  const auto tell = [&](BytesView key) {
    const auto* holder = host.holder_of(key);
    const bool known = holder == nullptr || std::any_of(told.descriptors.begin(), told.descriptors.end(),
                                                        [&](const auto& other) { return other.id == holder->id; });
    if (!known) told.descriptors.push_back(*holder);
  };
  if (const Bytes& end = host.descriptor().span.end; !end.empty()) tell(end);
  tell(replica::first_key(request.body));
  return told;
}

std::optional<proto::RangeReply> unsound(const replica::MachineHost& host, const replica::DataRecord& record, bool in_doubt) {
  const proto::Health& health = record.health;
  if (!DDB_KEEPS("H1.serve")) return std::nullopt;
  if (health.stopped) return stopped(host.descriptor().id);
  if (std::ranges::find(health.damaged, host.id()) == health.damaged.end()) return std::nullopt;
  return proto::Redirect{{host.descriptor()}, {}, in_doubt};
}

std::optional<proto::RangeReply> barred(const replica::MachineHost& host, const replica::DataRecord& record, bool in_doubt) {
  if (record.frozen && DDB_KEEPS("M1.serve")) return redirect(host, in_doubt);  // until it is known who has the keys then
  return unsound(host, record, in_doubt);
}

bool is_barred(const replica::MachineHost& host, const replica::DataRecord& record, const proto::RangeRequestBody& body) {
  const auto* merge = std::get_if<proto::MergeRequest>(&body);
  const bool thaws = merge != nullptr && std::holds_alternative<proto::Unfreeze>(merge->step);
  return !(thaws && record.frozen) && barred(host, record).has_value();
}

std::optional<Error> hold_back(const replica::MachineHost& host, uint32_t level, Code code, const std::string& what) {
  if (host.level() >= level) return std::nullopt;
  return Error{code,
               what + " while the cluster may go back to an earlier release, or a node of the range runs one",
               "once all machines have this release, run ddb-oracle upgrade",
               {}};
}

}  // namespace ddb::range
