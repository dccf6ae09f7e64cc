#include "pg/backend.hpp"

#include "pg/dispatcher.hpp"
#include "pg/protocol/conversation.hpp"
#include "sql/catalog/session_defaults.hpp"

namespace ddb::pg {

struct Backend::Parts final : Dispatcher {
  using Dispatcher::Dispatcher;

  Login login{state, monitor, output};
  CopyIn copy{{state, connection, schemas, transaction, switches, errors, monitor, planner, executor, output}};
  ExtendedQuery extended{{state, connection, prepared, planner, shared, runner, portals, copy, output}};
  Conversation conversation{{state, connection, transaction, notifications, errors, prepared, planner, shared, runner, login, portals, extended, copy, output}};
};

Backend::Backend(Surroundings surroundings) : parts_{std::make_unique<Parts>(std::move(surroundings))} {
  Parts& parts = *parts_;
  parts.connection.use(parts.interpreter);
  parts.portals.use(parts.interpreter.cursors());
  parts.transaction.on_end([&parts] { parts.portals.end_transaction(); });

  const Surroundings& given = parts.state.surroundings;
  Environment& environment = parts.state.environment;
  environment.locks = &parts.state.locks;
  environment.settings = &parts.state.settings;
  environment.unix_microseconds = given.unix_microseconds;
  environment.process = given.process;
  parts.state.surroundings.access = [&parts, committed = given.access] {
    auto changed = parts.connection.is_open() ? parts.connection->changed_roles() : nullptr;
    return changed || !committed ? std::move(changed) : committed();
  };
  environment.access = given.access;
  environment.databases = given.databases.names;
  environment.committed_schema = [&given, main = given.schema](const std::string& database) -> std::shared_ptr<const sql::Schema> {
    if (database.empty() || !given.databases.connect) return given.schema();
    const auto other = given.databases.connect(database, sql::UnknownName::borrow);
    return !other ? nullptr : other->schema ? other->schema() : main();
  };
  environment.cluster = given.locks.meta;
  environment.edit_defaults = [&parts](std::vector<sql::SessionDefaults>& all) {
    if (!parts.connection.is_open()) return;
    for (const sql::DefaultsEdit& edit : parts.connection->defaults_edits()) edit.apply(all);
  };
  environment.row_locks = given.locks.row_locks;
  environment.schema = [&parts] { return parts.schemas.present_and_known(); };
  environment.whole_schema = [&parts] { return parts.schemas.present(); };
  environment.snapshot = [&parts] { return parts.connection->snapshot(); };
  environment.current_key = [&parts, &environment](const std::string& cursor, const std::string& table, size_t part) {
    environment.note_effect();  // a replay would find the cursor elsewhere
    return parts.portals.current_key(cursor, table, part);
  };
  environment.cursors = [&parts] { return parts.portals.list(); };
  environment.prepared = [&parts] { return parts.prepared.list(); };
  environment.routines = &parts.interpreter;
  environment.trigger_depth = [&parts] { return parts.interpreter.trigger_depth(); };
  environment.channels = std::bind_front(&Notifications::channels, &parts.notifications);
  environment.notify = std::bind_front(&Notifications::notify, &parts.notifications);
  // A statement outside a transaction commits without returning here.
  environment.note_lock = [&parts] {
    if (parts.connection.is_open()) parts.connection->only_under(parts.state.locks.lease());
  };
  environment.note_effect = [&parts] {
    if (parts.connection.is_open()) parts.connection->note_effect();
  };
}

Backend::~Backend() = default;

Dispatcher& Backend::dispatcher() { return *parts_; }

void Backend::set_addresses(const net::Address& client, const net::Address& server) {
  Settings& settings = parts_->state.settings;
  settings.initialize("ddb.client_port", std::to_string(client.port));
  settings.initialize("ddb.server_address", server.host);
  settings.initialize("ddb.server_port", std::to_string(server.port));
}

void Backend::feed(BytesView bytes) { parts_->conversation.reader().feed(bytes); }

size_t Backend::waiting() const { return parts_->conversation.reader().waiting(); }

bool Backend::welcomed() const { return parts_->login.welcomed(); }

/// What nobody has foreseen ends this conversation, and no other one.
bool Backend::work() {
  try {
    return parts_->conversation.work();
  } catch (const std::exception& error) {
    say_goodbye("XX000", std::string{"internal error: "} + error.what());
    return false;
  }
}

void Backend::interrupt() { parts_->runner.interrupt(); }

bool Backend::late() {
  if (!parts_->runner.is_running()) return parts_->conversation.take_idle_alarm();
  parts_->runner.time_out();
  constexpr int64_t again_ms = 50;  // a retry, or the next statement of a DO block, forgets an interrupt
  parts_->state.surroundings.alarm(again_ms);
  return false;
}

void Backend::end() {
  parts_->transaction.abandon();
  parts_->connection.close();
  (void)parts_->state.locks.give_all_back();
  (void)parts_->state.locks.end_transaction();
}

const env::Meta* Backend::database() const { return parts_->state.locks.place(); }

Activity Backend::activity() const { return parts_->monitor.activity(parts_->runner.is_running() || parts_->copy.is_active()); }

void Backend::hear(const Notification& notification) { parts_->notifications.hear(notification); }

void Backend::drain() { parts_->conversation.drain(); }

bool Backend::rests() const { return parts_->conversation.rests() || !welcomed(); }

void Backend::leave_soon() { parts_->output.leave_soon(); }

void Backend::say_goodbye(std::string sqlstate, std::string reason) { parts_->output.say_goodbye(std::move(sqlstate), std::move(reason)); }

}  // namespace ddb::pg
