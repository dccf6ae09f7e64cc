#include "sql/read/ordered_read.hpp"

#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

OrderedRead::~OrderedRead() {
  for (sqlite3_value* argument : arguments_) sqlite3_value_free(argument);
}

Result<void> OrderedRead::start(std::span<sqlite3_value*> arguments) {
  const ValueView bound = order().bound >= 0 ? view_of(arguments[static_cast<size_t>(order().bound)]) : ValueView{};
  if (const auto* blob = std::get_if<codec::BlobView>(&bound)) bound_ = blob->bytes;
  for (size_t i = 0; order().nulls_apart && i < arguments.size(); ++i)
    if (arguments_.emplace_back(sqlite3_value_dup(arguments[i])) == nullptr)
      return fail(SqlState::out_of_memory, "out of memory");
  const auto read = order().nulls_apart ? read_part(order().descending) : cursor_.filter(plan_, arguments);
  return read ? find_row() : read;
}

Result<void> OrderedRead::next() {
  const auto moved = cursor_.next();
  return moved ? find_row() : moved;
}

Result<void> OrderedRead::read_part(bool nulls) {
  in_nulls_ = nulls;
  return cursor_.filter(*table_.plans[nulls ? order().nulls_plan : order().values_plan], arguments_);
}

Result<void> OrderedRead::find_row() {
  for (;;) {
    if (cursor_.at_end()) {
      const bool in_first_part = order().nulls_apart && in_nulls_ == order().descending;
      if (!in_first_part) return {};
      if (auto read = read_part(!in_nulls_); !read) return read;
      continue;
    }
    const auto value = cursor_.column(order().key.position);
    if (!value) return std::unexpected(value.error());
    // BI1: a part may hold more rows than were asked for, and SQLite does not know this condition.
    if (!order().nulls_apart || codec::is_null(*value) == in_nulls_) {
      const bool is_stray = !order().nulls_apart && order().key.nulls_high && codec::is_null(*value);  // SQLite will drop it
      if (bound_ && !is_stray)
        beyond_bound_ = order().descending ? order().key.of(*value) < *bound_ : order().key.of(*value) > *bound_;
      return {};
    }
    if (auto moved = cursor_.next(); !moved) return moved;
  }
}

}  // namespace ddb::sql
