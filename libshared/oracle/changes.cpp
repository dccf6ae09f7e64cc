#include "oracle/changes.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace ddb::oracle {

namespace {

constexpr size_t changed_spans_max = 64;

/// Otherwise a migration of thousands of small databases would search the whole history once for each.
bool is_cheaper_to_reread(env::State& state, const std::vector<env::MetaSpan>& spans, uint64_t revisions) {
  constexpr uint64_t revisions_for_free = 256, revisions_per_key = 16;
  uint64_t affordable = revisions_for_free;
  const auto cursor = state.cursor(env::Table::data);
  for (const env::MetaSpan& span : spans) {
    for (bool on = cursor->seek(span.key); on && affordable < revisions && span.contains(cursor->key()); on = cursor->next())
      affordable += revisions_per_key;
  }
  return affordable < revisions;
}

}  // namespace

Result<proto::MetaChangesPage> read_changes(env::State& state, const Record& record, const env::MetaChangesQuery& query) {
  if (query.spans.size() > changed_spans_max)
    return fail(Code::usage, "a query for changes has more than " + std::to_string(changed_spans_max) + " spans");
  if (query.through && query.through < query.since) return fail(Code::usage, "a query for changes ends before it begins");
  const Revision through = query.through ? query.through : record.revision;
  if (query.since < record.compacted || std::max(query.since, through) > record.revision ||
      (!query.through && is_cheaper_to_reread(state, query.spans, through.value - query.since.value)))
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
