// The inside of this room: one statement on its way to SQLite's words. Each function takes a node, and returns SQL with its types.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <list>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "pg/query/conversions.hpp"
#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/signatures.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::queries {

struct Target {
  std::string name;
  Value value;
  /// Of the first of `star_size` targets that came from this star, which is kept if none of them has changed.
  std::string star = {};
  size_t star_size = 0;
  std::string column = {};  // the SQL of the column that a star gave
  bool keeps_name = false;  // when SQLite renames that column
  bool is_own = false;      // it reads a source of its own query, so an aggregate of it would be that query's
  bool is_open = false;     // it is the star of a table that does not exist yet, and stands for any number of columns

  static Target open(const std::string& star) {
    return {.name = star,
            .value = {.sql = star, .kind = {.type = dynamic}},
            .star = star,
            .star_size = 1,
            .column = star,
            .is_open = true};
  }
};

/// A query in SQLite's words whose results can still be converted: a UNION or an INSERT learns only later what they have to be.
struct Select {
  enum class Shape : uint8_t { plain, values, compound };
  Shape shape = Shape::plain;
  std::string with = {};  // "WITH ... "
  bool distinct = false;
  std::vector<Target> targets = {};  // of other shapes only the names and kinds count
  std::string body = {};             // " FROM ... HAVING ...", or all of another shape
  std::string order = {};            // " ORDER BY ..."
  std::string limit = {};
  std::string alias = {};  // of its only source, if that is another query

  bool aggregates = false;  // it has groups, or one row for all
  bool windows = false;
  bool by_position = false;  // ORDER BY names results by their numbers
  bool compares = false;     // a compound whose columns have the collations for that
  bool single = false;       // it has at most one row
  bool is_cut = false;       // its source has the LIMIT

  /// Its rows stay the same if a target becomes another expression.
  bool is_editable() const { return shape == Shape::plain && !distinct && !by_position; }
  /// It has clauses that SQLite allows only for a whole query.
  bool has_own_clauses() const { return !with.empty() || !order.empty() || !limit.empty(); }
  /// Only SQLite will know its columns: see Target::is_open.
  bool is_open() const;
  /// What SQLite calls its columns within another query: all differ.
  std::vector<std::string> names() const;
  /// `inner`: with these names.
  std::string text(bool inner = true) const;
};

/// "a, b + 1 AS c", also for RETURNING. `names`: one for each.
std::string target_list(const std::vector<Target>& targets, const std::vector<std::string>& names);

/// What PostgreSQL calls a result that has no AS.
std::string result_name(const Node& expression);
/// The last part of a function's name. 42883 if the first is a schema of the user's.
std::string_view function_name(const Node& call);
/// It has no other members than these. None is marked as read.
inline bool has_only(const Node& node, std::initializer_list<std::string_view> members) {
  return std::ranges::all_of(node, [&](const Node& one) { return std::ranges::count(members, one.member()) > 0; });
}
bool is_comparison(std::string_view symbol);
/// "t.a, t.b": what tells its rows apart.
std::string key_of_row(const sql::Table& table, const std::string& alias);

/// A value of this type whose SQL is formatted so.
template <class... Arguments>
Value formatted(uint32_t type, fmt::format_string<Arguments...> sql, Arguments&&... arguments) {
  return {.sql = fmt::format(sql, std::forward<Arguments>(arguments)...), .kind = {.type = type}};
}

/// A view that shows the rows of one table. Its SQL calls the table by its own name.
struct UpdatableView {
  const sql::Table* table = nullptr;
  Source rows = {};
  std::vector<Value> conditions = {};  // for the rows that it shows
};

/// nullopt: a trigger makes this change. Throws a Refusal: 55000 if the view is not that simple.
std::optional<UpdatableView> updatable_view(const sql::View& view, const Node& change, const Context& context);

/// That stores a column of the changed table, or of a view of it. Throws a Refusal: 0A000 if the view computes it.
const sql::Column& column_behind(const Column& column, const sql::Table& table);

