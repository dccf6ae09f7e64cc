#include "sim-sql/numbers.hpp"

#include <optional>
#include <string>

#include "sql/numbering/sequence.hpp"

namespace sim {

namespace {

constexpr int many_max = 40'000;  // several blocks of sql/numbering/row_ids.hpp
constexpr uint64_t restarted_table = 1'000'000;
constexpr uint64_t table_of_turns = restarted_table + 1;

class OneNumber final : public ddb::sql::RowSink {
 public:
  ddb::Result<void> columns(std::span<const ddb::sql::ColumnInfo>) override { return {}; }
  ddb::Result<void> row(std::span<const ddb::codec::ValueView> values) override {
    if (const auto* integer = std::get_if<int64_t>(&values.front())) number = *integer;
    return {};
  }
  std::optional<int64_t> number;
};

std::optional<int64_t> ask(ddb::sql::Session& session, const std::string& sql) {
  OneNumber answer;
  const auto done = session.execute(sql, {}, answer);
  require(done || done.error().error.code != ddb::Code::internal, sql + ": " + (done ? "" : done.error().error.message));
  return done ? answer.number : std::nullopt;
}

/// Without SQL: nobody waits for that long.
bool draw_many(World& world, ddb::sql::Catalog& catalog, const ddb::sql::Table& sequence, GivenNumbers& given) {
  const auto course = course_of(*ddb::sql::Sequence::of(sequence));
  const uint64_t table = sequence.id;
  for (uint64_t left = world.random().below(many_max); left > 0; --left) {
    const auto number = catalog.row_ids().next(table, course);
    if (!number || !*number) return false;
    given.note(table, **number);
  }
  return true;
}

bool make_table(World& world, ddb::sql::Session& session) {
  const std::string name = "f" + std::to_string(world.fresh_id());
  if (!session.execute("CREATE TABLE " + name + " (id INTEGER PRIMARY KEY, v)")) return false;
  const auto rows = ask(session, "SELECT count(*) FROM " + name);
  require(!rows || *rows == 0, "a new table has rows of a lost one (N5)");
  return session.execute("INSERT INTO " + name + " VALUES (1, 1), (2, 2), (3, 3)").has_value();
}

}  // namespace

void GivenNumbers::note(uint64_t table, int64_t number) {
  auto& spans = given_[table];
  const auto after = spans.upper_bound(number);
  const bool has_before = after != spans.begin();
  const auto before = has_before ? std::prev(after) : spans.end();
  require(!has_before || before->second < number,
          "number " + std::to_string(number) + " of table " + std::to_string(table) + " was given again (N5)");
  const bool joins_next = after != spans.end() && after->first == number + 1;
  const int64_t last = joins_next ? after->second : number;
  if (joins_next) spans.erase(after);
  if (has_before && before->second == number - 1) before->second = last;
  else spans.emplace(number, last);
}

void RestartedSequence::restart(ddb::sql::Catalog& catalog) {
  const uint64_t own = ++begun_;
  if (catalog.row_ids().restart(restarted_table, own << 32)) returned_.insert(own);
}

void RestartedSequence::draw(ddb::sql::Catalog& catalog) {
  const uint64_t newest = *returned_.rbegin();
  if (!catalog.pin()) return;
  const auto number = catalog.row_ids().next(restarted_table, false);
  const auto restart = static_cast<uint64_t>(number.value_or(0)) >> 32;
  if (!number || !returned_.contains(restart)) return;
  require(restart >= newest, "number " + std::to_string(*number) + " was given after a later restart had returned");
  given_.note(restarted_table, *number);
}

void draw_in_turn(World& world, ddb::sql::RowIds& ids, GivenNumbers& given) {
  const bool takes_turn = world.chance(0.8);
  if (takes_turn) {
    ids.read_ahead(table_of_turns);
    ids.begin_turn(ddb::sql::RowIds::Surplus::given_back);
    ids.lease_ahead(table_of_turns, world.random().below(8));
  }
  for (uint64_t left = world.random().below(8); left > 0; --left)
    if (const auto rowid = ids.next(table_of_turns, false)) given.note(table_of_turns, *rowid);
  if (takes_turn) ids.give_back(table_of_turns);
  ids.end_turns();
}

bool draw_numbers(World& world, ddb::sql::Catalog& catalog, ddb::sql::Session& session, GivenNumbers& given) {
  const uint64_t drawn = world.random().below(100);
  if (drawn < 15) return make_table(world, session);
  const bool is_sequence = drawn < 55;
  const auto schema = catalog.schema();
  const auto* table = schema->find_table(is_sequence ? "s" : "n");
  if (table == nullptr) {
    const std::string text = is_sequence ? ddb::sql::Sequence{}.create_text("s", true)
                                         : "CREATE TABLE IF NOT EXISTS n (id INTEGER PRIMARY KEY AUTOINCREMENT, v)";
    (void)session.execute(text);
    return false;
  }
  if (drawn < 25) return draw_many(world, catalog, *table, given);
  if (drawn > 85) return session.execute("DELETE FROM n").has_value();
  const auto number = ask(session, is_sequence ? "SELECT nextval('s')" : "INSERT INTO n (v) VALUES (1) RETURNING id");
  if (number) given.note(table->id, *number);
  return number.has_value();
}

}  // namespace sim
