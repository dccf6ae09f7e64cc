// A question to all gateways, or a signal for one session, as it goes through the oracle. Append only: it is stored in the metadata.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/field_list.hpp"

namespace ddb::gateway {

struct ActivityQuestion {
  static constexpr std::string_view key = "activity/asked";

  enum class Kind : uint8_t { sessions, statements, reset, cancel, end };
  Kind kind = Kind::sessions;
  std::string from{};    // the gateway that asks, which needs no answer from itself; empty: another program
  uint32_t process = 0;  // that is to get a signal
  int64_t connected_at = 0;

  static constexpr auto fields() {
    using T = ActivityQuestion;
    return FieldList<&T::kind, &T::from, &T::process, &T::connected_at>{};
  }
};

}  // namespace ddb::gateway