class Writer {
 public:
  Writer(const Context& context, size_t size);
  Written statement(const Node& node);
  Value part(const Node& node, std::vector<Source> rows, const sql::Column* column);
  // user_calls.cpp: as the functions of query.hpp.
  Declared declared(std::string_view words);
  Declared instantiated(const std::string& type, const Polymorphs& polymorphs);
  Declared result_of(const Callee& callee, const Polymorphs& polymorphs);
  Value assigned(Value value, const Declared& type);

 private:
  /// Counts a step into the tree. 54001.
  class Descent {
   public:
    explicit Descent(Writer& writer);
    Descent(const Descent&) = delete;
    Descent& operator=(const Descent&) = delete;
    ~Descent() { --writer_.depth_; }

   private:
    Writer& writer_;
  };
  /// Something in FROM, in SQLite's words.
  struct From {
    std::string sql;
    bool is_join = false;
    bool keeps_right = false;  // it has a RIGHT or FULL JOIN
  };
  /// A part of WITH.
  struct Common {
    std::string name;
    std::string sql_name;
    std::vector<Column> columns;  // their SQL has no alias yet
    size_t reads = 0;
    std::vector<const sql::Table*> tables = {};  // that it reads, as in tables_read_
    std::string definition = {};                 // "name AS (...)"
    bool changes = false;                        // it is INSERT, UPDATE or DELETE
  };
  /// While RETURNING is read.
  struct Returning {
    const Node& statement;
    const sql::Table& table;
    const Scope& scope;
    std::vector<Source> before;          // the statement's sources before the change, with the values that its columns will get
    std::vector<std::string> kept = {};  // what is computed then, by number
    size_t rereads = 0;                  // sources so far that would show changed rows
    bool passes_new_rows = false;
    bool in_subquery = false;

    /// Both return how RETURNING reads it.
    std::string keep(std::string sql);
    std::string read(size_t number) const;
    /// xmax: zero unless ON CONFLICT DO UPDATE has changed the row.
    Value was_updated() const;
  };
  struct SortKey {
    Value value;
    bool descending = false;
    bool nulls_first = false;
    size_t target = SIZE_MAX;  // that it names
  };
  /// The values of a function that returns rows.
  struct Rows {
    std::vector<NamedKind> columns;
    std::vector<std::string> arrays;  // one for each
    std::string series = {};          // a source with the column `value`, which is cheaper than the array
  };
  /// What stands before and behind each = of a SET.
  using Assignments = std::vector<std::pair<std::string, std::string>>;
  using Edit = std::function<Value(Value, size_t place)>;

  // query.cpp
  /// No two sources of a statement have the same, so a column cannot be mistaken for another wherever its SQL ends up.
  std::string new_alias(std::string_view wanted);

  // locking.cpp
  void note_locks(const Node& select);
  Value marked_condition(const Node& node, Scope& scope, std::string& mark);
  std::optional<LockingQuery> begin_locking(const Node& select, Scope& scope);
  void finish_locking(LockingQuery query, const Node& node, const Select& select, const std::string& rows, Scope* outer);

  // expressions.cpp
  Value expression(const Node& node, Scope& scope);
  Value expression_as(uint32_t type, const Node& node, Scope& scope) {
    return conversions_.convert(expression(node, scope), type);
  }
  Value any_expression(const Node& node, Scope& scope);
  std::vector<Value> expressions(const Node& list, Scope& scope);
  Value condition(const Node& node, Scope& scope);
  Value constant(const Node& node);
  Value column(const Node& node, Scope& scope);
  Value cast(const Node& node, Scope& scope);
  Value array(const Node& node, Scope& scope, const Kind* wanted);
  std::vector<Value> expanded_items(const Node& list, Scope& scope);
  Value row(const Node& node, Scope& scope);
  Value indirection(const Node& node, Scope& scope);
  Value subscript(Value value, const Node& indices, Scope& scope, bool last);
  std::string bound(const Node& node, Scope& scope, const char* absent);
  Value collation(const Node& node, Scope& scope);
  Value cases(const Node& node, Scope& scope);
  Value coalesce(const Node& node, Scope& scope);
  Value extreme(const Node& node, Scope& scope);
  Value session_value(const Node& node, Scope& scope);

