#include "shell/import_checkpoint.hpp"

#include <fmt/format.h>

#include <vector>

#include "base/overloaded.hpp"
#include "codec/crc.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::shell {

namespace {

constexpr const char* create_checkpoints =
    "CREATE TABLE IF NOT EXISTS main.ddb_imports (name TEXT NOT NULL, into_table TEXT NOT NULL, records BIGINT NOT NULL, "
    "checksum BIGINT NOT NULL, PRIMARY KEY (name, into_table))";

/// Runs a statement with the key of a checkpoint as ?1 and ?2, and collects the integers that it returns.
class CheckpointStatement final : public sql::RowSink {
 public:
  CheckpointStatement(const std::string& name, const std::string& table) : parameters_{{{}, name}, {{}, sql::to_lower(table)}} {}

  sql::SqlResult<std::vector<int64_t>> run(sql::Session& session, std::string_view text,
                                           std::initializer_list<int64_t> more = {}) && {
    for (const int64_t number : more) parameters_.push_back({{}, number});
    auto done = session.execute(text, parameters_, *this);
    if (!done) return std::unexpected(std::move(done.error()));
    return std::move(integers_);
  }

  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    for (const sql::ValueView& value : values) {
      const auto* const integer = std::get_if<int64_t>(&value);
      if (integer == nullptr) return fail(Code::bad_data, "the import's row in ddb_imports is damaged", "choose another name");
      integers_.push_back(*integer);
    }
    return {};
  }

 private:
  std::vector<sql::Parameter> parameters_;
  std::vector<int64_t> integers_;
};

}  // namespace

Result<bool> ImportCheckpoint::load(sql::Session& session) {
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  if ((*schema)->find_table("ddb_imports") == nullptr) return false;
  const auto row = CheckpointStatement{name_, table_}.run(
      session, "SELECT records, checksum FROM main.ddb_imports WHERE name = ?1 AND into_table = ?2");
  if (!row) return std::unexpected(row.error().error);
  exists_ = !row->empty();
  if (exists_) stored_ = {row->front(), static_cast<uint64_t>(row->back())};
  return exists_;
}

Result<void> ImportCheckpoint::create(sql::Session& session) {
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  if ((*schema)->find_table("ddb_imports") == nullptr) {  // a user may lack the right to create tables
    if (const auto made = session.execute(create_checkpoints); !made) return std::unexpected(made.error().error);
  }
  const auto added = CheckpointStatement{name_, table_}.run(session, "INSERT INTO main.ddb_imports VALUES (?1, ?2, 0, 0)");
  if (!added) return std::unexpected(added.error().error);
  exists_ = true;
  return {};
}

Result<void> ImportCheckpoint::erase(sql::Session& session) {
  if (!std::exchange(exists_, false)) return {};
  stored_ = {};
  const auto done =
      CheckpointStatement{name_, table_}.run(session, "DELETE FROM main.ddb_imports WHERE name = ?1 AND into_table = ?2");
  return done ? Result<void>{} : std::unexpected(done.error().error);
}

/// The comparison also catches the last commit of a killed run, if that arrives after load().
sql::SqlResult<void> ImportCheckpoint::save(sql::Session& session) const {
  const auto done = CheckpointStatement{name_, table_}.run(
      session,
      "UPDATE main.ddb_imports SET records = ?3, checksum = ?4 WHERE name = ?1 AND into_table = ?2 AND records = ?5 AND checksum "
      "= ?6",
      {seen_.records, static_cast<int64_t>(seen_.checksum), stored_.records, static_cast<int64_t>(stored_.checksum)});
  if (!done) return std::unexpected(done.error());
  if (session.changes() == 1) return {};
  return std::unexpected(sql::SqlError{
      {Code::refused, fmt::format("another run has continued import \"{}\"", name_), "repeat this when it has ended", {}},
      "55006",
      {}});
}

Result<bool> ImportCheckpoint::skips(const Record& record) {
  for (const WrittenValue& field : record.fields) add_to_checksum(static_cast<size_t>(field.kind), field.text);
  return count_record();
}

Result<bool> ImportCheckpoint::skips(std::span<const sql::ValueView> row) {
  for (const sql::ValueView& value : row) {
    const auto add = [&](BytesView bytes) { add_to_checksum(value.index(), bytes); };
    std::visit(Overloaded{[&](std::monostate) { add({}); }, [&](std::string_view text) { add(text); },
                          [&](codec::BlobView blob) { add(blob.bytes); }, [&](auto number) { add(fmt::to_string(number)); }},
               value);
  }
  return count_record();
}

void ImportCheckpoint::add_to_checksum(size_t type, BytesView bytes) {
  const char separator = static_cast<char>(type + 1);
  seen_.checksum = codec::crc64({&separator, 1}, seen_.checksum);
  if (!bytes.empty()) seen_.checksum = codec::crc64(bytes, seen_.checksum);
}

Result<bool> ImportCheckpoint::count_record() {
  if (++seen_.records == stored_.records && seen_.checksum != stored_.checksum) return other_input();
  return seen_.records <= stored_.records;
}

Result<void> ImportCheckpoint::check_end() const { return seen_.records < stored_.records ? other_input() : Result<void>{}; }

std::unexpected<Error> ImportCheckpoint::other_input() const {
  return fail(Code::refused,
              fmt::format("the input does not begin with the {} records that import \"{}\" has read", stored_.records, name_),
              "give the same file and options, or another name after --resume");
}

}  // namespace ddb::shell
