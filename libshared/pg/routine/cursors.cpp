#include "pg/routine/cursors.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace ddb::pg::routines {

void OpenCursor::take_keys(size_t count) {
  if (count == 0) return;
  const auto shown = static_cast<ptrdiff_t>(rows.columns->size() - count);
  rows.columns = std::make_shared<const std::vector<NamedKind>>(rows.columns->begin(), rows.columns->begin() + shown);
  for (std::vector<Value>& row : rows.rows) {
    keys.emplace_back(row.begin() + shown, row.end());
    row.resize(rows.columns->size());
  }
}

uint64_t OpenCursor::move(BlockStep::Direction direction, int64_t count) {
  using Direction = BlockStep::Direction;
  const int64_t size = std::ssize(rows.rows), before = place;
  DDB_ASSERT(place >= 0);
  DDB_ASSERT(place <= size + 1);
  count = std::clamp(direction == Direction::backward ? -count : count, -size - 2, size + 2);
  place = std::clamp(direction != Direction::absolute ? place + count
                     : count < 0                      ? size + 1 + count
                                                      : count,
                     int64_t{0}, size + 1);
  if (direction > Direction::backward || count == 0) return row() != nullptr ? 1 : 0;
  return static_cast<uint64_t>(std::abs(place - before) - (row() == nullptr && place != before ? 1 : 0));
}

const std::vector<Value>* OpenCursor::row() const {
  return place < 1 || place > std::ssize(rows.rows) ? nullptr : &rows.rows[static_cast<size_t>(place) - 1];
}

std::string Cursors::open(std::optional<std::string> name, OpenCursor cursor) {
  if (!name) name = "<unnamed portal " + std::to_string(++unnamed_) + ">";
  if (!open_.emplace(*name, std::move(cursor)).second) stop("42P03", "cursor \"" + *name + "\" already in use");
  return *name;
}

OpenCursor& Cursors::find(const std::string& name) {
  const auto found = open_.find(name);
  if (found == open_.end()) stop("34000", "cursor \"" + name + "\" does not exist");
  return found->second;
}

std::optional<OpenCursor> Cursors::take(const std::string& name) {
  auto found = open_.extract(name);
  return found ? std::optional{std::move(found.mapped())} : std::nullopt;
}

}  // namespace ddb::pg::routines
