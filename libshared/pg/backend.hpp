// One PostgreSQL client's conversation: takes its bytes, runs what they ask for on an SQL session, and makes the answers.
//
//   starting -Startup-> ready -Terminate, garbage-> over
//   starting -CancelRequest-> over
//   ready -COPY FROM STDIN-> copying -CopyDone, CopyFail, an error-> ready
//   ready -an error in the extended protocol-> skipping -Sync-> ready
//
// TB1. Outside BEGIN, what stands between two Syncs, or in one Query, is one transaction: the implicit one.
// TB2. A statement that is all there is between two Syncs, or in a Query, is a transaction of the SQL session's own, which that may
//      restart after a conflict. So an Execute waits until the message behind it has come.
// TB3. After an error in a transaction block nothing but its end, or ROLLBACK TO a savepoint, is done (25P02).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "gateway/all_gateways.hpp"
#include "gateway/gate.hpp"
#include "gateway/log_ins.hpp"
#include "pg/affected_rows.hpp"
#include "pg/catalog/environment.hpp"
#include "pg/catalog/settings.hpp"
#include "pg/copy.hpp"
#include "pg/databases.hpp"
#include "pg/firings.hpp"
#include "pg/notification.hpp"
#include "pg/policies.hpp"
#include "pg/translate/modifying_cte.hpp"
#include "pg/translate/command.hpp"
#include "pg/translate/locking_query.hpp"
#include "pg/translate/statement.hpp"
#include "pg/translate/table_functions.hpp"
#include "pg/wire/message.hpp"
#include "pg/wire/reply.hpp"
#include "sql/session.hpp"

namespace ddb::pg {

constexpr size_t portal_bytes_max = 64 << 20;      // rows that a part of WITH returns
constexpr size_t statements_bytes_max = 64 << 20;  // texts of the prepared statements of one client
constexpr size_t output_batch_bytes = 64 << 10;    // rows leave as soon as there is so much of them
constexpr const char* stopping_words = "terminating connection: the gateway is stopping";

struct ParameterizedStatement;
struct SessionDefaults;
struct RoutineRows;

/// What a conversation needs of its surroundings.
struct Surroundings {
  OpenSession open_session;
  SchemaNow schema;
  std::function<int64_t()> unix_microseconds;
  /// Takes what the client is to get; may suspend the caller until the client has read of it. False: it is gone.
  std::function<bool(Bytes)> send;
  std::function<void(const CancelRequest&)> cancel;
  /// Calls late() after so many milliseconds, instead of when it was to before; zero: never.
  std::function<void(int64_t)> alarm;
  uint32_t process = 0;
  uint32_t secret = 0;
  LockContext locks = {};
  DatabaseRoom databases = {};
  /// Has hear() called, from then on, for what is notified in this database. May suspend the caller.
  std::function<Result<void>(const LockContext& database)> listen = {};
  gateway::LogIns* log_ins = nullptr;                 // nullptr: nobody has to log in
  std::function<gateway::LoginAttempt()> newcomer = {};   // who the client is, but for the role that he names
  std::string isolation = {};                            // as ServerOptions has it
  gateway::AllGateways* gateways = nullptr;   // nullptr: it knows of no session or statement
  gateway::Statements* statements = nullptr;  // nullptr: they are not counted
  /// The roles that there are; may be empty, and give nullptr: none.
  std::function<std::shared_ptr<const sql::Access>()> access = {};
  bool full = false;  // there are too many clients: he is told so, once he has said what he speaks
  gateway::Gate* gate = nullptr;  // nullptr: every statement runs at once
};

/// Not thread-safe. work() may be suspended where SQL is; feed() and interrupt() may be called meanwhile.
class Backend {
 public:
  explicit Backend(Surroundings surroundings);
  ~Backend();

  void feed(BytesView bytes) { reader_.feed(bytes); }
  size_t waiting() const { return reader_.waiting(); }
  bool welcomed() const { return welcomed_; }  // he has logged in
  /// Answers what has come, as far as it goes without more. False: the conversation is over.
  bool work();
  /// What runs fails soon.
  void interrupt();
  /// The time that alarm() was told is over: a statement fails soon. True: none runs, and the client is to go (25P03).
  bool late();
  /// The session goes, and with it an open transaction.
  void end();
  const env::Meta* database() const { return locks_.place(); }
  Activity activity() const;
  /// If it is for the client, the next work() tells it.
  void hear(const Notification& notification);
  /// The gateway is stopping: the first message outside of a transaction is not run, and ends the conversation (57P01).
  void drain() { draining_ = true; }
  /// It has not begun, or has answered everything and is in no transaction.
  bool rests() const { return resting_ || !welcomed_; }
  /// Its connection will end: an error of what runs is told no more.
  void leave_soon() { leaves_ = true; }
  /// Told before the connection is closed by the server.
  void say_goodbye(std::string sqlstate, std::string reason);

