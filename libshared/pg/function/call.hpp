// How PostgreSQL's functions are written as functions of SQLite.
//
// The body of a function is an ordinary one: SqlResult<std::string> repeat(std::string_view text, int64_t times). Each parameter takes the
// next argument by read_argument(), and Call::give() takes the result. A body that needs more has a first parameter `const Call&`.
// One that may take long calls sql::spend().
#pragma once

#include <sqlite3.h>

#include <cmath>
#include <concepts>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

#include "pg/catalog/environment.hpp"
#include "pg/type/array.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/hstore.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/json.hpp"
#include "sql/parse/long_call.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/tsearch/missing_library.hpp"
#include "sql/write/dry_pass.hpp"

namespace ddb::sql::report {
struct KernelCall;
struct Scalar;
}  // namespace ddb::sql::report

namespace ddb::pg {

using codec::ValueView;

constexpr size_t result_bytes_max = size_t{16} << 20;  // of functions that make texts longer

/// A call's arguments and where its result goes. An argument that is left out counts as NULL, and NULL reads as 0 or as an empty text.
class Call {
 public:
  Call() = default;
  Call(sqlite3_context* context, int count, sqlite3_value** values) : context_{context}, count_{count}, values_{values} {}

  Environment& environment() const { return *static_cast<Environment*>(sqlite3_user_data(context_)); }
  auto schema() const { return environment().schema(); }
  const Zone& zone() const { return environment().settings->zone(); }
  /// In microseconds since 2000: when the transaction began, or now, where no PostgreSQL client has one.
  int64_t beginning() const {
    const Environment& known = environment();
    const bool begun = known.transaction_microseconds != 0 || !known.unix_microseconds;
    return (begun ? known.transaction_microseconds : known.unix_microseconds()) - unix_microseconds_at_2000;
  }
  sqlite3_context* context() const { return context_; }
  sqlite3* db() const { return sqlite3_context_db_handle(context_); }

  int count() const { return count_; }
  bool null(int i) const { return i >= count_ || sqlite3_value_type(values_[i]) == SQLITE_NULL; }
  bool has_null() const {
    for (int i = 0; i < count_; ++i)
      if (null(i)) return true;
    return false;
  }
  int type(int i) const { return sqlite3_value_type(values_[i]); }
  sqlite3_value* value(int i) const { return values_[i]; }
  ValueView view(int i) const { return sql::view_of(values_[i]); }
  int64_t integer(int i) const { return i < count_ ? sqlite3_value_int64(values_[i]) : 0; }
  double real(int i) const { return i < count_ ? sqlite3_value_double(values_[i]) : 0; }
  /// SQLite has no NaN, so that is a text.
  double real_or_nan(int i) const { return i < count_ && type(i) == SQLITE_TEXT && bytes(i) == "NaN" ? NAN : real(i); }
  /// Borrowed until the call ends.
  std::string_view bytes(int i) const {
    if (null(i)) return "";
    const bool blob = type(i) == SQLITE_BLOB;  // which asking for its text may turn into one
    const auto* first = static_cast<const char*>(blob ? sqlite3_value_blob(values_[i]) : sqlite3_value_text(values_[i]));
    return first == nullptr ? "" : std::string_view{first, static_cast<size_t>(sqlite3_value_bytes(values_[i]))};
  }
  std::string text(int i) const { return std::string{bytes(i)}; }
  std::optional<std::string> text_or_null(int i) const { return null(i) ? std::nullopt : std::optional{text(i)}; }
  /// All arguments from this one on.
  Array texts(int first) const {
    Array out;
    for (int i = first; i < count_; ++i) out.push_back(text_or_null(i));
    return out;
  }

