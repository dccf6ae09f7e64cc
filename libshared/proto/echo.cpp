#include "proto/echo.hpp"

#include "codec/archive.hpp"
#include "proto/admin.hpp"

namespace ddb::proto {

namespace {

struct PaddedEventsRequest {
  uint64_t age_ms = 0;
  Bytes padding{};

  static constexpr auto fields() { return FieldList<&PaddedEventsRequest::age_ms, &PaddedEventsRequest::padding>{}; }
};

/// It is written as that alternative of an AdminRequest is.
struct PaddedAdminRequest {
  uint64_t alternative = AdminRequest{EventsRequest{}}.index();
  PaddedEventsRequest request{};

  static constexpr auto fields() { return FieldList<&PaddedAdminRequest::alternative, &PaddedAdminRequest::request>{}; }
};

Bytes echo_with(size_t padding) { return codec::encode(PaddedAdminRequest{.request = {.padding = Bytes(padding, 'e')}}); }

}  // namespace

const Bytes& long_echo() {
  static const Bytes body = echo_with(10'000);  // more than a jumbo frame
  return body;
}

const Bytes& warning_echo() {
  static const Bytes body = echo_with(1);
  return body;
}

}  // namespace ddb::proto
