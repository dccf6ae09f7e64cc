#include "proto/spans_read.hpp"

#include <algorithm>
#include <utility>

#include "codec/group_key.hpp"
#include "codec/index_entry.hpp"
#include "env/span.hpp"

namespace ddb::proto {

Bytes followed_key(const env::Follow& follow, const env::KeyValue& entry) {
  const Bytes logical = codec::is_stored_in_group(entry.key) ? codec::logical_key(entry.key) : Bytes{};
  const BytesView parts = codec::row_parts_of_entry(logical.empty() ? entry.key : logical, entry.value, follow.index_columns);
  if (parts.empty()) return {};
  Bytes key = follow.row_prefix;
  key.append(parts);
  if (codec::is_logical(key)) key = codec::stored_key(key);
  return key;
}

std::vector<env::KeySpan> spans_read(const ReadRequest& request, const ReadReply& reply) {
  std::vector<env::KeySpan> spans;
  spans.reserve(request.keys.size() + reply.spans.size() + reply.followed.size());
  const auto add_page = [&](const env::KeySpan& span, const std::optional<env::KeySpan>& rest) {
    if (env::KeySpan part = env::covered(span, request.reverse, rest); !env::is_empty(part)) spans.push_back(std::move(part));
  };
  for (const Bytes& key : request.keys) spans.push_back(env::point_span(key));
  if (request.scan) add_page(*request.scan, reply.rest);
  for (size_t i = 0; i < std::min(request.spans.size(), reply.spans.size()); ++i)
    if (reply.spans[i].is_read) add_page(request.spans[i], reply.spans[i].rest);
  for (size_t i = 0; request.follow && i < std::min(reply.rows.size(), reply.followed.size()); ++i)
    if (reply.followed[i]) spans.push_back(env::point_span(followed_key(*request.follow, reply.rows[i])));
  return spans;
}

}  // namespace ddb::proto