  void give_value(const ValueView& value) const { sql::set_result(context_, value); }
  void give(std::string_view text) const { give_value(text); }
  void give(std::integral auto number) const { give_value(static_cast<int64_t>(number)); }
  void give(double number) const { std::isnan(number) ? give("NaN") : give_value(number); }
  void give(const codec::Blob& blob) const { give_value(codec::BlobView{blob.bytes}); }
  void give(const std::same_as<codec::Value> auto& value) const { give_value(codec::to_view(value)); }
  void give(const Array& array) const { give(array_text(array)); }
  void give(const Hstore& pairs) const { give(hstore_text(pairs)); }
  void give(const Interval& interval) const { give(interval_text(interval)); }
  void give(const Json& json) const { give(json_text(json)); }
  template <class Value>
    requires requires(const Value& value) { value.text(); }
  void give(const Value& value) const {
    give(value.text());
  }
  /// nullopt is NULL.
  template <class Value>
  void give(const std::optional<Value>& value) const {
    if (value) give(*value);
  }
  /// PostgreSQL's void is an empty text.
  template <class Value, class Failure>
  void give(const std::expected<Value, Failure>& result) const {
    if (!result) fail(result.error());
    else if constexpr (std::is_void_v<Value>) give("");
    else give(*result);
  }

  void fail(SqlState state, std::string message) const { sql::set_error(context_, {state, std::move(message)}); }
  void fail(const Error& error) const { sql::set_error(context_, error); }
  void fail(const SqlError& error) const { fail(sql::from_sql_error(error)); }
  void fail(const std::unexpected<SqlError>& refusal) const { fail(refusal.error()); }
  /// For read_argument(). False: the call has failed.
  template <class Value>
  bool take(SqlResult<Value> result, Value& out) const {
    if (!result) return fail(result.error()), false;
    return out = *std::move(result), true;
  }

 private:
  sqlite3_context* context_ = nullptr;
  int count_ = 0;
  sqlite3_value** values_ = nullptr;
};

// Argument i as a parameter's type. False: the call has its result, or has failed. Files add overloads for their own types.

inline bool read_argument(const Call& call, int i, std::string_view& out) { return out = call.bytes(i), true; }
inline bool read_argument(const Call& call, int i, std::string& out) { return out = call.bytes(i), true; }
inline bool read_argument(const Call& call, int i, double& out) { return out = call.real_or_nan(i), true; }
inline bool read_argument(const Call& call, int i, Array& out) { return out = array_of(call.bytes(i)), true; }
inline bool read_argument(const Call& call, int i, Hstore& out) { return call.take(hstore_of(call.bytes(i)), out); }
inline bool read_argument(const Call& call, int i, Interval& out) {
  const auto interval = interval_of(call.bytes(i));
  return call.take(interval ? SqlResult<Interval>{*interval} : invalid_input("interval", call.bytes(i)), out);
}
inline bool read_argument(const Call& call, int i, Json& out) {
  auto json = parse_json(call.bytes(i));
  return call.take(json ? SqlResult<Json>{*std::move(json)} : invalid_input("json", call.bytes(i)), out);
}
template <std::integral Number>
bool read_argument(const Call& call, int i, Number& out) {
  return out = static_cast<Number>(call.integer(i)), true;
}

/// NULL for a parameter that is no optional makes the result NULL.
template <class Value>
bool read_parameter(const Call& call, int& next, Value& out) {
  const int i = next++;
  return (i >= call.count() || !call.null(i)) && read_argument(call, i, out);
}
template <class Value>
bool read_parameter(const Call& call, int& next, std::optional<Value>& out) {
  const int i = next++;
  return call.null(i) || read_argument(call, i, out.emplace());
}
inline bool read_parameter(const Call& call, int&, Call& out) { return out = call, true; }

template <class Returned, class... Parameters>
void call_body(Returned (*body)(Parameters...), const Call& call) {
  [&](std::decay_t<Parameters>... arguments) {
    if ([[maybe_unused]] int next = 0; !(read_parameter(call, next, arguments) && ...)) return;
    if constexpr (std::is_void_v<Returned>) body(std::move(arguments)...);
    else call.give(body(std::move(arguments)...));
  }(std::decay_t<Parameters>{}...);
}
inline void call_body(void (*body)(const Call&), const Call& call) { body(call); }

/// SQLite, whose code is C's, must not see an exception.
template <auto body>
void entry(sqlite3_context* context, int count, sqlite3_value** values) {
  const Call call{context, count, values};
  try {
    const sql::LongCall interruptible;
    call_body(body, call);
  } catch (const sql::Interrupted&) {
    sqlite3_result_error_code(context, SQLITE_INTERRUPT);
  } catch (const sql::MissingLibrary& error) {
    call.fail(error.error());
  } catch (const std::exception& error) {
    call.fail(SqlState::internal_error, std::string{"internal error: "} + error.what());
  }
}

/// NULL when any argument is.
template <auto body>
void strict(sqlite3_context* context, int count, sqlite3_value** values) {
  if (!Call{context, count, values}.has_null()) entry<body>(context, count, values);
}

/// For an entry with an effect, which must happen once for a row: it ends a dry pass instead of running in it.
template <auto function>
void with_effect(sqlite3_context* context, int count, sqlite3_value** values) {
  const Call call{context, count, values};
  call.environment().is_dry_pass ? call.fail(sql::end_of_dry_pass()) : function(context, count, values);
}

inline void always_null() {}
template <int64_t number>
int64_t always() {
  return number;
}

/// What the result of a function depends on, besides its arguments.
enum class Needs : uint8_t {
  nothing,  // but for the time zone, where the types of the arguments call for one: an index may have it
  moment,   // the clock, chance, or a setting that has a default
  session,  // the schema or the client: other connections do not have it
};

/// What batches compute in the place of a function (kernels.hpp). nullptr: they have SQLite call it.
using Kernel = std::optional<sql::report::Scalar> (*)(const sql::report::KernelCall&);

/// A body under the name by which SQL calls it.
struct Function {
  using Entry = void (*)(sqlite3_context*, int, sqlite3_value**);
  static constexpr int as_in_table = -2;

