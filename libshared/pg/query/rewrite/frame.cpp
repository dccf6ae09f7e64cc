#include "pg/query/rewrite/frame.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "pg/query/tree/change.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

Value Groups::column(size_t place) const {
  Value out = column_value(id, fmt::format("c{}", place), columns.at(place).kind);
  out.kind.nullable = out.kind.nullable || (place < keys && sets.size() > 1);
  return out;
}

Value Groups::lift(const Value& value) {
  const auto is_it = [&](const Value& one) { return same(one, value); };
  const auto place = static_cast<size_t>(std::ranges::find_if(columns, is_it) - columns.begin());
  if (place == columns.size()) columns.push_back(value);
  Value out = column(place);
  out.kind.nullable = std::exchange(out.kind, value.kind).nullable;
  return out;
}

Frame::Frame(Rewriter& rewriter, const Select& query)
    : bound{query}, outer{rewriter.frame}, sources{leaves_of(query.from)}, rewriter_{rewriter} {
  if (query.change && query.change->verb != Change::Verb::insert)
    witnesses.push_back(column_value(query.change->target, query.change->table->columns.at(0).name));
  rewriter.frame = this;
}

bool Frame::has_source(const SourceId& id) const {
  return std::ranges::count(sources, id, &From::id) > 0 || (bound.change && bound.change->target == id);
}

bool Frame::is_read_by(const Value& value) const {
  return std::ranges::any_of(sources_read(value), [&](const SourceId& id) { return has_source(id); });
}

bool Frame::is_read_by(const Select& select) const {
  return std::ranges::any_of(sources_read(select), [&](const SourceId& id) { return has_source(id); });
}

Frame* owner_of(const Rewriter& rewriter, const SourceId& id) {
  Frame* frame = rewriter.frame;
  while (frame != nullptr && !id.empty() && !frame->has_source(id)) frame = frame->outer;
  return frame;
}

void add_witness(Rewriter& rewriter, const From& bound) {
  std::vector<Value>& witnesses = rewriter.frame->witnesses;
  const auto known = rewriter.columns.find(bound.id);
  if (known != rewriter.columns.end() && !known->second.empty()) witnesses.push_back(known->second.front());
  else if (!bound.columns.empty()) witnesses.push_back(column_value(bound.id, bound.columns.front().name));
  else if (bound.table != nullptr) witnesses.push_back(column_value(bound.id, bound.table->columns.at(0).name));
}

Value rewrite_column(Rewriter& rewriter, const Value& bound) {
  const auto known = bound.is_hidden() ? rewriter.columns.end() : rewriter.columns.find(bound.source);
  const bool is_replaced = known != rewriter.columns.end();
  DDB_ASSERT(!is_replaced || bound.place() < known->second.size());
  Value out = is_replaced ? known->second[bound.place()] : bound;
  if (!out.kind.fields) out.kind.fields = bound.kind.fields;
  Frame* const owner = owner_of(rewriter, bound.source);
  return owner != nullptr && owner->reads_groups() ? owner->groups->lift(out) : std::move(out);
}

}  // namespace ddb::pg::queries
