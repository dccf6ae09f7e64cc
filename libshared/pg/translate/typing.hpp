// What a statement's expressions are, by PostgreSQL's grammar and the schema, and what has to be written otherwise for SQLite to give
// PostgreSQL's answer: 1.5 * price is no double, 7 / 0 an error, a LIKE 'x%' minds case, NULL comes last.
//
// TY3. A numeric that is computed is text while it is computed with (`exact`), and stays so in what a query returns, with COLLATE decimal
//      behind it. Wherever else it meets SQLite's own operators, pg_number() makes a number of it.
// TY4. A statement that is not understood as a whole stays as it is; SQLite and the bridges of Translator are left with it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/type_rules.hpp"
#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

class Translator;

class Typing {
 public:
  Typing(const Translator& text, const sql::Schema& schema) : t_{text}, schema_{schema} {}
  /// False: TY4. An error: a value that its column cannot take.
  SqlResult<bool> read();

  /// `open` and `close` stand around tokens [first, last); of two that begin or end alike, the later one is outside.
  struct Wrap {
    size_t first;
    size_t last;
    std::string open;
    std::string close;
  };
  /// Tokens [first, last) give way.
  struct Change {
    size_t first;
    size_t last;
    std::string text;
  };
  const std::vector<Wrap>& wraps() const { return wraps_; }
  const std::vector<Change>& changes() const { return changes_; }
  const std::map<size_t, uint32_t>& parameters() const { return parameters_; }  // by number from 1
  /// Those of them whose digits all count, with the zeros at their end.
  const std::set<size_t>& exact_parameters() const { return exact_parameters_; }
  const std::vector<NamedKind>& columns() const { return columns_; }  // of the result; empty: none, or not known
  /// By the token of unnest and of ANY's operator: which of its arrays, one bit each, have elements that stay text, 7 too.
  const std::map<size_t, uint64_t>& texts() const { return texts_; }

 private:
  enum class Form : uint8_t { other, column, text, number, parameter, null, row };  // row: of a table, as a whole
  /// Strength of an expression's last operator, as PostgreSQL has them (15, table 4.2).
  enum Level : int {
    lowest,
    ors,
    ands,
    nots,
    tests,
    comparing,
    matching,
    others,
    sums,
    products,
    powers,
    zones,
    collations,
    signs,
    atom
  };
  struct Source {
    std::string name;
    std::vector<NamedKind> columns;
    bool known = true;                  // it has no others
    bool merged = false;                // by USING: its columns are those of another, too
    std::vector<std::string> shared{};  // which
    bool lacking = false;               // an outer join may find no row of it
    bool scalar = false;                // a function that returns one value a row
    uint32_t type = oid::record;        // of its rows
  };
  struct Part {
    size_t first = 0;
    size_t last = 0;
    Kind kind = {};
    Form form = Form::other;
    int level = atom;
    std::string name = "?column?";   // that a result column would have
    bool by_type = false;            // and has from a cast, for want of a better one
    const Source* source = nullptr;  // of Form::row
    bool renamed = false;            // SQLite would call its column otherwise
    const char* shown = nullptr;     // the function that makes a name of it: it is a regclass, or a regtype
    std::vector<Part> row{};         // of (a, b)
    struct Padded {
      size_t first;
      size_t last;
      int32_t length;
    };
    std::vector<Padded> padded{};  // values of char(n) that it may be, of several n: each has its own spaces
  };
  struct Scope {
    std::vector<Source> sources;
    const Scope* outer = nullptr;
    const std::vector<NamedKind>* results = nullptr;  // which ORDER BY may name
    bool sure = false;                                // that these are all
  };
  /// What becomes of a query's columns.
  enum class Use : uint8_t { shown, inner, plain, stored };
  /// What the branches of a UNION make of a column: numeric as text, char(n) with its spaces, of several n, or moments of one type.
  enum class Merged : uint8_t { plain, exact, padded, timestamp, timestamptz };
  struct Query {
    std::vector<NamedKind> columns;
    bool known = true;
  };
  using Target = std::vector<const sql::Column*>;

