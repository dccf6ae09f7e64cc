#include "move/slot.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <condition_variable>
#include <mutex>
#include <random>

#include "move/catalog.hpp"
#include "move/pgoutput.hpp"

namespace ddb::move {

using namespace std::chrono_literals;

namespace {

constexpr const char* own_slots =
    "pg_catalog.pg_replication_slots WHERE slot_name ~ '^ddb_move_[0-9a-f]{16}$' AND database = current_database() AND NOT "
    "temporary";
constexpr const char* own_publications = "pg_catalog.pg_publication WHERE pubname ~ '^ddb_move_[0-9a-f]{16}$'";

class SlotStream final : public EventSource {
 public:
  SlotStream(const std::string& server, const std::string& name, Position position, PgoutputDecoder decoder)
      : connection_{server, "replication", "database"}, decoder_{std::move(decoder)}, acknowledged_{position} {
    connection_.run("SET wal_sender_timeout = '10min'");  // nothing is sent while a statement runs in ddb
    connection_.run(fmt::format("START_REPLICATION SLOT {} LOGICAL {} (proto_version '1', publication_names {})",
                                quote_name(name), lsn_text(position), quote_text(name)));
  }

  Event next() override {
    if (Clock::now() >= status_due_) acknowledge(acknowledged_);
    const auto message = connection_.receive(wait_max);
    return message ? must(decoder_.decode(*message)) : Event{};
  }

  void acknowledge(Position position) override {
    connection_.send(standby_status(position));
    acknowledged_ = position;
    status_due_ = Clock::now() + 5s;
  }

 private:
  Connection connection_;
  PgoutputDecoder decoder_;
  Position acknowledged_;
  Clock::time_point status_due_{};
};

/// The server takes a moment to notice that a stream has ended.
void await_idle_slots(Connection& postgres) {
  for (int i = 0; i < 200 && postgres.run(fmt::format("SELECT FROM {} AND active", own_slots)) > 0; ++i)
    std::this_thread::sleep_for(10ms);
}

/// nullopt: there is no slot, or no answer; the command itself meets that, and reports it.
std::optional<uint64_t> kept_megabytes(const std::string& server) {
  try {
    return to_number(Connection{server}.value(fmt::format("SELECT pg_current_wal_lsn() - restart_lsn FROM {}", own_slots))) >> 20;
  } catch (const Failure&) {
    return std::nullopt;
  }
}

}  // namespace

std::string new_name() {
  std::random_device random;
  return fmt::format("ddb_move_{:016x}", std::uniform_int_distribution<uint64_t>{}(random));
}

std::vector<std::string> read_move_names(Connection& postgres) {
  std::vector<std::string> names;
  for (const auto& row :
       postgres.query(fmt::format("SELECT slot_name FROM {} UNION SELECT pubname FROM {}", own_slots, own_publications)))
    names.push_back(row[0]);
  return names;
}

void expect_no_other_move(Connection& postgres, const std::string& name) {
  for (const std::string& other : read_move_names(postgres))
    if (other != name)
      stop(Code::refused, "the database is being moved elsewhere, by " + other, "finish that, or run ddb-move clean");
}

/// MV6: the publication lists its tables, so a new one without a replica identity can still be updated.
/// It lists partitions, because the TRUNCATE of one is not published through its parent.
void publish(Connection& postgres, const std::string& name, std::span<const Table> tables, const Selection& selection) {
  expect_no_other_move(postgres, name);
  std::string list;
  for (const Table& table : tables)
    for (const Leaf& leaf : table.leaves) list += (list.empty() ? " TABLE ONLY " : ", ONLY ") + leaf.name;
  postgres.run("BEGIN ISOLATION LEVEL READ COMMITTED");
  expect_none(read_findings(postgres, selection), "fails");
  const std::string has_all =
      postgres.value(fmt::format("SELECT pubinsert AND pubupdate AND pubdelete AND pubtruncate FROM {}", own_publications));
  // PostgreSQL 18 refuses to update a table whose replica identity has unpublished columns.
  if (has_all.empty())
    postgres.run("CREATE PUBLICATION " + quote_name(name) +
                 (postgres.version() >= 180000 ? " WITH (publish_generated_columns = stored)" : ""));
  const std::string alter = "ALTER PUBLICATION " + quote_name(name) + " SET";
  if (has_all == "f") postgres.run(alter + " (publish = 'insert, update, delete, truncate')");
  if (!list.empty()) postgres.run(alter + list);
  expect_none(read_findings(postgres, selection), "fails");  // again, now that the tables are locked
  postgres.run("COMMIT");
}

void withdraw_unidentified(Connection& postgres, const std::string& name) {
  const std::string tables = postgres.value(R"(
    SELECT string_agg(prrelid::regclass::text, ', ') FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid
      JOIN pg_class c ON c.oid = prrelid
    WHERE relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = prrelid AND indisvalid AND indimmediate
      AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END) AND pubname = )" +
                                            quote_text(name));
  if (tables.empty()) return;
  postgres.run(fmt::format("ALTER PUBLICATION {} DROP TABLE {}", quote_name(name), tables));
  stop(Code::refused,
       fmt::format("table {} has no replica identity, and has left the move so that PostgreSQL can update it", tables),
       "restore its key or set REPLICA IDENTITY FULL, and run ddb-move copy");
}

