#include "sim-sql/joins.hpp"

#include <fmt/format.h>

namespace sim {

namespace {

// The first 8 members and 4 teams stay; the others come and go.
constexpr uint64_t lasting_members = 8;
constexpr const char* members_by_team = " FROM team t CROSS JOIN member m ON m.team = t.id";

class FirstNumbers final : public ddb::sql::RowSink {
 public:
  ddb::Result<void> columns(std::span<const ddb::sql::ColumnInfo>) override { return {}; }
  ddb::Result<void> row(std::span<const ddb::codec::ValueView> values) override {
    numbers.push_back(std::get<int64_t>(values[0]));
    return {};
  }
  std::vector<int64_t> numbers;
};

/// The first column. Nullopt: the statement has failed.
std::optional<std::vector<int64_t>> numbers_of(ddb::sql::Session& session, const std::string& sql) {
  FirstNumbers rows;
  const auto done = session.execute(sql, {}, rows);
  if (done) return rows.numbers;
  const ddb::Error& error = done.error().error;
  require(error.code != ddb::Code::internal && error.code != ddb::Code::bad_data, sql + ": " + error.message);
  return std::nullopt;
}

void create_teams(ddb::sql::Session& session) {
  for (const char* sql : {"CREATE TABLE IF NOT EXISTS team (id INTEGER PRIMARY KEY)",
                          "CREATE TABLE IF NOT EXISTS member (id INTEGER PRIMARY KEY, team INT REFERENCES team, on_call, points, "
                          "UNIQUE (team, id))",
                          "INSERT OR IGNORE INTO team VALUES (0), (1), (2), (3)",
                          "INSERT INTO member SELECT value, value % 4, value = 0, 0 FROM generate_series(0, 7)"})
    if (!numbers_of(session, sql)) return;
}

/// Two of these in write skew would leave nobody on call.
std::string change_of_duty(World& world, ddb::sql::Session& session) {
  const auto on_call = numbers_of(session, fmt::format("SELECT m.id{} WHERE on_call", members_by_team));
  if (!on_call) return "ROLLBACK";
  require(!on_call->empty(), "R7: nobody is on call");
  if (on_call->size() == 1)
    return fmt::format("UPDATE member SET on_call = 1 WHERE id = {}", world.random().below(lasting_members));
  return fmt::format("UPDATE member SET on_call = 0 WHERE id = {}", (*on_call)[world.random().below(on_call->size())]);
}

std::string change_of_members(World& world) {
  const uint64_t member = world.random().below(lasting_members);
  const uint64_t team = world.random().below(2) + 4;
  switch (world.random().below(6)) {
    case 0: return fmt::format("INSERT INTO team VALUES ({})", team);
    case 1: return fmt::format("DELETE FROM team WHERE id = {}", team);
    case 2: return fmt::format("INSERT INTO member VALUES ({}, {}, 0, 0)", member + lasting_members, team);
    case 3: return "DELETE FROM member WHERE team IN (4, 5)";
    default:
      return fmt::format("UPDATE member SET points = points + iif(id = {0}, 1, -1) WHERE id IN ({0}, {1})", member,
                         (member + 5) % lasting_members);
  }
}

}  // namespace

void work_on_joins(World& world, ddb::sql::Session& session) {
  const auto sound = numbers_of(
      session, fmt::format("SELECT total(points) = 0 AND count(*) = (SELECT count(*) FROM member){} HAVING count(*) > 0",
                           members_by_team));
  if (!sound || sound->empty()) return create_teams(session);
  require(sound->front() == 1, "R8, K18: points are lost, or a member has no team");
  if (numbers_of(session, "BEGIN") &&
      numbers_of(session, world.chance(0.5) ? change_of_duty(world, session) : change_of_members(world)))
    (void)numbers_of(session, "COMMIT");
  session.rollback();
}

}  // namespace sim
