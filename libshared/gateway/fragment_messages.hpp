// What gateways say about fragments, at their ActivityPort. On the wire: append fields only.
//
// The sender asks for one page after the other, so a worker holds one page at most, and notices a sender that is gone.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sql/fragment/fragment.hpp"

namespace ddb::gateway {

/// A worker answers within this time, with an empty page if need be.
constexpr Duration fragment_heartbeat = std::chrono::milliseconds{500};
/// Either side gives the other one up after this much silence.
constexpr Duration fragment_timeout = std::chrono::seconds{5};

struct FragmentRequest {
  enum class Kind : uint8_t { start, next_page, cancel };

  Kind kind = Kind::start;
  uint64_t id = 0;  // random; the other fields are only for `start`
  std::optional<sql::Fragment> fragment{};
  std::string release{};
  std::string region{};  // a worker in another one answers wrong_range (FR6); empty: any will do

  static constexpr auto fields() {
    using T = FragmentRequest;
    return FieldList<&T::kind, &T::id, &T::fragment, &T::release, &T::region>{};
  }
};

struct FragmentPage {
  std::vector<env::KeyValue> pairs{};
  std::optional<sql::FragmentSummary> summary{};  // on the last page

  static constexpr auto fields() { return FieldList<&FragmentPage::pairs, &FragmentPage::summary>{}; }
};

}  // namespace ddb::gateway