 private:
  class Rows;      // sends rows
  class CopyRows;  // sends them as COPY does
  struct Portal;
  struct Query;    // the rest of a Query message
  struct CopyIn;   // a COPY FROM STDIN under way
  class BlockRun;  // of DO
  class Definer;   // of definitions that take several statements
  using Tag = SqlResult<std::string>;  // of CommandComplete

  // Messages (backend.cpp).
  bool converse();
  bool handle(Message& message);
  void start(const Startup& message);
  void log_in();
  void prove(const PasswordMessage& message);
  void let_in(const Result<std::string>& proof);
  void welcome(uint64_t role);
  SqlResult<std::string> change_access(const AccessCommand& command);
  /// The session gets the rights of the role that the setting `role` names. 22023, 42501: the setting is as before.
  SqlResult<void> follow_role();
  void begin_query(SimpleQuery message);
  void run_query();
  void ready();
  void fail(SqlError error, std::string_view text = {}, size_t offset = 0);
  Report report_of(const SqlError& error, std::string_view near = {});
  /// client_min_messages lets it through.
  bool is_heard(Severity severity) const;
  void notice(Severity severity, std::string sqlstate, std::string message);
  /// In the client's encoding.
  void tell(Report report);
  void tell_columns(std::span<const Field> fields);
  void decode(Message& message) const;
  void decode_text(Message& message) const;
  bool flush();

  // What others see of the session, and it of them (backend_activity.cpp).
  void show_gateways();
  void warn_of_silence(const Result<void>& asked, const std::vector<std::string>& silent);
  Awaits awaits() const;
  void begin_statement(const Statement& statement);
  /// perform(), counted.
  Tag measure(Statement& statement, std::span<const sql::Parameter> parameters, Rows& rows, bool alone);

  // The extended protocol (backend_extended.cpp).
  SqlResult<void> parse(const Parse& message);
  SqlResult<void> bind(Bind& message);
  SqlResult<void> describe(const Describe& message);
  SqlResult<void> close(const Close& message);
  SqlResult<void> execute(const Execute& message, bool alone);
  void sync();
  SqlResult<void> continue_portal(Portal& portal, uint64_t rows_max);
  SqlResult<Portal*> find_portal(const std::string& name);
  SqlResult<Statement*> find_statement(const std::string& name);

