#include "oracle/changes.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace ddb::oracle {

namespace {

constexpr size_t changed_spans_max = 64;

/// Otherwise a migration or a restore of thousands of small databases would search the whole history once for each.
/// Costs are in bytes of history; a key that is read anew is also sent and parsed. The test itself decodes nothing.
bool is_cheaper_to_reread(env::State& state, const env::MetaChangesQuery& query) {
  constexpr uint64_t row_cost_min = 1024, cost_for_free = 256 * row_cost_min, reread_factor = 16;
  const auto history = state.cursor(env::Table::txn), keys = state.cursor(env::Table::data);
  bool has_more = history->seek(history_key(query.since.next()));
  uint64_t history_cost = 0, affordable = cost_for_free;
  const auto exceeds_affordable = [&] {
    for (; has_more && history_cost < affordable; has_more = history->next())
      history_cost += std::max<uint64_t>(history->value().size(), row_cost_min);
    return has_more;
  };
  for (const env::MetaSpan& span : query.spans) {
    for (bool on = exceeds_affordable() && keys->seek(span.key); on && span.contains(keys->key()); on = keys->next()) {
      affordable += reread_factor * std::max<uint64_t>(keys->value().size(), row_cost_min);
      if (!exceeds_affordable()) return false;
    }
  }
  return has_more;
}

}  // namespace

Result<proto::MetaChangesPage> read_changes(env::State& state, const Record& record, const env::MetaChangesQuery& query) {
  if (query.spans.size() > changed_spans_max)
    return fail(Code::usage, "a query for changes has more than " + std::to_string(changed_spans_max) + " spans");
  if (query.through && query.through < query.since) return fail(Code::usage, "a query for changes ends before it begins");
  const Revision through = query.through ? query.through : record.revision;
  if (query.since < record.compacted || std::max(query.since, through) > record.revision ||
      (!query.through && is_cheaper_to_reread(state, query)))
    return fail(Code::too_old, "the oracle cannot tell the changes since revision " + std::to_string(query.since.value),
                "read the keys anew");

  proto::MetaChangesPage page{{through, {}}, through};
  std::map<Bytes, env::MetaEvent> last;
  size_t examined = 0;
  const auto cursor = state.cursor(env::Table::txn, history_key(through.next()));
  for (bool on = cursor->seek(history_key(query.since.next())); on; on = cursor->next()) {
    for (env::MetaEvent& event : open_row<Events>(cursor->key(), cursor->value()).list) {
      if (std::ranges::none_of(query.spans, [&](const env::MetaSpan& span) { return span.contains(event.entry.key); })) continue;
      env::MetaEvent& slot = last[event.entry.key];
      slot = std::move(event);
    }
    examined += cursor->value().size();
    if (examined < proto::meta_page_bytes) continue;
    page.changes.revision = Revision{row_id(cursor->key())};
    break;
  }
  for (auto& [key, event] : last) page.changes.events.push_back(std::move(event));
  return page;
}

}  // namespace ddb::oracle
