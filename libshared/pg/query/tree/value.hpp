// An expression, as a node of the typed tree. build.hpp makes nodes, and walk.hpp searches, compares and copies them.
//
// The binder makes nodes with PostgreSQL's meaning. Rewrites replace them by nodes with SQLite's meaning, and only those can be printed.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/tree/type_rules.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg::queries {

struct Callee;
struct Clauses;
struct Select;
struct Signature;
struct Value;

using sql::Volatility;

/// Identifies a source of rows. It is also its alias, unquoted: see Aliases. Empty: the row of a stored expression.
using SourceId = std::string;

enum class Op : uint8_t {
  // Leaves, in both stages.
  null,
  number,     // `literal`: its digits, TRUE or FALSE
  text,       // `literal`
  blob,       // `literal`: in hexadecimal
  parameter,  // `number`, from 1
  column,     // `source`, `name`; `number`: its place there from 0, or hidden_place
  star,       // all columns of `source`, which only SQLite knows

  // With SQLite's meaning.
  keyword,      // `name`, such as CURRENT_DATE
  call,         // `name`(operands), with `clauses` if it is an aggregate or has a window
  prefix,       // `symbol` operand
  infix,        // operands with `symbol` between them; a third one of LIKE is its ESCAPE
  between,      // operands: value, low, high
  in,           // the first operand is among the others, or in `query`; `symbol`: in or not_in
  tuple,        // (a, b)
  cases,        // operands: the subject if `number` is 1, pairs of WHEN and THEN, and perhaps ELSE
  affinity,     // CAST(operand AS `name`)
  collate,      // operand COLLATE `name`
  scalar,       // (`query`)
  exists,       // EXISTS (`query`)
  parentheses,  // that a stored format has; `number` 1: only around an operator
  stored,       // `literal`: a DEFAULT or a part of an index as the schema holds it, which nothing looks into.
                // With operands, it is such pieces and the columns between them
  items,        // `literal`: a part of a long list, printed; `number`: the highest parameter in it
  slot,         // condition `number`, which is given when the statement runs; until then its operand, or true

  // With PostgreSQL's meaning.
  comparison,   // two operands with `symbol` between them; is and is_not for IS [NOT] DISTINCT FROM
  within,       // BETWEEN: value, low, high; `symbol` may be logical_not
  among,        // the first operand is among the others; `symbol`: in or not_in; `number` 1: they were an ARRAY
  is_null,      // `symbol`: is or is_not
  choice,       // CASE, with the operands and `number` of `cases`
  pick,         // one of its operands, by `name`: coalesce, greatest, least, or SQLite's ifnull, iif, min and max
  null_if,      // operands: its value, and both sides of the comparison; without the first if that is the left side
  array,        // operands: its elements, or arrays
  field,        // `number` of the record that is its operand
  collation,    // COLLATE: the operand, with the collation of `kind`
  let,          // the second operand, within which `held` of the same `number` is the first
  held,         // see `let`
  row,          // operands: its fields. If `number` is 1, a last one follows, which is NULL where an outer join has found no row
  function,     // `signature`: a built-in function or operator; `symbol` is logical_not for !~ and NOT LIKE
  user_call,    // `callee`; `number`: its mark for RT5, or zero; `literal`: its `kinds` (callee.hpp)
  conversion,   // of the operand to `kind`; `number`: a Coercion; `name`: the declared type of the column that is assigned
  subquery,     // the only value of `query`, within which `each` stands for the operands
  array_query,  // ARRAY(`query`)
  quantified,   // tests each row of `query`, or else each element of the last operand; `number`: a Quantifier. The test is the
                // first operand, or if there is a `symbol`, the comparison of the first two
  each,         // column `number` of the row that `quantified` tests
  grouping,     // GROUPING(operands)
  row_call,     // a row of the functions that are its operands
  ahead,        // the operand, computed before the statement
  was_updated,  // xmax in RETURNING of an INSERT
  column_default,  // DEFAULT as the value of a column
};

/// Why a value is converted.
enum class Coercion : uint8_t {
  implicit,
  cast,        // it is cut to the modifier
  assignment,  // it has to fit the modifier
  argument,    // of an inlined function, which sees it without a modifier
  relabel,     // only its type changes; a row becomes one value
};

/// SQLite's operators.
enum class Operator : uint8_t {
  none,
  logical_or,
  logical_and,
  logical_not,
  equal,
  not_equal,
  is,
  is_not,
  is_distinct,
  is_not_distinct,
  in,
  not_in,
  like,
  not_like,
  glob,
  not_glob,
  regexp,
  not_regexp,
  match,
  not_match,
  less,
  less_equal,
  greater,
  greater_equal,
  bit_and,
  bit_or,
  shift_left,
  shift_right,
  plus,
  minus,
  times,
  divide,
  modulo,
  concatenate,
  json_get,
  json_text,
  bit_not,
};

/// What a value is below collations and conversions that compute nothing.
enum class Form : uint8_t {
  computed,
  column,
  untyped,   // a literal in quotes, which takes the type that its surroundings want
  constant,  // a literal that has a type
  null,
  parameter,
  row,    // (a, b)
  whole,  // all columns of a source
};