  // operators.cpp
  Value operation(const Node& node, Scope& scope);
  Value apply(std::string_view symbol, Value left, Value right, size_t offset);
  Value equal(Value left, Value right);
  Value logic(const Node& node, Scope& scope);
  Value null_test(const Node& node, Scope& scope);
  Value truth_test(const Node& node, Scope& scope);
  Value like(const Node& node, Scope& scope);
  Value between(const Node& node, Scope& scope);
  Value null_if(const Node& node, Scope& scope);
  Value among(Value left, std::vector<Value> items, bool negate);
  std::optional<Value> compare_each(const Value& left, std::vector<Value>& others, bool equality);

  // portable.cpp
  Value exact(const Node& node, Scope& scope);
  std::optional<Value> exact_call(const Node& node, Scope& scope);
  Value portable(const Node& node, Scope& scope);
  Value portable_column(const Node& node, Scope& scope);
  Value portable_operation(const Node& node, Scope& scope);
  Value portable_operator(std::string_view symbol, Value left, Value right, size_t offset);
  Value portable_call(const Node& node, Scope& scope);
  Value portable_cast(const Node& node, Scope& scope);

  // sqlite_dialect.cpp
  std::optional<Value> sqlite_column(std::string_view table, std::string_view name, Scope& scope);
  Source sqlite_source(const std::string& sql, const std::string& alias) const;
  std::optional<From> sqlite_rows(const Node& node, const std::string& alias, Scope& scope);
  std::optional<Value> sqlite_call(std::string_view name, std::vector<Value>& given);
  std::optional<Value> sqlite_match(const Node& node, Scope& scope);
  std::string sqlite_limit(const Node& change, Scope& scope);
  const sql::Table& changed_view(const sql::View& view);

  // subqueries.cpp
  Value subquery(const Node& node, Scope& scope);
  Value sole_value(Select select);
  Value any_of_array(const Node& node, Scope& scope);
  Value quantified(std::string_view symbol, bool all, Value left, Select select, size_t offset);
  Value movable(const Node& node, Scope& scope, bool moves);

  // calls.cpp
  Value call(const Node& node, Scope& scope);
  std::vector<Value> arguments(const Node& call, Scope& scope);
  std::optional<Value> special_call(std::string_view name, std::vector<Value>& given, size_t offset);
  Value json_object(std::vector<Value> given, size_t offset);
  Value populated(Value record, Value pairs);
  Value labels(std::string_view name, const Value& value);
  Value extract(std::string_view name, std::vector<Value> given, size_t offset);

  // user_calls.cpp
  struct UserCall {
    Callee callee;
    Value value;  // of a function that returns rows: an array, with the kind of its elements
  };
  struct Choice {
    Callee callee;
    std::vector<Value> given;
    Polymorphs polymorphs;
  };
  std::optional<Choice> choose(const Node& call, Scope& scope, bool procedure);
  void note_call(const Node& call, const Callee& callee, std::span<const Value> given);
  std::vector<Callee> with_callees(Callee callee) const;
  /// Of an expression that a definition holds, with these for $1 and so on.
  Value of_words(const std::string& words, std::vector<Value> values, size_t offset);
  bool is_user_aggregate(const Node& call, Scope& scope, std::span<const Callee> candidates);
  std::optional<Value> user_aggregate(const Node& call, Scope& scope);
  std::optional<Value> users_expression(const Node& node, Scope& scope);
  std::optional<Value> variable(const Node& node, Scope& scope);
  Value with_values(const Node& node, Variables& values, size_t offset);
  Declared declared(const Node& type);
  std::string domain_named(const Node& type) const;
  std::string domain_in(const Node& node, Scope& scope);
  Value in_domain(Value value, const std::string& domain, size_t offset);
  std::optional<UserCall> user_call(const Node& node, Scope& scope, const Node* columns = nullptr, bool procedure = false);
  std::optional<int> fit_of(const Callee& callee, const Node& call, std::span<const Value> given, Polymorphs& polymorphs);
  std::vector<Value> arguments_for(const Callee& callee, const Node& call, std::vector<Value> given,
                                   const Polymorphs& polymorphs);
  std::optional<Value> inlined(const Callee& callee, const std::vector<Value>& given, const Declared& result, size_t offset);
  std::string immutable_call(const Callee& callee, size_t offset);
  std::optional<Rows> user_rows(const Node& call, Scope& scope, const Node* columns);
  Select procedure_call(const Node& node);

