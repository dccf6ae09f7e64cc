#include "pg/query/tree/select.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

bool Select::is_open() const { return std::ranges::any_of(targets, &Target::is_open); }

std::vector<std::string> Select::names() const {
  std::vector<std::string> out;
  std::set<std::string> taken{"true", "false"};  // SQLite renames columns that are called so
  for (const Target& target : targets) {
    std::string name = shape == Shape::values ? fmt::format("column{}", out.size() + 1) : target.name;
    while (!taken.insert(sql::to_lower(name)).second) name += fmt::format("_{}", out.size() + 1);
    out.push_back(std::move(name));
  }
  return out;
}

bool is_star(std::span<const Target> targets) {
  const size_t size = targets.front().star_size;
  const auto is_unchanged = [&](const Target& one) {
    return one.value.op == Op::column && one.value.source == targets.front().value.source && one.value.name == one.name;
  };
  return size > 0 && size <= targets.size() && std::ranges::all_of(targets.first(size), is_unchanged);
}

std::shared_ptr<const Select> shared(Select select) { return std::make_shared<const Select>(std::move(select)); }

From subquery_source(Select query, SourceId id) {
  return {.shape = From::Shape::subquery, .id = std::move(id), .query = shared(std::move(query))};
}

From joined(From left, From::Join join, From right, std::optional<Value> on) {
  return {.shape = From::Shape::join,
          .join = join,
          .left = std::make_shared<const From>(std::move(left)),
          .right = std::make_shared<const From>(std::move(right)),
          .on = std::move(on)};
}

}  // namespace ddb::pg::queries
