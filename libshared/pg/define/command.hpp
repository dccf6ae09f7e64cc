// What a statement asks for, where SQLite's grammar has not the words: transaction modes, settings, COPY, cursors, upkeep.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "pg/define/lock_mode.hpp"
#include "pg/define/materialized.hpp"
#include "pg/parse/block.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/error.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

/// Runs as it is.
struct SqlCommand {};
/// What a transaction may be told to be; what it is not told stays.
struct TransactionModes {
  std::optional<bool> read_only;
  std::string isolation;  // as the setting transaction_isolation takes it; empty: not told
  std::optional<bool> deferrable = {};
};
struct BeginCommand {
  std::string tag = "BEGIN";  // or START TRANSACTION
  TransactionModes modes;
};
struct EndCommand {
  bool commit = true;
  bool chain = false;
};
struct SetCommand {
  std::string name;
  std::optional<std::string> value;  // nullopt: the default
  bool local = false;
};
struct SetTransactionCommand {
  TransactionModes modes;
  bool session = false;                      // SESSION CHARACTERISTICS: of those to come
  std::optional<std::string> snapshot = {};  // instead of modes: what pg_export_snapshot() has returned
};
struct ShowCommand {
  std::string name;  // "all"
};
struct ResetCommand {
  std::string name;  // "all"
};
/// DISCARD TEMP, SEQUENCES or ALL.
struct DiscardCommand {
  bool all = false;
  bool only_sequences = false;
};
/// How sessions begin from now on.
struct DefaultsCommand {
  std::string tag;
  std::string database;                                         // empty: any
  std::string role;                                             // empty: any
  std::variant<SetCommand, ShowCommand, ResetCommand> setting;  // ShowCommand: as it is in the session
  bool own_role = false;                                        // CURRENT_USER, in place of `role`
};
/// Several statements for one.
struct ScriptCommand {
  std::string tag;
  std::vector<std::string> statements;
  std::vector<std::string> after = {};  // set the options of a view, once it has the rights of the one that it replaces
};
/// What ON COMMIT of a temporary table asks for.
struct OnCommit {
  bool deletes_rows = false;
  std::string drop = {};  // the statement that drops the table; empty: it stays
};
/// CREATE TABLE, INDEX, VIEW or TRIGGER, in SQLite's words.
struct CreateCommand {
  std::string sql;
  std::vector<std::string> before = {};  // these and the next do not run if the table is there
  std::vector<std::string> after = {};
  OnCommit at_commit = {};
  std::vector<std::string> notices = {};  // for clients that want to know everything
};
struct CreateAsCommand {
  std::string table;
  bool conditional = false;     // IF NOT EXISTS
  bool fills = true;            // not WITH NO DATA
  std::string definition = {};  // SQLite's
  std::string insertion = {};   // PostgreSQL's; empty: the definition does all
  OnCommit at_commit = {};
};
/// CREATE, ALTER and DROP TYPE, of enumerations, composite types and ranges.
struct TypeCommand {
  enum class Kind : uint8_t { create, compose, range, add, rename, drop };
  Kind kind = Kind::create;
  std::vector<std::string> names;                     // one, but of drop
  std::vector<std::string> labels;                    // of create; the one to be added; the one to be renamed and its new name
  std::vector<Composite::Attribute> attributes = {};  // of compose
  std::string neighbour = {};                         // which the new label goes before, or behind; empty: it is the last
  uint32_t element = oid::unknown;                    // of range: one of ranged_types
  bool before = false;
  bool cascades = false;
  bool conditional = false;  // IF EXISTS, IF NOT EXISTS
};
/// CREATE, REFRESH and DROP: see materialized.hpp.
struct MaterializedCommand {
  enum class Kind : uint8_t { create, refresh, drop };
  Kind kind = Kind::create;
  std::vector<std::string> names;  // several: to be dropped
  CreateAsCommand table = {};      // of CREATE
  std::string view = {};           // the same: CREATE VIEW, in SQLite's words
  bool conditional = false;        // IF EXISTS, IF NOT EXISTS
  bool filled = true;              // REFRESH does not say WITH NO DATA
  bool cascades = false;
};
struct TruncateCommand {
  std::vector<std::string> tables;
  bool restart = false;   // their sequences
  bool cascades = false;  // to tables that refer to them
};
/// DROP TABLE, VIEW, INDEX or SEQUENCE.
struct DropCommand {
  std::string kind;  // in capitals
  std::vector<std::string> names;
  bool if_exists = false;
  bool cascades = false;    // to all that needs them
  bool is_planned = false;  // that is gone already
};
/// CREATE or ALTER SEQUENCE.
struct SequenceCommand {
  std::string sequence;
  bool creates = false;
  bool conditional = false;  // IF EXISTS, IF NOT EXISTS
  ScriptCommand script;
  std::string new_name = {};
  bool restarts = false;                              // it sets the counter
  std::optional<sql::KeySequence> key_sequence = {};  // what that of a key becomes, before the script runs
};
/// ENABLE or DISABLE TRIGGER ALL, or USER: to PostgreSQL foreign keys are triggers, too.
struct DisableTriggers {
  bool of_keys = false;
  bool of_triggers = false;
  uint64_t by = sql::everybody;  // the role that has said so
  bool as_replica = false;       // by session_replication_role