  // ahead.cpp
  void plan_calls(const Node& statement);
  void add_volatile_calls(const Node& node);
  void add_marked_calls(const Node& node, bool runs_once);
  std::string mark_of(const Node& call, const Callee& callee, bool is_free) const;
  void add_gates(const Node& condition, std::vector<Value>& gates);
  std::string once_in_from(const Node& call, const std::string& sql);
  Value ahead(Value value) const;
  std::string unchanging(const sql::Table& table, std::string stored) const;

  // volatility.cpp
  /// Whether it calls a function that has effects, or another value each time.
  bool has_varying_call(const Node& node, bool in_subqueries) const;
  bool has_effects(std::string_view sql) const;
  bool varies(std::string_view sql) const;
  Value for_each_row(Value condition, const Node& node, const Scope& scope) const;
  /// Makes them columns of one more source, and returns the join with that.
  std::string computed_once(std::span<Value* const> values);
  /// The same rows, for a query that may name each result several times.
  Select with_settled_results(Select select, bool is_joined);
  std::string with_settled_columns(const sql::View& view, std::string stored, bool is_joined);
  void sort_before_results(const Node& node, Select& select, std::vector<SortKey> keys, Scope& scope);

  // aggregates.cpp
  std::string filter_and_window(const Node& call, Scope& scope);
  /// `how`: its flags. Adds the orders of the keys, as function/functions_sorted.cpp takes them.
  static std::string sorted_as(std::string how, const std::vector<SortKey>& keys);
  Value aggregate(const Node& node, Scope& scope);
  Value aggregate_call(const Node& node, Scope& scope);
  std::string window(const Node& definition, Scope& scope);
  std::string frame(const Node& definition, std::vector<SortKey>& keys, Scope& scope);
  std::string range_offset(const Value& offset, const Kind& key);

  // row_functions.cpp
  Rows rows(const Node& call, Scope& scope);
  Value row_function(const Node& call, Scope& scope);
  std::string join_row_functions(Scope& scope, bool has_from);
  From function_source(const Node& node, Scope& scope);
  std::optional<Source> json_records(const Node& call, const Node& definitions, const std::string& alias, Scope& scope,
                                     std::string& sql);
  Select elements(const Value& array);

  // sources.cpp
  std::string from(const Node& list, Scope& scope);
  From source(const Node& node, Scope& scope);
  From relation(const Node& node, Scope& scope);
  From derived(const Node& node, Scope& scope);
  From join(const Node& node, Scope& scope);
  Value condition_of_each_row(const Node& node, Scope& scope);
  std::string merge_columns(const Node& join, Source& left, Source& right, Source& joined);
  void add_source(Source source, const Node& alias, Scope& scope);
  /// A plain SELECT of all that this one returns.
  Select wrapped(Select select, std::string_view alias = "pg_rows");
  void edit(Select& select, const Edit& change);

  // queries.cpp
  Select query(const Node& node, Scope* outer);
  std::string with(const Node& clause, Scope* outer);
  std::vector<WithPart> changing_with() const;
  Select common_query(const Node& node, Common& common, Scope* outer, bool recursive);
  Select with_distinct_steps(const Node& node, const Common& common, Select start, Select step, Scope* outer);
  Select values(const Node& node, Scope* outer);
  Select set_operation(const Node& node, Scope* outer);
  Select combine(const Node& operation, Select left, Select right);
  void sort_results(const Node& node, Select& select, Scope* outer);

  // plain_select.cpp
  Select plain(const Node& node, Scope* outer);
  Select clauses(const Node& node, Scope& scope, const std::string& from, const std::string& where, std::vector<SortKey>& keys);
  std::vector<Target> targets(const Node& list, Scope& scope);
  void star(const Node& reference, Scope& scope, std::vector<Target>& out);
  SortKey sort_key(const Node& node, Scope& scope, const std::vector<Target>* targets);
  std::vector<SortKey> sort_keys(const Node& list, Scope& scope, const std::vector<Target>* targets);
  std::string sorting(const std::vector<SortKey>& keys, Select* select = nullptr);
  void sort(Select& select, std::vector<SortKey> keys, const Scope* outer);
  Select with_keys_below(Select select, std::vector<SortKey>& keys);
  void distinct_on(const Node& list, Scope& scope, const std::vector<Target>& targets, std::vector<SortKey>& keys);
  Select ranked(Select select, std::vector<SortKey>& keys, size_t partitions, std::string_view function, std::string_view wanted);
  Select with_peers(const Node& node, Select select, std::vector<SortKey>& keys, Scope* outer);
  void limit(const Node& node, Select& select, Scope* outer);
  Value amount(const Node& node, Scope* outer, const char* clause);