  // Statements (backend_statement.cpp).
  /// `alone`: no other statement may belong to its transaction (TB2).
  Tag run(Statement& statement, std::span<const sql::Parameter> parameters, Rows& rows, bool alone);
  Tag perform(Statement& statement, std::span<const sql::Parameter> parameters, Rows& rows, bool alone);
  Tag dispatch(Statement& statement, std::span<const sql::Parameter> parameters, Rows& rows, bool alone);
  Tag run_block(const Block& block, bool alone);  // backend_block.cpp
  /// In a transaction: again after a conflict, if that is all there is in it, and none of `rows` has gone to the client.
  Tag in_transaction(bool alone, const std::function<Tag()>& run, const sql::RowSink* rows = nullptr);
  /// A statement once the functions that it calls have run: their results are parameters behind its own (backend_call.cpp).
  struct Called {
    std::shared_ptr<Statement> statement;
    std::vector<sql::Parameter> parameters;
  };
  SqlResult<Called> call_routines(const CallsCommand& command, std::span<const sql::Parameter> parameters);
  SqlResult<RoutineRows> call_routine(const Routine& routine, std::vector<codec::Value> arguments);
  SqlResult<RoutineRows> run_routine(BlockRun& run, const Routine& routine);
  static SqlResult<RoutineRows> returned_by(BlockRun& run, const Routine& routine);
  /// What its SET clauses say holds meanwhile (backend_routine.cpp).
  SqlResult<RoutineRows> with_settings(const Routine& routine, const std::function<SqlResult<RoutineRows>()>& run);
  Tag run_calls(Statement& statement, const CallsCommand& command, std::span<const sql::Parameter> parameters, Rows& rows, bool alone);
  Tag call_each_row(const Statement& statement, const std::vector<RoutineCall>& calls, const Called& called, Rows& rows);
  /// Programs of triggers, for the rows that the statement has changed, or is to change (backend_trigger.cpp).
  SqlResult<void> run_fired(const Statement& statement, std::span<const sql::Parameter> parameters, sql::RowSink& rows,
                            sql::StatementResult& result, const StatementTriggers& around);
  /// Those that run once for a change of a table, however many rows it has.
  StatementTriggers triggers_around(std::string_view change);
  SqlResult<void> fire_all(const std::vector<std::string>& triggers);
  /// Triggers whose programs are told a row's columns one by one: dropped, for an ALTER TABLE that adds or drops some.
  SqlResult<std::vector<TriggerCommand>> take_triggers(const AlterCommand& command);
  SqlResult<void> give_triggers(const std::vector<TriggerCommand>& triggers);
  SqlResult<std::vector<codec::Value>> numbered(const sql::Table& table, std::vector<codec::Value> row);
  SqlResult<std::optional<std::vector<codec::Value>>> fire(const Firing& firing);
  SqlResult<void> describe_calls(Statement& statement, const CallsCommand& command);
  /// One that is SQL, with its locks, its changing parts of WITH, and its triggers.
  Tag perform_sql(const Statement& statement, std::span<const sql::Parameter> parameters, sql::RowSink& rows, bool alone);
  /// Whether the client has been sent some of them.
  static bool has_sent(const sql::RowSink& rows);
  Tag run_changing(const ModifyingCte& with, std::span<const sql::Parameter> parameters, sql::RowSink& rows, bool alone);
  /// One whose rows are locked before it reads them (backend_locking.cpp).
  Tag run_minding_locks(const Statement& statement, std::span<const sql::Parameter> parameters, sql::RowSink& rows, bool alone);
  SqlResult<std::string> choose_rows(const LockingQuery& query, env::LockMode mode, std::vector<sql::Parameter>& parameters);
  void follow_savepoint(const Statement& statement);
  Tag lock_tables(const LockCommand& command, bool alone);
  SqlResult<bool> lock_row(const LockingQuery& query, const Bytes& place, env::LockMode mode);
  SqlResult<sql::Session*> open_scout();
  std::optional<LockingQuery> found_first(const std::string& text, const sql::Schema& known) const;
  std::string named_whole(std::string_view statement);
  Tag run_prepared(const ExecuteCommand& command, Rows& rows, bool alone);
  /// `types`: of the parameters, as far as the client has declared them.
  SqlResult<std::shared_ptr<Statement>> planned(std::string_view text, std::vector<uint32_t> types);
  /// The one with this name, read again if the schema or search_path has changed. 26000.
  SqlResult<std::shared_ptr<Statement>> statement_to_run(const std::string& name);
  /// Keeps a statement under its name, planned.
  SqlResult<void> keep(const std::string& name, std::vector<uint32_t> types, std::string_view sql);
  /// What EXECUTE runs, or the statement itself.
  Statement& meant(Statement& statement);
  Tag run_sql(const Statement& statement, std::span<const sql::Parameter> parameters, sql::RowSink& rows, bool alone);
  sql::SqlResult<void> execute_own(const std::string& sql);
  sql::SqlResult<void> hold_rows(Portal& portal);
  void drop_portals();
  SqlResult<void> ready_to_run(const Statement& statement);
  Tag set(const SetCommand& command);
  Tag set_transaction(const SetTransactionCommand& command);
  Tag show(const ShowCommand& command, Rows& rows);
  /// That of DECLARE or COPY, whose errors have their place in the whole statement.
  SqlResult<std::shared_ptr<Statement>> inner_query(const Statement& whole, const std::string& query);
  Tag discard(const DiscardCommand& command);
  Tag declare(const Statement& declaration, const DeclareCommand& command);
  Tag fetch(const FetchCommand& command, Rows& rows);
  Tag scroll(const FetchCommand& command, Portal& portal);
  /// That the next statement will see: with what its transaction has defined, and for the client's migration.
  std::shared_ptr<const sql::Schema> schema();
  /// With the session's temporary tables, whose columns have types, too, and with partitions as tables.
  std::shared_ptr<const sql::Schema> with_temporaries();
  std::shared_ptr<const sql::Schema> joined(std::shared_ptr<const sql::Schema> all);  // with those that are known
  SqlResult<std::shared_ptr<Statement>> make_statement(std::string_view text, std::span<const uint32_t> parameter_types = {});
  std::shared_ptr<Statement> shared_statement(std::string_view text, std::vector<sql::Parameter>& values);
  std::shared_ptr<Statement> make_shared_statement(const ParameterizedStatement& one);
  /// nullopt: there is no schema beside public.
  std::optional<std::vector<std::string>> search_path(const sql::Schema& schema) const;
  void note_temporary(const std::string& table);
  std::shared_ptr<const sql::Schema> shown(std::shared_ptr<const sql::Schema> seen);
  /// Of that, what the client may know of.
  std::shared_ptr<const sql::Schema> known(std::shared_ptr<const sql::Schema> all);
  /// Before SQL is planned: see table_functions.hpp.
  SqlResult<void> add_functions_for(std::string_view sql);
  SqlResult<void> add_functions_for(const Statement& statement);
  sql::SqlResult<sql::StatementResult> execute_sql(const Statement& statement, std::span<const sql::Parameter> parameters,
                                                   sql::RowSink& rows);
  SqlResult<void> describe_statement(Statement& statement);

