#include "pg/query/bind/windows.hpp"

#include <fmt/format.h>

#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/ordering.hpp"

namespace ddb::pg::queries {

namespace {

// WindowDef.frameOptions
constexpr int64_t frame_given = 0x1, frame_range = 0x2, frame_rows = 0x4, from_first = 0x20, from_current = 0x200,
                  to_current = 0x400, from_preceding = 0x800, to_preceding = 0x1000, without_row = 0x8000,
                  without_group = 0x10000, without_ties = 0x20000;

Value frame_offset(Binder& binder, Value offset, const Window& window) {
  if (window.unit != Window::Unit::range) return convert(binder, std::move(offset), oid::int8);
  const uint32_t key = window.order.front().value.type();
  return convert(binder, std::move(offset), is_time(key) ? oid::interval : is_integer(key) ? oid::int8 : key);
}

void bind_frame(Binder& binder, const Node& definition, Window& window, Scope& scope) {
  const auto has = [options = definition["frameOptions"].number()](int64_t bits) { return (options & bits) != 0; };
  if (!has(frame_given)) return;
  window.unit = has(frame_range) ? Window::Unit::range : has(frame_rows) ? Window::Unit::rows : Window::Unit::groups;
  if (has(frame_range) && (definition["startOffset"] || definition["endOffset"]) && window.order.size() != 1)
    stop("42P20", "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column", definition.offset());
  const auto edge = [&](const Node& offset, int64_t at_row, int64_t before) {
    using enum Window::Edge::Side;
    Window::Edge out{.side = has(at_row) ? current : has(before) ? preceding : following};
    if (offset) out.offset = frame_offset(binder, binder.expression(offset, scope), window);
    return out;
  };
  window.start = edge(definition["startOffset"], from_current, from_first | from_preceding);
  window.end = edge(definition["endOffset"], to_current, to_preceding);
  window.exclusion = has(without_row)     ? Window::Exclusion::row
                     : has(without_group) ? Window::Exclusion::group
                     : has(without_ties)  ? Window::Exclusion::ties
                                          : Window::Exclusion::none;
}

}  // namespace

Window bind_window(Binder& binder, const Node& definition, Scope& scope) {
  const size_t count = scope.windows == nullptr ? 0 : scope.windows->size();
  const auto named = [&](const Node& name) -> const Node& {
    for (size_t i = 0; i < count; ++i)
      if (scope.windows->at(i)["name"].text() == name.text()) return scope.windows->at(i);
    stop("42704", fmt::format("window \"{}\" does not exist", name.text()), definition.offset());
  };
  const Node& own = definition["name"] ? (definition.skip(), named(definition["name"])) : definition;
  const auto clause = [&](std::string_view member) -> const Node& {
    const Node* level = &own;
    for (size_t steps = 0; !(*level)[member] && (*level)["refname"] && steps <= count; ++steps)
      level = &named((*level)["refname"]);
    return (*level)[member];
  };
  (void)own["refname"];
  Window out;
  for (const Node& key : clause("partitionClause")) out.partition.push_back(resolved(binder, binder.expression(key, scope)));
  out.order = bind_sort_keys(binder, clause("orderClause"), scope);
  bind_frame(binder, own, out, scope);
  return out;
}

}  // namespace ddb::pg::queries