Position create_slot(Connection& postgres, const std::string& name) {
  if (postgres.run(fmt::format("SELECT FROM {}", own_slots)) == 0)
    postgres.run("SELECT pg_catalog.pg_create_logical_replication_slot(" + quote_text(name) + ", 'pgoutput')");
  const std::string position =
      postgres.value(fmt::format("SELECT confirmed_flush_lsn - '0/0' FROM {} AND NOT active", own_slots));
  if (position.empty()) stop(Code::try_again, "an earlier run is still creating slot " + name);
  return to_number(position);
}

Position expect_slot(Connection& postgres, const std::string& name, Position position) {
  await_idle_slots(postgres);
  const Answer slot = postgres.query(
      fmt::format("SELECT wal_status, confirmed_flush_lsn - '0/0' FROM {} AND slot_name = {}", own_slots, quote_text(name)));
  const char* const trouble = slot.empty()                       ? "is not in this database"
                              : slot[0][0] == "lost"             ? "has grown beyond max_slot_wal_keep_size, and has lost changes"
                              : to_number(slot[0][1]) > position ? "has given up changes that ddb lacks"
                                                                 : nullptr;
  if (trouble != nullptr)
    stop(Code::refused, fmt::format("PostgreSQL's slot {} {}", name, trouble),
         "run ddb-move clean, and copy into a new database");
  return to_number(slot[0][1]);
}

std::vector<std::string> drop_slots(Connection& postgres, const std::string& name) {
  std::vector<std::string> dropped;
  await_idle_slots(postgres);
  for (const auto& row :
       postgres.query(fmt::format("SELECT slot_name, pg_drop_replication_slot(slot_name) FROM {} AND {} IN ('', slot_name)",
                                  own_slots, quote_text(name))))
    dropped.push_back("slot " + row[0]);
  for (const auto& row :
       postgres.query(fmt::format("SELECT pubname FROM {} AND {} IN ('', pubname)", own_publications, quote_text(name)))) {
    postgres.run("DROP PUBLICATION " + row[0]);
    dropped.push_back("publication " + row[0]);
  }
  return dropped;
}

std::unique_ptr<EventSource> stream_slot(const std::string& server, const std::string& name, Position position,
                                         std::span<const Table> tables) {
  return std::make_unique<SlotStream>(server, name, position, PgoutputDecoder{tables});
}

Begin last_in_slot(const std::string& server, const std::string& name, Position from, Position end) {
  SlotStream stream{server, name, from, PgoutputDecoder::without_changes()};
  for (Begin last;;) {
    const Event event = stream.next();
    const auto* const transaction = std::get_if<Begin>(&event);
    const auto* const reached = std::get_if<Reached>(&event);
    if ((transaction != nullptr && transaction->commit >= end) || (reached != nullptr && reached->position >= end)) return last;
    if (transaction != nullptr) last = *transaction;
  }
}

Position begin_snapshot(const std::string& server, std::span<Connection> readers, std::span<const Table> tables) {
  Connection exporter{server, "replication", "database"};
  const auto slot = exporter.query("CREATE_REPLICATION_SLOT " + new_name() + " TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT").at(0);
  // A table that is truncated after a snapshot looks empty in it. A reader that waited here behind a TRUNCATE, which
  // waits for an earlier reader, would wait for ever.
  std::string locks;
  for (const Table& table : tables) locks += "; LOCK TABLE " + table.name + " IN ACCESS SHARE MODE NOWAIT";
  for (Connection& reader : readers)
    reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT " + quote_text(slot.at(2)) + locks);
  exporter.run("DROP_REPLICATION_SLOT " + slot[0]);
  return to_number(readers.front().value("SELECT " + quote_text(slot[1]) + "::pg_catalog.pg_lsn - '0/0'"));
}

std::jthread watch_slot(std::string server, uint64_t megabytes, Note note) {
  return std::jthread{[=](const std::stop_token& ending) {
    std::mutex mutex;
    std::unique_lock lock{mutex};
    std::condition_variable_any alarm;
    uint64_t limit = megabytes;
    do {
      const auto kept = kept_megabytes(server);
      if (kept && *kept < megabytes) limit = megabytes;
      if (!kept || *kept < limit) continue;
      note(fmt::format("the slot keeps {} MB of WAL on PostgreSQL's disk: let follow catch up, or free them by ddb-move clean",
                       *kept));
      limit = 2 * *kept + 1;
    } while (!alarm.wait_for(lock, ending, 10s, [&] { return ending.stop_requested(); }));
  }};
}

}  // namespace ddb::move
