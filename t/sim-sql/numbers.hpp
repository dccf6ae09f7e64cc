// What gateways do where the oracle loses most of its members now and then: they draw numbers and make tables. No number of a sequence or an
// AUTOINCREMENT table is given twice, and no new table has rows of another one (N5).
#pragma once

#include <map>
#include <set>

#include "sim/world.hpp"
#include "sql/catalog/catalog.hpp"
#include "sql/session.hpp"

namespace sim {

/// Those that were given, by table, as spans without gaps: first and last.
class GivenNumbers {
 public:
  void note(uint64_t table, int64_t number);

 private:
  std::map<uint64_t, std::map<int64_t, int64_t>> given_;
};

/// A sequence that one gateway restarts at ever higher numbers, while all draw from it. No number is given twice, and none from a void block.
class RestartedSequence {
 public:
  void restart(ddb::sql::Catalog& catalog);
  void draw(ddb::sql::Catalog& catalog);

 private:
  GivenNumbers given_;
  uint64_t begun_ = 0;              // restarts; each begins at its number times 2^32
  std::set<uint64_t> returned_{0};  // the others may take effect at any time
};

/// A turn of a program written for SQLite, or a draw from a block as by any release. There is no write lock, as if each had lost it (WL10).
void draw_in_turn(World& world, ddb::sql::RowIds& ids, GivenNumbers& given);

/// One statement, or several that belong together. True: it came to what it is for.
bool draw_numbers(World& world, ddb::sql::Catalog& catalog, ddb::sql::Session& session, GivenNumbers& given);

}  // namespace sim
