#include "pg/query/tree/correlation.hpp"

#include <algorithm>

#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

namespace {

template <class Part>
std::set<SourceId> free_sources(const Part& part) {
  std::set<SourceId> read, within{""};  // SQLite resolves a column without a source
  const auto note_column = [&](const Value& value) {
    if (value.op == Op::column) read.insert(value.source);
    return value.has(Trait::column);
  };
  walk(part, {.value = note_column, .from = [&](const From& from) { return within.insert(from.id), true; }});
  for (const SourceId& id : within) read.erase(id);
  return read;
}

void add_leaves(const From& from, std::vector<const From*>& out) {
  if (from.shape != From::Shape::join) return out.push_back(&from);
  add_leaves(*from.left, out);
  add_leaves(*from.right, out);
}

}  // namespace

std::set<SourceId> sources_read(const Value& value) {
  return value.has(Trait::column) ? free_sources(value) : std::set<SourceId>{};
}

std::set<SourceId> sources_read(const Select& select) { return free_sources(select); }

size_t reads_of(const Common& part, const Select& select) {
  size_t count = 0;
  walk(select, {.from = [&](const From& from) {
         return count += from.shape == From::Shape::common && from.name == part.id ? 1 : 0, true;
       }});
  return count;
}

bool reads_directly(const Common& part, const Select& select) {
  return std::ranges::any_of(leaves_of(select.from),
                             [&](const From* one) { return one->shape == From::Shape::common && one->name == part.id; });
}

bool is_row_by_row(const Common& part, const Select& step) {
  return reads_directly(part, step) && !step.has_own_clauses() && !step.aggregates && !step.windows;
}

std::vector<const From*> leaves_of(std::span<const From> from) {
  std::vector<const From*> out;
  for (const From& one : from) add_leaves(one, out);
  return out;
}

bool reads_outer(const Value& value, std::span<const From> from) {
  std::set<SourceId> read = sources_read(value);
  for (const From* const source : leaves_of(from)) read.erase(source->id);
  return !read.empty();
}

}  // namespace ddb::pg::queries