  // Changes that are checked as in PostgreSQL (backend_change.cpp).
  SqlResult<std::optional<std::string>> with_checks(const std::string& sql);
  SqlResult<sql::StatementResult> execute_change(const std::string& sql, std::span<const sql::Parameter> parameters, sql::RowSink& rows);
  SqlResult<sql::Session::Description> describe_sql(const std::string& sql);

  // Definitions (backend_define.cpp).
  SqlResult<void> run_together(const std::vector<std::string>& statements, bool alone);
  Tag run_script(const ScriptCommand& command, bool alone);
  Tag create(const CreateCommand& command, std::span<const sql::Parameter> parameters, bool alone);
  SqlResult<void> note_at_commit(const std::string& sql);
  Tag create_as(const CreateAsCommand& command, std::span<const sql::Parameter> parameters, bool alone);
  SqlResult<void> await_writers(const std::vector<std::string>& tables);
  Tag truncate(const TruncateCommand& command, bool alone);
  Tag drop(const DropCommand& command, bool alone);
  std::vector<std::string> views_of(const std::vector<std::string>& names);
  SqlResult<void> drop_views_of(const std::string& gone);
  Tag define_sequence(const SequenceCommand& command, bool alone);
  bool numbers_a_column(std::string_view sequence);
  std::vector<std::string> what_goes_with(const sql::Table& table, const std::string& column);
  Tag define_type(const TypeCommand& command, bool alone);  // backend_type.cpp
  /// ENABLE and DISABLE TRIGGER, for this session: others go on to keep what they keep.
  SqlResult<void> relieve(const std::string& table, const DisableTriggers& relief);
  bool relieves();  // of any table, or did
  SqlResult<void> mind(std::string_view table);  // what its rows are relieved of, before they are changed
  Tag alter(const AlterCommand& command, bool alone);
  SqlResult<void> lock_for_alter(const AlterCommand& command, bool own);
  Tag rename_index(const RenameIndexCommand& command);

  // Databases and schemas (backend_database.cpp).
  /// True: the name is a new one for the main database.
  SqlResult<bool> connect_to(const std::string& name);
  Tag define_database(const DatabaseCommand& command, bool alone);
  SqlResult<void> own_database(const std::string& name, const std::string& role);
  Tag give_database(const DatabaseCommand& command);
  // How sessions begin (backend_defaults.cpp).
  SqlResult<void> begin_with_defaults(std::vector<std::string>& refused);
  Tag define_defaults(DefaultsCommand command);
  SqlResult<void> forget_defaults(const std::function<bool(const SessionDefaults&)>& gone);
  SqlResult<void> may_define_defaults(const DefaultsCommand& command) const;
  Tag define_domains(const DomainCommand& command, bool alone);
  Tag define_materialized(const MaterializedCommand& command, bool alone);  // backend_materialized.cpp
  Tag create_materialized(const MaterializedCommand& command);
  Tag refresh_materialized(const MaterializedCommand& command);
  Tag drop_materialized(const MaterializedCommand& command);
  Tag rename_materialized(const MaterializedCommand& command);
  Tag define_routine(const FunctionCommand& command, bool alone);
  Tag define_temporary(const Routine& routine, bool replaces);
  Tag define_temporary(const sql::Table& table, const std::vector<std::string>& triggers);
  Tag define_routine(const DropFunctionCommand& command, bool alone);
  Tag define_routine(const TriggerCommand& command, bool alone);
  Tag define_routine(const DropTriggerCommand& command, bool alone);
  Tag define_routine(const RuleCommand& command, bool alone);  // backend_rule.cpp
  Tag define_routine(const DropRuleCommand& command, bool alone);
  SqlResult<std::vector<std::string>> trigger_statements(const TriggerCommand& command, const Routine& routine);
  Tag define_schema(const SchemaCommand& command, bool alone);
  Tag create_schema(const SchemaCommand& command, bool alone);
  SqlResult<void> create_elements(const SchemaCommand& command);
  SqlResult<void> perform_all(const std::vector<std::string>& statements);  // in PostgreSQL's dialect, as part of one
  Tag drop_schemas(const SchemaCommand& command, bool alone);
  Tag create_extension(const std::string& name, bool alone);  // backend_extension.cpp
  Tag drop_extensions(const ExtensionCommand& command, bool alone);