  /// It takes the arguments of those lines of ../query/tree/function_table.cpp whose SQL is this name.
  constexpr Function(const char* called, Entry body) : Function{called, as_in_table, body} {}
  /// One that translations or stored views call in other ways.
  constexpr Function(const char* called, int count, Entry body) : name{called}, arguments{count}, entry{body} {}
  constexpr Function steadily() const {
    Function out = *this;
    out.steady = true;
    return out;
  }
  /// For all functions of this name.
  constexpr Function in_batches(Kernel how) const {
    Function out = *this;
    out.kernel = how;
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
  Kernel kernel = nullptr;
  Needs needs = Needs::nothing;
  bool steady = false;  // equal arguments give equal results within a statement, so a constant's is computed once
};

/// By the file that has them.
using FunctionList = std::initializer_list<Function>;
extern const FunctionList privilege_functions, text_functions, pattern_functions, array_functions, made_json_functions,
    json_path_functions, json_record_functions, lexeme_functions, json_operator_functions, information_functions,
    format_functions, byte_functions, crypto_functions, time_functions, numeric_functions, real_functions, answer_functions,
    client_functions, range_functions, composite_functions, search_functions, catalog_functions, query_functions,
    address_functions, word_functions, zoned_time_functions, hstore_functions, ltree_functions, collation_functions,
    geometry_functions;

/// All of them, once for each number of arguments. Made once; any thread.
std::span<const Function> scalar_functions();
/// SQLite's code. `forget`: is called with the environment when the connection has no more use for it.
int add_function(sqlite3* db, const Function& function, Environment* environment, void (*forget)(void*) = nullptr);
/// Aggregates and collations, except those that are made on demand. They need no environment. SQLite's code.
int add_aggregates_and_orders(sqlite3* db);
/// Only those collations.
void add_orders(sqlite3* db);
/// Has SQLite ask for the collations of enumerations and languages. SQLite's code.
int add_orders_on_demand(sqlite3* db, Environment* environment);
/// The collation with this name, if it is that of a language, as de-x-icu, or of records.
void add_named_order(sqlite3* db, const char* name);
using Equality = std::function<bool(std::string_view, std::string_view)>;
/// By a collation of add_orders(), or by one for each field of a record: ("",pg_numeric).
Equality equality_of(std::string_view order);

/// Whether a part of the text is as a regular expression says, by flags of a JSON path: i, s, m and q. nullopt: the call has failed.
std::optional<bool> matches_pattern(const Call& call, const std::string& text, const std::string& pattern,
                                    std::string_view flags);

}  // namespace ddb::pg