  // grouping.cpp
  std::pair<const Node*, Value> group_key(const Node& key, const Node& select, Scope& scope);
  std::string group_by(const Node& select, Scope& scope);
  void begin_groups(const Node& select, Scope& scope);
  std::vector<std::vector<size_t>> grouping_sets(const Node& item, const Node& select, Groups& groups, Scope& scope);
  std::string groups_source(Scope& scope, const std::string& rows);
  std::optional<size_t> key_of(const Node& node, Scope& scope);
  bool is_same(const Node& a, const Node& b, Scope& scope);
  Value grouping(const Node& node, Scope& scope);

  // changes.cpp
  /// Its text is in `body`, and what it returns in `targets`.
  Select change(const Node& node, Scope* outer);
  const sql::Table& changed_table(const Node& change, Scope& scope, std::vector<Value>& conditions);
  std::string insert(const Node& node, const sql::Table& table, Scope& scope);
  std::string inserted_values(const Node& insert, const sql::Table& table, std::vector<const sql::Column*>& columns,
                              Scope* outer);
  std::string on_conflict(const Node& insert, const sql::Table& table, Scope& scope);
  Assignments assignments(const Node& list, const sql::Table& table, Scope& scope);
  Value with_element(const Node& subscripts, Value whole, Value element, Scope& scope);

  // returning.cpp
  std::string returning(const Node& node, const sql::Table& table, const Assignments& changes, Scope& scope, Select& out);
  bool reads_changed_rows(const sql::Table* table, const sql::View* view, size_t depth = 0) const;
  std::string as_before_change(const sql::Table* table, const sql::View* view, std::string stored, size_t offset);
  Value returned_subquery(const Node& node, Scope& scope);

  const Context& context_;
  Conversions conversions_;
  std::vector<Common> commons_;         // that are visible, inner ones last
  std::multiset<std::string> aliases_;  // in lower case
  std::set<std::string> common_names_;
  std::vector<const sql::Table*> tables_read_;  // nullptr: a view
  struct ReadBy {
    WithPart part;
    bool draws = false;
    std::set<std::string> names = {};
  };
  std::vector<ReadBy> with_parts_;    // of a WITH that changes rows
  std::set<std::string> names_read_;  // relations and parts of WITH in SQLite's words, since the last of those
  std::string changed_;               // the table of the last change, the same way
  std::list<sql::Table> changed_views_;
  Returning* returning_ = nullptr;
  Variables* variables_ = context_.variables;
  std::vector<std::string> inlining_;      // the functions whose bodies are being read
  std::vector<Callee> volatile_calls_;     // the users' functions that the statement may call, and that may write
  const Node* where_ = nullptr;            // of the statement itself
  std::set<const Node*> ahead_;            // what is computed before the statement
  std::map<const Node*, int64_t> marked_;  // the calls that it may stop for, with their numbers (RT5)
  bool records_reads_ = false;
  bool in_definition_ = false;
  const Node* tested_ = nullptr;  // the last one that was read as a condition, and not for its value
  bool calls_vary_ = false;       // a user's function in the statement may have effects, or another value each time
  env::LockMode lock_mode_ = env::LockMode::none;
  std::vector<const Node*> locked_sources_;  // names in FROM that a locking clause applies to
  std::vector<std::string> locked_;          // as Written::locked
  bool minds_locks_ = false;
  std::vector<LockingQuery> locking_;
  size_t lock_marks_ = 0;
  std::map<size_t, std::string> stars_;  // as Written has them
  size_t depth_ = 0;
  size_t steps_left_;  // some nodes are read twice, and nested ones would take for ever
  const size_t bytes_max_;
};

}  // namespace ddb::pg::queries