  bool operator==(const DisableTriggers&) const = default;
};
/// ALTER TABLE, one change after the other.
struct AlterCommand {
  struct Action {
    std::string sql;                        // empty: it changes nothing here
    std::string column;                     // with IF EXISTS or IF NOT EXISTS: which, or which constraint
    bool wanted = true;                     // whether it has to be there
    std::string constraint = {};            // to be dropped; a UNIQUE one is an index
    std::string dropped = {};               // a column
    std::string new_name = {};              // of the constraint, which stays then
    std::string index = {};                 // that `sql` makes, from its ON on; a number behind its name if that is taken
    std::vector<std::string> retyped = {};  // columns
    std::string renamed = {};               // a column
    std::string renamed_to = {};            // the new name of that column, or else of the table
    bool cascades = false;                  // to what needs the dropped column
    bool deferrable = false;                // `index` is, and so it is not unique to SQLite
    bool adds_column = false;
    bool relaxes_column = false;                        // DROP DEFAULT or DROP NOT NULL
    std::optional<sql::KeySequence> key_sequence = {};  // in place of `sql`: what the sequence of the table's key becomes
  };
  std::string table;
  bool if_exists = false;
  std::vector<Action> actions;
  bool only = false;  // not its partitions
};
struct RenameIndexCommand {
  std::string index;
  std::string name;  // the new one
  bool if_exists = false;
};
/// LOCK TABLE a, b IN SHARE MODE NOWAIT
struct LockCommand {
  std::vector<std::string> tables;  // or views
  LockMode mode = LockMode::access_exclusive;
  bool waits = true;
};
/// CREATE, DROP or ALTER DATABASE, but not its SET.
struct DatabaseCommand {
  std::string name;
  std::string owner = {};  // empty: whoever makes it
  bool creates = false;
  bool if_exists = false;
  bool alters = false;                                  // gives it to the owner, or renames `source` to `name`
  bool forces = false;                                  // DROP ends the sessions of the database
  std::string source = {};                              // the TEMPLATE to copy, or the one to rename; empty: none
  std::optional<sql::CollationDescriptor> locale = {};  // nullopt: none was given
};
/// CREATE or DROP COLLATION, or REFRESH VERSION of one or of the database.
struct CollationCommand {
  enum class Kind : uint8_t { create, drop, refresh };
  Kind kind = Kind::create;
  std::vector<std::string> names = {};       // stored ones; of ALTER DATABASE: the database
  sql::CollationDescriptor definition = {};  // of CREATE
  bool conditional = false;                  // IF EXISTS, IF NOT EXISTS
  bool cascades = false;
};
/// CREATE or DROP EXTENSION, of those in type/extensions.hpp.
struct ExtensionCommand {
  std::vector<std::string> names;
  bool creates = false;
  bool cascades = false;  // to the columns and indexes that need them
};
/// CREATE or DROP SCHEMA.
struct SchemaCommand {
  std::vector<std::string> names;
  bool creates = false;
  bool conditional = false;                // IF EXISTS, IF NOT EXISTS
  bool cascades = false;                   // to all that is in them
  std::vector<std::string> elements = {};  // statements that make what it begins with
  std::string owner = {};                  // of AUTHORIZATION; empty: the present role
};
/// LISTEN and UNLISTEN.
struct ListenCommand {
  std::string channel;  // empty: all
  bool listens = true;
};
struct NotifyCommand {
  std::string channel;
  std::string payload;
};
/// Roles and rights, which an SQL session understands.
struct AccessCommand {
  std::string sql;  // with the stored names of relations
  std::string tag = {};
  std::string owner = {};    // of ALTER ... OWNER TO
  std::string renamed = {};  // a role
  bool hashed = false;       // it sets a password that is an MD5 verifier
};
/// REINDEX of a table, of the table of an index, or, if both are empty, of all tables.
struct ReindexCommand {
  std::string table = {};
  std::string index = {};
};
/// Nothing needs doing here.
struct NoCommand {
  std::string tag;
  std::string notice = {};
};
struct ConstraintsCommand {
  bool defer = true;                    // SET CONSTRAINTS ALL
  std::vector<std::string> names = {};  // empty: ALL
};
struct CopyCommand {
  bool from = true;   // the client
  std::string table;  // empty: query
  std::vector<std::string> columns;
  std::string query;        // of COPY (query) TO; PostgreSQL's
  size_t query_offset = 0;  // in the statement
  bool csv = false;
  bool binary = false;
  bool header = false;
  bool freeze = false;
  char delimiter = '\t';
  char quote = '"';
  char escape = '"';
  std::string null = "\\N";
  std::string encoding = {};  // empty: the client's
  bool matches_header = false;
  bool quotes_all = false;  // FORCE_QUOTE *
  std::vector<std::string> force_quote = {}, force_not_null = {}, force_null = {};
  std::string filter = {};                       // of WHERE: a query that returns a row if the condition holds
  std::vector<std::string> filter_columns = {};  // whose texts are its parameters
};
struct DeclareCommand {
  std::string cursor;
  std::string query;                 // PostgreSQL's
  bool hold = false;                 // it outlives its transaction
  std::optional<bool> scrolls = {};  // SCROLL or NO SCROLL
  bool binary = false;
};
struct FetchCommand {
  enum class Way : uint8_t { forward, backward, absolute, relative };
  std::string cursor;
  Way way = Way::forward;
  int64_t count = 1;  // INT64_MAX: all
  bool move = false;  // MOVE: without rows
};
struct CloseCommand {
  std::string cursor;  // empty: all
};
/// What stands in these is PostgreSQL's.
struct PrepareCommand {
  std::string name;
  std::vector<uint32_t> types;  // that it says
  std::string text;
};
struct ExecuteCommand {
  std::string name;
  std::vector<std::string> values;   // expressions
  std::string head = {}, tail = {};  // what CREATE TABLE ... AS has around it
};
struct DeallocateCommand {
  std::string statement;  // empty: all
};
struct Definition;
/// One of define/definition.hpp.
struct DefineCommand {
  std::shared_ptr<const Definition> definition;
};

using Command =
    std::variant<SqlCommand, LockCommand, BeginCommand, EndCommand, SetCommand, SetTransactionCommand, ShowCommand, ResetCommand,
                 DiscardCommand, ScriptCommand, CreateCommand, TruncateCommand, DropCommand, SequenceCommand, AlterCommand,
                 RenameIndexCommand, NoCommand, ConstraintsCommand, CopyCommand, DeclareCommand, FetchCommand, CloseCommand,
                 CreateAsCommand, PrepareCommand, ExecuteCommand, DeallocateCommand, DatabaseCommand, SchemaCommand,
                 ExtensionCommand, CollationCommand, TypeCommand, ListenCommand, NotifyCommand, RoutineCommand, DomainCommand,
                 MaterializedCommand, AccessCommand, DoCommand, DefaultsCommand, ReindexCommand, DefineCommand>;

}  // namespace ddb::pg
