// What programs report about copied stubs of an adopted database (sqlite/enrolment.hpp), for `ddb-status events`.
// The main database also has its new aliases here, and the events of gateways (client/reported_event.hpp).
//
//   metadata key of the database   value
//   stub_event/<slot>              StubEvent; a digest of its text chooses the slot, which bounds their number
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "env/meta.hpp"

namespace ddb::proto {

inline constexpr std::string_view stub_event_prefix = "stub_event/";
inline constexpr uint64_t stub_event_slots = 251;

/// Stored: only append fields.
struct StubEvent {
  uint64_t millis = 0;  // since 1970, by the oracle's clock
  std::string name;
  std::string text;

  static constexpr auto fields() { return FieldList<&StubEvent::millis, &StubEvent::name, &StubEvent::text>{}; }
};

}  // namespace ddb::proto
