// The names of requests to ranges, in metrics and in the reports of crashes.
#pragma once

#include <array>
#include <string_view>

#include "base/crash_context.hpp"
#include "proto/pushdown.hpp"

namespace ddb::proto {

/// "other", then the alternatives of RangeRequestBody, in their order.
inline constexpr auto range_request_kinds = std::to_array<std::string_view>(
    {"other",  "read",  "commit", "settle",     "prepare",         "validate", "decide", "recover", "query_locks", "resolve",
     "forget", "split", "leave",  "find_locks", "change_replicas", "lead",     "merge",  "ahead",   "keep",        "list_locks"});

/// `body` outlives the scope.
inline auto range_crash_scope(const RangeRequestBody& body, RangeId range) {
  return CrashScope{[&body, range](CrashLine& line) {
    const size_t kind = body.index() + 1;
    line.add(" request=").add(range_request_kinds[kind < range_request_kinds.size() ? kind : 0]);
    line.add(" range=").add_number(range.value);
    if (const ReadRequest* const read = read_with_pushdown(body))
      line.add(" pushdown=").add(pushdown_of(*read) == Pushdown::program ? "program" : "selection");
  }};
}

}  // namespace ddb::proto