/// What a tree contains.
enum class Trait : uint16_t {
  column = 1 << 0,
  subquery = 1 << 1,
  collate = 1 << 2,
  aggregate = 1 << 3,  // this and the next two do not pass out of a subquery
  window = 1 << 4,
  row_call = 1 << 5,         // of a function that returns rows, in a select list
  volatile_call = 1 << 6,    // of a user's VOLATILE function
  write = 1 << 7,            // to a table or a sequence
  clock = 1 << 8,            // it reads the time
  session = 1 << 9,          // it depends on the session, such as on its time zone
  table_function = 1 << 10,  // one of table_functions.hpp
  view_lock = 1 << 11,       // a view that says FOR UPDATE or a weaker form
};

struct Effects {
  Volatility volatility = Volatility::stable;
  uint16_t traits = 0;
  uint32_t size = 0;  // about the bytes of its SQL. A shared subtree counts each time, so this bounds every walk

  bool has(Trait trait) const { return (traits & static_cast<uint16_t>(trait)) != 0; }
  bool varies() const { return volatility != Volatility::stable; }
  Effects& operator|=(Trait trait) { return traits |= static_cast<uint16_t>(trait), *this; }
  Effects& operator|=(const Effects& other);
};

/// An immutable list of values, which copies share. In braces, integers and strings stand for constants: {value, 2, "epoch"}.
class Operands {
 public:
  class Item {
   public:
    Item(const Value& value) : value_{&value} {}
    Item(std::integral auto number) : number_{static_cast<int64_t>(number)} {}
    Item(std::string_view text) : text_{text}, is_text_{true} {}
    Item(const std::string& text) : Item{std::string_view{text}} {}
    Item(const char* text) : Item{std::string_view{text}} {}
    Value value() const;

   private:
    const Value* value_ = nullptr;
    int64_t number_ = 0;
    std::string_view text_;
    bool is_text_ = false;
  };

  Operands() = default;
  Operands(std::initializer_list<Item> items);
  Operands(std::vector<Value> values);

  const Value* begin() const;
  const Value* end() const;
  size_t size() const;
  bool empty() const { return values_ == nullptr; }
  const Value& operator[](size_t place) const;
  std::vector<Value> copy() const;

 private:
  std::shared_ptr<const std::vector<Value>> values_;
};

/// As the place of a column that * does not show, such as rowid.
constexpr int32_t hidden_place = -1;

/// A copy takes constant time. After a change of `own` or of a child, pass it through completed() of walk.hpp.
struct Value {
  Op op = Op::null;
  Form form = Form::computed;
  Operator symbol = Operator::none;
  bool unchecked = false;  // a sum or product of integers, which may have left its type
  int32_t number = 0;
  Kind kind = {};
  std::string name = {};     // unquoted
  std::string literal = {};  // the text of a literal
  SourceId source = {};
  Operands operands = {};
  std::shared_ptr<const Clauses> clauses = {};
  std::shared_ptr<const Select> query = {};
  const Signature* signature = nullptr;
  std::shared_ptr<const Callee> callee = {};
  std::shared_ptr<const sql::ParsedStatement> parsed = {};  // of Op::stored: its text with a tree; may be nullptr
  Effects own = {};                                         // of this node alone
  Effects effects = {};                                     // with those of all below it
  size_t offset = std::string_view::npos;                   // in the statement

  uint32_t type() const { return kind.type; }
  bool is_row() const { return form == Form::row || form == Form::whole; }
  /// The fields of a row.
  std::span<const Value> parts() const { return {operands.begin(), operands.size() - static_cast<size_t>(number)}; }
  /// Of a column in its source, or of a field in its record.
  size_t place() const { return static_cast<size_t>(number); }
  /// True for a column that * does not show.
  bool is_hidden() const { return number == hidden_place; }
  /// True for CASE x WHEN ...
  bool has_subject() const { return number == 1; }
  /// True for parentheses that only an operator gets.
  bool is_optional() const { return number == 1; }
  /// True for the DEFAULT of a key that takes the next number of its sequence.
  bool draws_key() const { return number == 1; }
  /// True for = ANY (ARRAY[...]).
  bool lists_array() const { return op == Op::among && number == 1; }
  /// Of `let`, `held` and `slot`.
  int32_t slot() const { return number; }
  /// Of a user's call, for RT5; zero: it has none.
  int32_t mark() const { return number; }
  Coercion coercion() const { return static_cast<Coercion>(number); }
  bool has(Trait trait) const { return effects.has(trait); }
  bool varies() const { return effects.varies(); }
};

Value null_value(Kind kind = {});
Value text_constant(std::string text, uint32_t type = oid::text);
/// Of an integer, a numeric or a real.
Value number_constant(std::string digits, uint32_t type);
Value integer_constant(int64_t number, uint32_t type = oid::int4);
Value truth_constant(bool truth);
Value blob_constant(std::string hexadecimal, uint32_t type = oid::bytea);
Value parameter_value(size_t number, Kind kind = {});
Value column_value(SourceId source, std::string name, Kind kind = {}, int32_t place = hidden_place);
Value star_value(SourceId source = {});

}  // namespace ddb::pg::queries
