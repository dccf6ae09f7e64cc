// The two schemas that a database has while a migration is open, each as its sessions see it.
//
// They share the rows of most tables. What one side alone has, a column or an index, is kept up by who writes on the other, so
// that either can be read at any time (SC8 in catalog.hpp). A table whose columns are made of others, or whose rows are found by
// another key, has its rows twice, and who writes one writes its counterpart (SC9).
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

enum class Side : uint8_t { before, after };  // the migration

/// The same one, when none is open.
struct Sides {
  std::shared_ptr<const Schema> before;
  std::shared_ptr<const Schema> after;

  const std::shared_ptr<const Schema>& of(Side side) const { return side == Side::before ? before : after; }
};
Sides sides_of(std::shared_ptr<const Schema> schema);
/// What the migration that is open makes of the schema; none is: the schema as it is.
Schema migrated(const Schema& schema);

/// try_again: not yet; refused: not any more. `ahead`: for who fills new tables of the schema after it, before others see them.
Result<void> can_read(const Schema& schema, Side side, bool ahead = false);

/// The side of a client that was written for the migration `named`; empty: of one that does not say, at this gateway.
/// Errors as can_read()'s.
Result<Side> side_for(const Schema& schema, const std::string& named, const std::string& gateway, bool ahead = false);

/// Whether `after` leaves alone what an open migration is about, and still goes with it. try_again names both.
Result<void> leaves_migration_alone(const Schema& before, const Schema& after);

std::unexpected<Error> not_open(std::string_view migration);
/// try_again: the migration that is open is paused.
Result<void> goes_on(const Schema& schema);

}  // namespace ddb::sql
