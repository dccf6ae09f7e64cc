// How PostgreSQL's functions are written as functions of SQLite.
#pragma once

#include <sqlite3.h>

#include <cmath>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/catalog/environment.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/tsearch/missing_library.hpp"

namespace ddb::pg {

using codec::ValueView;

constexpr size_t result_bytes_max = size_t{16} << 20;  // of functions that make texts longer

/// A call's arguments and where its result goes.
class Call {
 public:
  Call(sqlite3_context* context, int count, sqlite3_value** values) : context_{context}, count_{count}, values_{values} {}

  Environment& environment() const { return *static_cast<Environment*>(sqlite3_user_data(context_)); }
  /// In microseconds since 1970: when the transaction began, or now, where no PostgreSQL client has one.
  int64_t beginning() const {
    const Environment& known = environment();
    return known.transaction_microseconds != 0 || !known.unix_microseconds ? known.transaction_microseconds
                                                                           : known.unix_microseconds();
  }
  int count() const { return count_; }
  bool null(int i) const { return i >= count_ || sqlite3_value_type(values_[i]) == SQLITE_NULL; }
  int type(int i) const { return sqlite3_value_type(values_[i]); }
  sqlite3_value* value(int i) const { return values_[i]; }
  ValueView view(int i) const { return sql::view_of(values_[i]); }
  int64_t integer(int i) const { return i < count_ ? sqlite3_value_int64(values_[i]) : 0; }
  double real(int i) const { return i < count_ ? sqlite3_value_double(values_[i]) : 0; }
  /// SQLite has no NaN, so that is a text.
  double real_or_nan(int i) const { return !null(i) && type(i) == SQLITE_TEXT && text(i) == "NaN" ? NAN : real(i); }
  std::string text(int i) const {
    if (null(i)) return {};
    const bool blob = type(i) == SQLITE_BLOB;  // which asking for its text may turn into one
    const auto* bytes = static_cast<const char*>(blob ? sqlite3_value_blob(values_[i]) : sqlite3_value_text(values_[i]));
    return bytes == nullptr ? std::string{} : std::string{bytes, static_cast<size_t>(sqlite3_value_bytes(values_[i]))};
  }
  void give(std::string_view text) const { sql::set_result(context_, text); }
  void give(int64_t number) const { sql::set_result(context_, number); }
  void give_real(double number) const { std::isnan(number) ? give("NaN") : give_value(number); }
  void give_value(const ValueView& value) const { sql::set_result(context_, value); }
  void fail(const std::string& message) const { sqlite3_result_error(context_, message.c_str(), -1); }
  /// With its SQLSTATE.
  void fail(const SqlError& error) const { environment().raised = error.sqlstate, fail(error.error.message); }
  sqlite3_context* context() const { return context_; }

 private:
  sqlite3_context* context_;
  int count_;
  sqlite3_value** values_;
};

using Body = void (*)(const Call&);

/// SQLite, whose code is C's, must not see an exception.
template <Body body>
void run(const Call& call) {
  try {
    body(call);
  } catch (const sql::MissingLibrary& error) {
    call.fail(error.what());
  } catch (const std::exception& error) {
    call.fail(std::string{"internal error: "} + error.what());
  }
}

template <Body body>
void entry(sqlite3_context* context, int count, sqlite3_value** values) {
  run<body>(Call{context, count, values});
}

/// NULL when an argument is.
template <Body body>
void strict(sqlite3_context* context, int count, sqlite3_value** values) {
  const Call call{context, count, values};
  for (int i = 0; i < count; ++i)
    if (call.null(i)) return;
  run<body>(call);
}

/// What the result of a function depends on, besides its arguments.
enum class Needs : uint8_t {
  nothing,  // but for the time zone, where the types of the arguments call for one: an index may have it
  moment,   // the clock, chance, or a setting that has a default
  session,  // the schema or the client: other connections do not have it
};

/// A body under the name by which SQL calls it.
struct Function {
  using Entry = void (*)(sqlite3_context*, int, sqlite3_value**);
  static constexpr int as_in_table = -2;

  /// It takes the arguments of those lines of ../query/function_table.cpp whose SQL is this name.
  constexpr Function(const char* called, Entry body) : Function{called, as_in_table, body} {}
  /// One that translations or stored views call in other ways.
  constexpr Function(const char* called, int count, Entry body) : name{called}, arguments{count}, entry{body} {}
  constexpr Function steadily() const {
    Function out = *this;
    out.steady = true;
    return out;
  }
  constexpr Function needing(Needs what) const {
    Function out = *this;
    out.needs = what;
    return out;
  }

  const char* name;
  int arguments;  // -1: any number
  Entry entry;
  Needs needs = Needs::nothing;
  bool steady =
      false;  // within a statement it makes the same of the same arguments: a constant's is computed once, and not for each row
};

/// All of them, once for each number of arguments. Made once; any thread.
std::span<const Function> scalar_functions();
/// SQLite's code. `forget`: is called with the environment when the connection has no more use for it.
int add_function(sqlite3* db, const Function& function, Environment* environment, void (*forget)(void*) = nullptr);
/// Aggregates and collations, except those that are made on demand. They need no environment. SQLite's code.
int add_aggregates_and_orders(sqlite3* db);
/// The collation with this name, if it is that of a language: de-x-icu.
void add_language_order(sqlite3* db, const char* name);

/// Whether a part of the text is as a regular expression says, by flags of a JSON path: i, s, m and q. nullopt: the call has failed.
std::optional<bool> matches_pattern(const Call& call, const std::string& text, const std::string& pattern,
                                    std::string_view flags);

/// What a clock in the session's time zone shows at a moment, or the text alone, if it has no zone. nullopt: it is no moment.
std::optional<int64_t> wall_time(const Call& call, std::string_view moment);

/// Of text and numbers, of regular expressions, of arrays and JSON, and of dates and times.
std::span<const Function> text_functions();
std::span<const Function> pattern_functions();
std::span<const Function> array_functions();
std::span<const Function> made_json_functions();
std::span<const Function> json_path_functions();
std::span<const Function> json_operator_functions();
std::span<const Function> format_functions();
std::span<const Function> byte_functions();
std::span<const Function> bit_functions();
std::span<const Function> time_functions();
/// Of numeric, and those in whose place SQLite has others.
std::span<const Function> numeric_functions();
std::span<const Function> real_functions();
std::span<const Function> answer_functions();
std::span<const Function> client_functions();
std::span<const Function> range_functions();
std::span<const Function> composite_functions();
std::span<const Function> enumeration_functions();
std::span<const Function> search_functions();
std::span<const Function> catalog_functions();
std::span<const Function> query_functions();
std::span<const Function> hstore_functions();
std::span<const Function> ltree_functions();
std::span<const Function> money_functions();
std::span<const Function> geometry_functions();
/// SQLite's code.
int add_enumerations(sqlite3* db, Environment* environment);
int add_numeric_collations(sqlite3* db);
int add_range_collation(sqlite3* db);

}  // namespace ddb::pg