  // Reading.
  bool word(std::string_view keyword) const;
  bool word(size_t i, std::string_view keyword) const;
  bool symbol(std::string_view text) const;
  bool accept(std::string_view keyword);
  bool accept_symbol(std::string_view text);
  void expect(bool found) { ok_ = ok_ && found; }
  bool more() const;
  std::string name();
  /// The operator at token i, which may be several of SQLite's, and how many; empty: none.
  std::string_view operator_at(size_t i, size_t* tokens) const;

  // Writing.
  void wrap(const Part& part, std::string open, std::string close);
  void change(size_t first, size_t last, std::string text);
  void call(Part& part, const std::string& function);  // function(part)

  // Statements that change rows (typing_change.cpp).
  void insert();
  void stored_query(const Target& target);
  std::string columns_of_constraint(const sql::Table* table, const std::string& said) const;
  void update();
  void erase();
  void returning(Scope& scope);
  void assignments(Scope& scope, const sql::Table* table);
  const sql::Table* target_table(std::string* alias);

  // Queries (typing_query.cpp).
  void statement();
  void with(const Scope* outer);
  Query query(Use use, const Scope* outer, const Target& target = {});
  /// `later`: it stands behind UNION or its like, and an ORDER BY behind it is not its own.
  Query select(Use use, const Scope* outer, const Target& target, bool later = false);
  Query values(Use use, const Scope* outer, const Target& target);
  void from(Scope& scope);
  void joined(Scope& scope);
  void source(Scope& scope);
  void make_lateral(const Source& query, size_t word, size_t close);
  void order_by(const Scope& scope);
  void window(const Scope& scope);
  size_t find_from() const;
  Source source_of(const std::string& name);
  static Source derived(Source source);
  void types_as_written(const sql::View& view, Source& stored) const;
  static Source source_of(const sql::Table& table, std::string name);
  Query branches(Use use, const Scope* outer, const Target& target);
  void nulls_last(const Query& found);
  void one_row_alone(const Scope& scope, size_t first, size_t from);
  static std::string shared_first(const Scope& scope);
  void items(Query& out, Use use, const Scope& scope, const Target& target);
  void finish(Part& part, Use use);
  void sort(Part& part);

  // Operands (typing_operand.cpp).
  Part expression(const Scope& scope, int level = lowest);
  Part prefix(const Scope& scope);
  Part function_sign(const Scope& scope);
  Part primary(const Scope& scope);
  Part elements(size_t first, const Scope& scope);
  Part postfix(Part part, const Scope& scope);
  Part parenthesis(const Scope& scope, bool record = false);
  bool makes_record(size_t open) const;
  void attribute(Part& part);
  void compose(Part& part, uint32_t type);
  void no_order(const Part& part);
  void no_bits(uint32_t type, size_t at);
  bool is_item(size_t first, size_t end) const;
  Part cases(const Scope& scope);
  Part name_or_call(const Scope& scope);
  Part literal();
  size_t marked_literal();
  Kind column(const Scope& scope, const std::string& table, const std::string& name) const;
  // Operators (typing.cpp).
  bool continues(const Scope& scope, Part& left, int level);
  void arithmetic(Part& left, size_t at, size_t tokens, std::string_view op, Part right);
  bool moments(Part& left, size_t at, std::string_view op, const Part& right);
  void compare(Part& left, Part& right, bool equal = false);
  void adopt(Part& part, const Part& other);
  void compare_rows(Part& left, Part& right);
  void likes(const Scope& scope, Part& left, size_t negation);
  void list(const Scope& scope, Part& left);
  void json(Part& left, size_t at, size_t tokens, std::string_view op, Part& right);
  void join_texts(Part& left, Part& right);
  bool ranges(Part& left, size_t at, size_t tokens, std::string_view op, Part& right);  // typing_range.cpp
  bool range_call(Part& out, const std::string& function, std::vector<Part>& given, size_t name);
  void as_range(Part& part, uint32_t type);
  // Text search (typing_search.cpp).
  bool searches(Part& left, size_t at, size_t tokens, std::string_view op, Part& right);
  std::string_view search_match(Part& left, Part& right);
  Part negated_query(const Scope& scope);
  bool search_call(Part& out, const std::string& function, std::vector<Part>& given, size_t name);
  void search_operand(Part& part, uint32_t type);
  void refuse_at(size_t token, const SqlError& error);  // unless there is an error already

