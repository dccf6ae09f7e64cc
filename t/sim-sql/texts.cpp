#include "sim-sql/texts.hpp"

#include <fmt/format.h>

namespace sim {

namespace {

class FirstText final : public ddb::sql::RowSink {
 public:
  ddb::Result<void> columns(std::span<const ddb::sql::ColumnInfo>) override { return {}; }
  ddb::Result<void> row(std::span<const ddb::codec::ValueView> values) override {
    if (text.empty()) text = std::get<std::string_view>(values[0]);
    return {};
  }
  std::string text;
};

std::string text_statement(World& world) {
  const uint64_t drawn = world.random().below(100);
  const uint64_t rowid = world.random().below(20);
  const uint64_t first = world.random().below(6);
  const uint64_t second = world.random().below(6);
  if (drawn < 10) return "CREATE VIRTUAL TABLE IF NOT EXISTS notes USING fts5(body)";
  if (drawn < 45) return fmt::format("REPLACE INTO notes(rowid, body) VALUES ({}, 'w{} w{}')", rowid, first, second);
  if (drawn < 55)
    return fmt::format("UPDATE notes SET body = 'w{}' WHERE notes MATCH 'w{}' AND rowid > {}", first, second, rowid);
  if (drawn < 60) return fmt::format("DELETE FROM notes WHERE rowid = {}", rowid);
  if (drawn < 75) return "PRAGMA integrity_check(notes)";
  return fmt::format(
      "SELECT iif((SELECT group_concat(rowid) FROM notes('w{0}') WHERE rank < 0) IS (SELECT group_concat(rowid) FROM notes WHERE "
      "instr(body, 'w{0}')), 'ok', 'other rows')",
      first);
}

}  // namespace

void work_on_texts(World& world, ddb::sql::Session& session) {
  const std::string sql = text_statement(world);
  FirstText answer;
  const auto done = session.execute(sql, {}, answer);
  const std::string said = done ? answer.text : done.error().error.message;
  const bool sound = done ? said.empty() || said == "ok"
                          : done.error().error.code != ddb::Code::internal && done.error().error.code != ddb::Code::bad_data;
  require(sound, "FT2, FT3: a full-text table and its index differ: " + sql + ": " + said);
}

}  // namespace sim