  // The SQL session (backend_session.cpp).
  SqlResult<void> open_session();
  /// For a statement of the client's: open, and told of its settings, unless a transaction is under way.
  SqlResult<void> ready_session();
  // backend_forms.cpp
  SqlResult<void> form_keys();
  SqlResult<void> form(const sql::Schema& schema, const std::map<uint64_t, std::set<uint32_t>>& wanted);
  SqlResult<std::unique_ptr<sql::Session>> open_former();
  Tag reindex(const ReindexCommand& command);
  /// Of a setting that the session keeps. 22023: it refuses the value.
  SqlResult<void> tell_session(std::string_view name);
  /// SET. What the session refuses stays as it was.
  SqlResult<void> change_setting(const SetCommand& command);
  /// ddb.seen, for SHOW: it rises with what the session does.
  SqlResult<void> learn_seen();
  /// The BEGIN of a transaction. One that only reads is as recent as the client has asked for.
  std::string begin_of(const TransactionModes& modes) const;

  // Transactions (backend_transaction.cpp).
  Status status() const;
  Tag begin(const BeginCommand& command);
  Tag end(const EndCommand& command);
  SqlResult<void> begin_implicit(const TransactionModes& modes = {});
  SqlResult<void> end_implicit();
  sql::SqlResult<sql::StatementResult> commit_session();
  SqlResult<void> start_block(const TransactionModes& modes);
  SqlResult<void> apply(const TransactionModes& modes);
  /// The session's transactions run as the settings say. 25001: the open one has begun otherwise.
  SqlResult<void> isolate();
  /// K13: its statements would be repeated with the settings and the role of now, so it is not if they have run with others.
  void mind_changed_settings();
  void forget_transaction(bool committed);
  void failed();

  // Notifications (backend_notification.cpp).
  Tag listen(const ListenCommand& command);
  SqlResult<void> notify(std::string channel, std::string payload);
  void send_notifications(bool committed);
  void tell_heard();

  // COPY (backend_copy.cpp).
  SqlResult<void> begin_copy_in(const Statement& statement, const CopyCommand& command);
  SqlResult<void> read_copied(BytesView bytes, bool all);
  bool copy_in(const Message& message);  // false: the message is none of COPY's
  SqlResult<void> copy_rows();
  SqlResult<void> insert_copied();
  bool copy_commits() const;
  void end_copy(std::optional<SqlError> error);
  Tag copy_out(const Statement& statement, const CopyCommand& command);