  // What a part has to be for its surroundings.
  void settle(Part& part);   // a value of SQLite's, within its type
  void operand(Part& part);  // of a numeric function
  void exactly(Part& part);  // numeric as text
  void decides(Part& part);
  void note_digits(const Part& part);
  size_t number_of(const Part& part) const;
  void as_text(Part& part, bool word_of_truth = true);
  void as_json(Part& part, bool in_lines = false);  // as a text that JSON is made of
  void as_record(Part& part);                       // of Form::row: (1,a)
  void store(Part& part, const sql::Column& column);
  void store_time(Part& part, const Kind& wanted);
  void convert(Part& part, const Kind& wanted);
  void refuse_type(const Part& part, const sql::Column& column, uint32_t wanted);
  void label(Part& part, uint32_t type);
  void alike(std::vector<Part>& parts);
  static void take_length(Part& out, const std::vector<Part>& parts);
  static int32_t common_length(const std::vector<Part>& parts);
  void with_spaces(Part& part);
  void as_moment(Part& part, uint32_t type);               // a date or a timestamp among those of a wider type
  void as_moments(Part& part, uint32_t type);              // an array of them, or one that is written
  void formed(Part& part, const Part& other, bool equal);  // a column whose values may stand there in several forms
  const sql::Column* column_of(const Kind& kind) const;    // nullptr: it is none of a table's
  bool is_indexed(const Kind& column) const;
  void note(const Part& part, uint32_t type);
  void as_stored(const Part& part, uint32_t type);

  // Casts and calls (typing_call.cpp).
  void cast(Part& part, size_t type);
  void check_time(const Part& part, uint32_t type);
  void check_literal(const Part& part, uint32_t type);
  void check_field(const std::string& field, uint32_t type, size_t at);
  void in_places(const Part& whole);
  Part call_of(const std::string& function, size_t first, const Scope& scope);
  std::vector<Part> arguments(const Scope& scope);
  bool at_similar_part(size_t close) const;
  Part substring_from(Part out, size_t name, const Scope& scope);
  void note_arguments(const std::string& function, const std::vector<Part>& given);
  void aggregate(Part& out, const std::string& function, Part& argument, size_t first);
  bool bytes_call(Part& out, const std::string& function, std::vector<Part>& given, size_t name);
  bool makes_json(Part& out, const std::string& function, std::vector<Part>& given, size_t name);
  const Source* row_source(const Scope& scope, const std::string& name) const;
  void numbers(Part& out, const std::string& function, std::vector<Part>& arguments, size_t first);

  const Translator& t_;
  const sql::Schema& schema_;
  size_t at_ = 0;
  bool ok_ = true;
  int silent_ = 0;              // what is read is written by others
  bool in_aggregate_ = false;   // ORDER BY is of one
  std::vector<Kind> unnested_;  // what the arrays of the last unnest() hold
  std::set<size_t> records_;    // the parentheses that make one, and those of rows in VALUES, whose parts may
  int depth_ = 0;
  size_t item_ = SIZE_MAX;     // where the result column that is read begins
  bool reads_stored_ = false;  // a view as SQLite has it, for another's sake
  bool for_value_ = false;     // the next query stands for one value
  bool in_from_ = false;       // the next call is unnest() there, whose arrays stay where they are
  std::vector<Wrap> wraps_;
  std::vector<Change> changes_;
  std::map<size_t, uint32_t> parameters_;
  std::set<size_t> exact_parameters_;
  std::vector<NamedKind> columns_;
  std::map<size_t, uint64_t> texts_;
  std::optional<Query> returned_;      // by a statement within WITH
  std::vector<Source> common_;         // WITH
  std::vector<Merged> merged_;         // columns, for other branches of a UNION are so
  const sql::Table* table_ = nullptr;  // that is changed
  std::optional<SqlError> error_;
};

}  // namespace ddb::pg
