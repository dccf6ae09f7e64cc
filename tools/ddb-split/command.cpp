#include "command.hpp"

#include <fmt/format.h>

#include "base/overloaded.hpp"
#include "proto/cached_ranges.hpp"

namespace ddb::split {

std::string command_of(const policy::Decision& decision, const std::vector<Bytes>& cuts) {
  const uint64_t range = decision.range.value;
  return std::visit(
      Overloaded{
          [](const std::monostate&) { return std::string{}; },
          [&](const policy::SplitAction&) {
            std::string command = "ddb-split at";
            for (const Bytes& key : cuts) command += " --key " + to_hex(key);
            return command;
          },
          [&](const policy::LeadAction& lead) { return fmt::format("ddb-split lead {} {}", range, lead.node.value); },
          [&](const policy::MoveAction& move) {
            return fmt::format("ddb-split move {} {} {}", range, move.from.node.value, move.to.node.value);
          },
          [&](const policy::ReadersAction& readers) {
            std::string command = fmt::format("ddb-split readers {}", range);
            for (const policy::Place& place : readers.places) command += fmt::format(" {}", place.node.value);
            return command;
          },
          [&](const policy::PlaceAction& place) {
            if (place.ahead_ms == proto::cached_ahead_ms) return fmt::format("ddb-split present {} gateways", range);
            if (place.ahead_ms)
              return fmt::format("ddb-split present {} {}", range, *place.ahead_ms > 0 ? "everywhere" : "leader");
            return fmt::format("ddb-split replicas {} {}", range, place.voters);
          },
          [&](const policy::BorderAction& border) {
            std::string command = "ddb-split at";
            for (const Bytes& key : border.keys) command += " --key " + to_hex(key);
            return command;
          },
          [&](const policy::MergeAction& merge) { return fmt::format("ddb-split merge {} {}", range, merge.right.value); }},
      decision.action);
}

}  // namespace ddb::split
