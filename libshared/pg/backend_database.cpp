// CREATE and DROP of databases and schemas, and the database that a client has asked for.
#include <fmt/format.h>

#include <ranges>

#include "pg/backend_inside.hpp"
#include "pg/catalog/session_defaults.hpp"
#include "pg/define/partition.hpp"
#include "pg/definer.hpp"
#include "pg/type/extensions.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/catalog/sequence.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

namespace {

SqlError as_postgres_says(Error error) {
  const char* state = "58000";
  switch (error.code) {
    case Code::exists: state = "42P04"; break;
    case Code::not_found: state = "3D000"; break;
    case Code::refused: state = "0A000"; break;
    case Code::try_again: state = "55006"; break;
    default: return sql::to_sql_error(std::move(error));
  }
  return {std::move(error), state, {}};
}

}  // namespace

SqlResult<bool> Backend::connect_to(const std::string& name) {
  if (!surroundings_.databases.connect) return false;
  auto connected = surroundings_.databases.connect(name);
  if (!connected) return std::unexpected(as_postgres_says(std::move(connected.error())));
  if (connected->open_session) {
    surroundings_.open_session = std::move(connected->open_session);
    surroundings_.schema = std::move(connected->schema);
    surroundings_.locks = std::move(connected->locks);
    locks_ = AdvisoryLocks{surroundings_.locks, surroundings_.process};
  }
  return connected->is_new;
}

Backend::Tag Backend::define_database(const DatabaseCommand& command, bool alone) {
  if (command.alters) return give_database(command);
  std::string tag = command.creates ? "CREATE DATABASE" : "DROP DATABASE";
  if (!surroundings_.databases.connect) return refuse("0A000", tag + " is not supported here");
  if (block_ || implicit_ || !alone) return refuse("25001", tag + " cannot run inside a transaction block");
  if (!command.creates && command.name == environment_.database)
    return refuse("55006", "cannot drop the currently open database");
  const auto access = surroundings_.access ? surroundings_.access() : nullptr;
  const sql::Role* const role = access ? access->find(role_) : nullptr;
  if (role_ != sql::everybody && (role == nullptr || !(role->superuser || role->creates_databases)))
    return refuse("42501", command.creates ? "permission denied to create database" : "must be owner of database " + command.name,
                  "it takes CREATEDB");
  const auto done = command.creates ? surroundings_.databases.create(command.name) : surroundings_.databases.drop(command.name);
  // Scripts name owners that there are elsewhere.
  const sql::Role* const named = access ? access->find(command.owner) : nullptr;
  const sql::Role* const owner = named == nullptr ? role : named;
  if (done && command.creates && owner != nullptr && !owner->superuser) {
    if (auto owned = own_database(command.name, owner->name); !owned) return std::unexpected(owned.error());
  }
  if (done && !command.creates) {
    const auto of_it = [&](const SessionDefaults& one) { return one.database == command.name; };
    if (auto forgotten = forget_defaults(of_it); !forgotten) return std::unexpected(forgotten.error());
  }
  if (done) return tag;
  if (!command.if_exists || done.error().code != Code::not_found) return std::unexpected(as_postgres_says(done.error()));
  notice(Severity::notice, "00000", fmt::format("database \"{}\" does not exist, skipping", command.name));
  return tag;
}

/// Who had it before may do there what he could.
Backend::Tag Backend::give_database(const DatabaseCommand& command) {
  const auto access = surroundings_.access ? surroundings_.access() : nullptr;
  const sql::Role* const role = access ? access->find(role_) : nullptr;
  if (role_ != sql::everybody && (role == nullptr || !role->superuser))
    return refuse("42501", "must be owner of database " + command.name, "a superuser can do it");
  const auto names = surroundings_.databases.names ? surroundings_.databases.names() : Result<std::vector<std::string>>{};
  if (!names) return std::unexpected(as_postgres_says(names.error()));
  if (surroundings_.databases.names && command.name != environment_.database &&
      std::ranges::find(*names, command.name) == names->end())
    return refuse("3D000", fmt::format("database \"{}\" does not exist", command.name));
  const sql::Role* const owner = access ? access->find(command.owner) : nullptr;
  const auto owned = owner == nullptr || owner->superuser ? SqlResult<void>{} : own_database(command.name, owner->name);
  return owned ? Tag{"ALTER DATABASE"} : std::unexpected(owned.error());
}

/// Who makes a database may do in it what he likes.
SqlResult<void> Backend::own_database(const std::string& name, const std::string& role) {
  const auto made = surroundings_.databases.connect(name);
  if (!made) return std::unexpected(as_postgres_says(made.error()));
  const auto here = surroundings_.databases.connect(environment_.database);
  if (!made->open_session && (!here || here->open_session))
    return refuse("0A000", "\"" + name + "\" is the main database", "connect to it");
  const auto session = made->open_session ? made->open_session({}) : surroundings_.open_session({});
  if (!session) return std::unexpected(sql::to_sql_error(session.error()));
  const auto granted = (*session)->execute("GRANT ALL ON DATABASE " + sql::quote_name(name) + " TO " + sql::quote_name(role) +
                                           " WITH GRANT OPTION");
  return granted ? SqlResult<void>{} : std::unexpected(granted.error());
}

