#include "sqlite/answer_table.hpp"

#include <algorithm>
#include <array>

#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/prepare.hpp"

namespace ddb::sqlite {

namespace {

constexpr int hidden_columns = 2;  // statement, arguments
/// Declaring columns takes time, and few statements have many.
constexpr size_t narrow = 64;
constexpr size_t arguments_max = 100;  // of one call; SQLite takes 127

struct Table : sqlite3_vtab {
  Connection* connection;
};
struct Cursor : sqlite3_vtab_cursor {
  const Statement* change = nullptr;  // whose rows these are; nullptr: a query's
  Answer answer;
  size_t row = 0;
};

Cursor& of(sqlite3_vtab_cursor* cursor) { return *static_cast<Cursor*>(cursor); }
Connection& connection_of(sqlite3_vtab_cursor* cursor) { return *static_cast<Table*>(cursor->pVtab)->connection; }

template <size_t columns>
int connect(sqlite3* outer, void* connection, int, const char* const*, sqlite3_vtab** table, char**) {
  std::string declaration = "CREATE TABLE x(statement HIDDEN, arguments HIDDEN";
  for (size_t i = 0; i < columns; ++i) declaration += ",c" + std::to_string(i);
  const int code = sqlite3_declare_vtab(outer, (declaration + ")").c_str());
  if (code != SQLITE_OK) return code;
  auto made = std::make_unique<Table>();
  made->connection = static_cast<Connection*>(connection);
  *table = made.release();
  return SQLITE_OK;
}

int disconnect(sqlite3_vtab* table) {
  delete static_cast<Table*>(table);
  return SQLITE_OK;
}

int best_index(sqlite3_vtab*, sqlite3_index_info* plan) {
  for (int i = 0; i < plan->nConstraint; ++i) {
    const auto& one = plan->aConstraint[i];
    if (one.iColumn < 0 || one.iColumn >= hidden_columns) continue;
    if (one.usable == 0) return SQLITE_CONSTRAINT;
    plan->aConstraintUsage[i] = {.argvIndex = one.iColumn + 1, .omit = 1};
  }
  plan->estimatedCost = 1;
  return SQLITE_OK;
}

int open_cursor(sqlite3_vtab*, sqlite3_vtab_cursor** cursor) {
  *cursor = std::make_unique<Cursor>().release();
  return SQLITE_OK;
}

int close_cursor(sqlite3_vtab_cursor* cursor) {
  connection_of(cursor).open_queries.end(of(cursor).answer);
  delete static_cast<Cursor*>(cursor);
  return SQLITE_OK;
}

int tell(sqlite3_vtab* table, const Trouble& trouble) {
  sqlite3_free(table->zErrMsg);
  table->zErrMsg = sqlite3_mprintf("%s", trouble.message.c_str());
  return trouble.code;
}

int reach_row(Cursor& cursor) {
  const auto reached = cursor.answer.reach(cursor.row);
  return reached ? SQLITE_OK : tell(cursor.pVtab, {SQLITE_IOERR, to_string(reached.error())});
}

bool same_column(const sql::ColumnInfo& a, const sql::ColumnInfo& b) {
  return a.name == b.name && a.declared_type == b.declared_type;
}

/// What belongs to the transaction outside of the session begins and ends with it.
sql::SqlResult<sql::StatementResult> run(Statement& statement, Answer& answer) {
  using enum sql::StatementKind;
  Connection& connection = statement.connection;
  if (const auto loaded = connection.dumped.load_before(connection, statement.sql); !loaded)
    return std::unexpected(loaded.error());
  auto result = connection.open_changes.run(statement, answer);
  const sql::StatementKind kind = result ? statement.about.kind : empty;
  if (kind == create || kind == drop || kind == alter || kind == rollback || kind == rollback_to)
    connection.mirror().forget();  // temporary objects may have changed
  const auto followed = connection.beside.follow(connection, statement.sql, kind);
  if (!followed) return std::unexpected(followed.error());
  return result;
}

int filter(sqlite3_vtab_cursor* where, int, const char*, int, sqlite3_value** values) {
  Cursor& cursor = of(where);
  Connection& connection = connection_of(where);
  connection.open_queries.end(cursor.answer);
  cursor.answer.clear();
  cursor.row = 0;
  Statement* const statement = connection.statements().find(sqlite3_value_int64(values[0]));
  if (statement == nullptr) return tell(where->pVtab, {SQLITE_MISUSE, "this table is the library's own"});
  if (const auto denied = judge_again(*statement)) return tell(where->pVtab, *denied);
  if (statement->ignored) return SQLITE_OK;
  cursor.change = statement->writes ? statement : nullptr;
  connection.open_queries.offer(*statement, cursor.answer);
  const auto result = run(*statement, cursor.answer);
  if (!result) return tell(where->pVtab, connection.trouble(result.error()));
  auto& columns = statement->about.columns;
  const auto& given = cursor.answer.columns();
  if (columns.empty()) {
    cursor.answer.clear();
  } else if (!std::ranges::equal(columns, given, same_column)) {  // the schema has changed
    if (given.size() > statement->width)
      return tell(where->pVtab, {SQLITE_ERROR, "database schema has changed: prepare the statement again"});
    columns = given;
    statement->origins.reset();
  }
  return reach_row(cursor);
}

int next(sqlite3_vtab_cursor* where) {
  Cursor& cursor = of(where);
  ++cursor.row;
  Connection& connection = connection_of(where);
  const auto advanced = cursor.change != nullptr ? connection.open_changes.advance(*cursor.change, cursor.row)
                                                 : connection.open_queries.advance(cursor.answer, cursor.row);
  return advanced ? reach_row(cursor) : tell(where->pVtab, connection.trouble(advanced.error()));
}

int eof(sqlite3_vtab_cursor* cursor) { return of(cursor).row >= of(cursor).answer.rows() ? 1 : 0; }

int column(sqlite3_vtab_cursor* where, sqlite3_context* context, int number) {
  const Cursor& cursor = of(where);
  const size_t at = static_cast<size_t>(number - hidden_columns);
  if (number >= hidden_columns && at < cursor.answer.columns().size())
    sql::set_result(context, codec::to_view(cursor.answer.at(cursor.row, at)));
  return SQLITE_OK;
}

int row_id(sqlite3_vtab_cursor* cursor, sqlite3_int64* id) {
  *id = static_cast<sqlite3_int64>(of(cursor).row);
  return SQLITE_OK;
}

template <size_t columns>
constexpr sqlite3_module module_of() {
  sqlite3_module module{};
  module.xConnect = connect<columns>;
  module.xBestIndex = best_index;
  module.xDisconnect = disconnect;
  module.xOpen = open_cursor;
  module.xClose = close_cursor;
  module.xFilter = filter;
  module.xNext = next;
  module.xEof = eof;
  module.xColumn = column;
  module.xRowid = row_id;
  return module;
}
constexpr sqlite3_module narrow_module = module_of<narrow>(), wide_module = module_of<width_max>();

/// ddb_arguments(statement, from, values...): what the program has bound, from that position on.
void take_arguments(sqlite3_context* context, int count, sqlite3_value** values) {
  const auto* const connection = static_cast<Connection*>(own.sqlite3_user_data(context));
  Statement* const statement = connection->statements().find(sqlite3_value_int64(values[0]));
  const auto from = static_cast<size_t>(sqlite3_value_int64(values[1]));
  if (statement == nullptr || from + static_cast<size_t>(count - 2) > statement->arguments.size())
    return sqlite3_result_error(context, "this function is the library's own", -1);
  for (int i = 2; i < count; ++i) {
    statement->arguments[from + static_cast<size_t>(i - 2)].value = codec::to_owned(sql::view_of(values[i]));
    statement->pointers.take(from + static_cast<size_t>(i - 2), values[i]);
  }
  sqlite3_result_int(context, 0);
}

}  // namespace

int add_answer_table(sqlite3* outer, std::unique_ptr<Connection> connection) {
  const ReentrancyGuard inside;
  Connection* const kept = connection.get();
  own.sqlite3_create_function_v2(outer, "ddb_arguments", -1, SQLITE_UTF8, kept, take_arguments, nullptr, nullptr, nullptr);
  own.sqlite3_create_module_v2(outer, "ddb_wide", &wide_module, kept, nullptr);
  // Even where it fails SQLite calls the last function.
  const int code = own.sqlite3_create_module_v2(outer, "ddb", &narrow_module, connection.release(),
                                                [](void* gone) { delete static_cast<Connection*>(gone); });
  // Declared now, before the program sets limits that its columns are beyond.
  if (code == SQLITE_OK) sqlite3_exec(outer, "SELECT 1 FROM ddb WHERE 0", nullptr, nullptr, nullptr);
  return code;
}

std::string select_for(const Statement& statement) {
  const auto& columns = statement.about.columns;
  const std::string number = std::to_string(statement.number);
  std::string text = "SELECT ";
  for (size_t i = 0; i < statement.width; ++i) {
    text += (i == 0 ? "c" : ",c") + std::to_string(i);
    if (i < columns.size()) text += " AS " + sql::quote_name(columns[i].name);
  }
  if (statement.width == 0) text += "NULL";
  text += (statement.width <= narrow ? " FROM ddb WHERE statement=" : " FROM ddb_wide WHERE statement=") + number;
  const auto& parameters = statement.about.parameters;
  for (size_t i = 0; i < parameters.size(); ++i) {
    if (i % arguments_max == 0)
      text += (i == 0 ? " AND arguments=ddb_arguments(" : ")+ddb_arguments(") + number + "," + std::to_string(i);
    text += "," + (parameters[i].empty() ? "?" + std::to_string(i + 1) : parameters[i]);
  }
  return parameters.empty() ? text : text + ")";
}

}  // namespace ddb::sqlite