  Surroundings surroundings_;
  gateway::Gate::Pass admission_{surroundings_.gate};
  gateway::LoginAttempt newcomer_;
  std::optional<sql::ScramServer> scram_;  // while the client proves himself
  bool scram_begun_ = false;
  std::optional<std::string> hash_answer_;  // that he has to give, if his role has an MD5 verifier
  bool welcomed_ = false;
  uint64_t role_ = sql::everybody;         // whose rights he has
  MessageReader reader_;
  Bytes out_;
  Settings settings_;
  Environment environment_;  // what SQL functions see
  AdvisoryLocks locks_;
  Policies policies_;
  std::unique_ptr<sql::Session> session_;  // opened by the first statement
  std::optional<TableFunctions> table_functions_;  // of its connection
  /// Looks for rows that nobody has locked, in transactions of its own: what it passes by may change before the client's own commits.
  std::unique_ptr<sql::Session> scout_;
  std::optional<TableFunctions> scout_functions_;
  uint64_t scout_role_ = sql::everybody;
  Firings firings_;                          // triggers that wait for their statement's end
  AffectedRows affected_;
  bool fires_ = false;                       // the schema has such
  std::vector<sql::View> temporary_routines_;     // CREATE FUNCTION pg_temp.f
  std::vector<sql::View> routines_at_begin_;      // what a rollback returns to
  std::vector<sql::Trigger> temporary_triggers_;  // of temporary tables
  const char* stack_ = nullptr;              // where the outermost function that runs has its frame; nullptr: none runs
  std::set<std::string> channels_;           // that the client listens to
  std::vector<Notification> notifications_;  // of the transaction
  Bytes heard_;                              // messages that wait for its end
  /// A partition that the transaction has dropped or detached.
  struct RemovedPartition {
    std::string parent;
    std::string condition;
    std::string table;  // that it has become; empty: none
  };
  std::vector<RemovedPartition> removed_partitions_;
  std::vector<std::string> at_commit_;       // statements, for temporary tables
  std::shared_ptr<const sql::Schema> known_views_;  // whose functions are there
  bool materialized_ = false;                       // some of them are queries of materialized ones
  std::shared_ptr<const sql::Schema> seen_;         // by a transaction
  std::shared_ptr<const sql::Schema> shown_;        // to its client
  std::shared_ptr<const sql::Schema> all_;          // of which the client may know a part
  std::shared_ptr<const std::set<std::string>> hidden_;
  std::shared_ptr<const sql::Schema> known_;        // without that
  std::vector<sql::Table> temporaries_;             // that the session has made
  std::map<std::string, std::string> temporary_texts_;  // that their keys and indexes were read from, by name
  bool temporaries_sure_ = true;                    // none of them has gone since
  std::shared_ptr<const sql::Schema> without_;      // temporaries
  std::shared_ptr<const sql::Schema> with_;         // the same with them
  std::shared_ptr<const sql::Schema> searched_;     // for partitioned tables
  bool partitioned_ = false;                        // it has some
  int64_t connected_at_ = 0;  // microseconds since 1970
  std::set<std::string> asked_;  // settings that the client began with, in lower case
  int64_t statement_at_ = 0;
  std::string last_statement_;
  std::optional<std::vector<Activity>> all_clients_;  // as the running statement has seen them
  std::optional<std::vector<gateway::StatementTotals>> all_statements_;  // likewise
  std::optional<gateway::Account> account_;                              // once he has logged in
  bool resting_ = false;  // the last answer was ReadyForQuery outside of a transaction
  bool draining_ = false;
  bool running_ = false;   // a statement is
  bool late_ = false;      // and takes longer than it may
  bool idle_ = false;      // an alarm waits for the client, which has a transaction open
  bool gone_ = false;      // the client
  bool leaves_ = false;    // he is to go
  bool over_ = false;
  bool skipping_ = false;  // until Sync
  bool block_ = false;     // BEGIN was given
  bool failed_ = false;    // the block is (TB3)
  bool implicit_ = false;  // the implicit transaction has begun (TB1)
  env::Isolation isolation_ = env::Isolation::serializable;  // as the session was told
  std::map<std::string_view, std::string> told_;             // settings, as the session was told of them
  std::optional<uint64_t> told_version_;                     // of all settings, as of then
  uint64_t role_version_ = 0;                                // the same, as of follow_role()
  std::string role_setting_ = "none";                        // that it has followed
  std::optional<uint64_t> ran_version_;                      // the same, as of the transaction's first query or change
  std::shared_ptr<const sql::Schema> formed_;                // whose keys have their values in one form
  std::string changed_;                                      // the table that the statement which failed last was to change
  std::map<std::string, DisableTriggers> relieved_;  // tables, in lower case
  std::optional<std::map<std::string, DisableTriggers>> relieved_at_begin_;  // of a transaction that has changed them
  DisableTriggers relief_;                                                   // as the session was told
  uint64_t relief_version_ = 0;                                     // of the settings, as of when it was asked for
  bool replica_ = false;                                            // session_replication_role
  std::set<std::string> dropped_sequences_;                  // of columns that number themselves all the same

  std::map<std::string, std::shared_ptr<Statement>> statements_;
  size_t statements_bytes_ = 0;
  std::map<std::string, std::shared_ptr<Statement>> shared_;  // backend_shared.cpp: by their text, nullptr for those that cannot be shared
  std::unordered_set<size_t> came_;                           // hashes of texts that have come once
  std::shared_ptr<const sql::Schema> shared_schema_;
  uint64_t shared_settings_ = 0;
  std::map<std::string, Portal> portals_;  // cursors, too
  std::optional<Execute> execute_;         // waits for the message behind it (TB2)
  std::unique_ptr<Query> query_;
  std::unique_ptr<CopyIn> copy_;
};

}  // namespace ddb::pg