Backend::Tag Backend::define_schema(const SchemaCommand& command, bool alone) {
  return command.creates ? create_schema(command, alone) : drop_schemas(command, alone);
}

Backend::Tag Backend::create_schema(const SchemaCommand& command, bool alone) {
  const std::string& name = command.names.front();
  const auto schema = this->schema();
  const bool is_public = name == "public";
  const bool exists = is_public
                          ? !schema->tables.empty() || !std::ranges::all_of(schema->views | std::views::values, is_extension_note)
                          : find_namespace(*schema, name) != nullptr;
  if (exists && !command.conditional) return refuse("42P06", fmt::format("schema \"{}\" already exists", name));
  if (exists || (is_public && command.conditional))
    notice(Severity::notice, "42P06", fmt::format("schema \"{}\" already exists, skipping", name));
  if (exists || is_public) return "CREATE SCHEMA";
  if (name.contains('.') || name.starts_with("pg_"))
    return refuse("42939", fmt::format("schema name \"{}\" is not supported", name),
                  "take one without a point that does not begin with pg_");
  const bool own = alone && !block_ && !implicit_;
  if (auto made = run_together({create_namespace(name)}, alone && command.elements.empty()); !made)
    return std::unexpected(made.error());
  if (auto made = create_elements(command); !made) return std::unexpected(made.error());
  if (auto ended = own ? end_implicit() : SqlResult<void>{}; !ended) return std::unexpected(ended.error());
  return "CREATE SCHEMA";
}

/// As if the new schema was the one that is searched first.
SqlResult<void> Backend::create_elements(const SchemaCommand& command) {
  if (command.elements.empty()) return {};
  const std::string path = *settings_.get("search_path");
  (void)settings_.set("search_path", sql::quote_name(command.names.front()) + ", " + path);
  auto made = perform_all(command.elements);
  (void)settings_.set("search_path", path);
  return made;
}

SqlResult<void> Backend::perform_all(const std::vector<std::string>& statements) {
  SqlResult<void> made;
  for (const std::string& text : statements) {
    const auto statement = make_statement(text);
    if (!statement) made = std::unexpected(statement.error());
    if (!made) break;
    Portal portal{.statement = *statement};
    Rows rows{*this, portal, 0};
    if (auto done = perform(**statement, {}, rows, false); !done) made = std::unexpected(done.error());
    if (!made) break;
  }
  if (!made) made.error().position.reset();
  return made;
}

Backend::Tag Backend::drop_schemas(const SchemaCommand& command, bool alone) {
  const auto schema = this->schema();
  bool dropped = false;
  for (const std::string& name : command.names) {
    if (name != "public" && find_namespace(*schema, name) == nullptr) {
      if (!command.conditional) return refuse("3F000", fmt::format("schema \"{}\" does not exist", name));
      notice(Severity::notice, "00000", fmt::format("schema \"{}\" does not exist, skipping", name));
      continue;
    }
    DropCommand views{.kind = "VIEW", .names = {}}, tables{.kind = "TABLE", .names = {}, .cascades = true};
    for (const auto& [id, view] : schema->views)
      if (namespace_of(view).empty() && (command.cascades || !is_extension_note(view)) &&
          place_of(*schema, view.name).schema == name)
        (Partition::of(view) ? tables : views).names.push_back(view.name);
    for (const auto& [id, table] : schema->tables) {
      const auto sequence = sql::Sequence::of(table);
      const bool goes = sequence && sequence->owned && !sql::drawn_from(*schema, table).empty();  // with its table
      if (place_of(*schema, table.name).schema == name && !goes) tables.names.push_back(table.name);
    }
    if (!command.cascades && (!views.names.empty() || !tables.names.empty()))
      return refuse("2BP01", fmt::format("cannot drop schema {} because other objects depend on it", name),
                    "use DROP ... CASCADE");
    const size_t others = views.names.size() + tables.names.size();
    if (name != "public" && others == 1)
      notice(Severity::notice, "00000",
             "drop cascades to " + (tables.names.empty() ? "view " + views.names[0] : "table " + tables.names[0]));
    if (name != "public" && others > 1)
      notice(Severity::notice, "00000", fmt::format("drop cascades to {} other objects", others));
    if (name != "public") views.names.push_back(name + ".");
    for (const DropCommand& all : {views, tables}) {
      if (auto done = all.names.empty() ? Tag{} : Definer{*this}.drop(all, false); !done) return std::unexpected(done.error());
      dropped = dropped || !all.names.empty();
    }
  }
  if (auto ended = alone && dropped ? end_implicit() : SqlResult<void>{}; !ended) return std::unexpected(ended.error());
  return "DROP SCHEMA";
}

}  // namespace ddb::pg
