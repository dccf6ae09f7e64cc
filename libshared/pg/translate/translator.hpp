// The inside of translation: what its files share.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "pg/translate/calling.hpp"
#include "pg/translate/scan.hpp"
#include "pg/query/type_rules.hpp"
#include "pg/type/error.hpp"
#include "sql/catalog/index_words.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg {

class Typing;

/// One statement's tokens, and what becomes of them. Every step looks at each token once.
class Translator {
 public:
  explicit Translator(std::string_view statement, const sql::Schema* schema = nullptr);
  SqlResult<sql::Edits> run();
  /// One step towards what run() knows, see translate_simple.cpp. nullopt: nothing needs it.
  SqlResult<std::optional<sql::Edits>> simplify(size_t& work);
  bool typed() const { return typed_; }
  /// See translate_names.cpp. nullopt: it stays as it is.
  std::optional<sql::Edits> qualify(const std::vector<std::string>& path);
  std::string name_public();
  const std::vector<std::string>& sequences() const { return sequences_; }
  const std::vector<std::string>& indexes() const { return indexes_; }
  bool locks() const { return lock_mode_ != env::LockMode::none; }
  env::LockMode lock_mode() const { return lock_mode_; }
  bool minds_locks() const { return minds_locks_; }
  const std::string& at_commit() const { return at_commit_; }
  const std::map<size_t, uint32_t>& parameter_types() const { return parameter_types_; }
  const std::set<size_t>& exact_parameters() const { return exact_parameters_; }
  const std::vector<NamedKind>& columns() const { return columns_; }

 private:
  friend class Typing;

  /// A type's name from token i on.
  struct TypeName {
    std::string name;     // "character varying", in lower case
    std::string numbers;  // "20"; "10,2"
    bool array = false;
    size_t end = 0;       // behind its last token
  };

  // Reading. Positions behind the last token are allowed: there is the `end`.
  std::string_view at(size_t i) const { return text_.substr(tokens_[i].offset, tokens_[i].size); }
  size_t last() const { return tokens_.size() - 1; }
  const Token& token(size_t i) const { return tokens_[i < last() ? i : last()]; }
  // Asked a hundred times of each token, so most are told by their size, and here.
  bool is(size_t i, std::string_view word) const {
    if (i >= last() || tokens_[i].size != word.size() || tokens_[i].kind != sql::TokenKind::word) return false;
    constexpr int no_case = ~0x20;
    return ((text_[tokens_[i].offset] ^ word.front()) & no_case) == 0 && sql::equal_nocase(at(i), word);
  }
  bool symbol(size_t i, std::string_view text) const {
    return i < last() && tokens_[i].size == text.size() && tokens_[i].kind == sql::TokenKind::symbol && at(i) == text;
  }
  bool is_name(size_t i) const;
  bool named(size_t i, std::string_view name) const;  // quoted or not
  bool ends_operand(size_t i) const;
  /// The parenthesis or bracket that belongs to this one; last(): none.
  size_t match(size_t i) const { return matches_[i]; }
  size_t operand_start(size_t i) const;
  size_t operand_end(size_t i, size_t* cast = nullptr) const;
  size_t left_side(size_t i) const;
  bool begins_literal(size_t i) const;
  bool is_moment(size_t i) const;
  bool is_interval(size_t i) const;
  std::string operand_type(size_t i) const;
  std::string column_type(size_t i) const;
  bool is_difference(size_t first, size_t end) const;
  const std::vector<const sql::Table*>& tables() const;
  void expect_moments(size_t first, size_t end);
  /// The word at parenthesis `open`'s own level, else what closes it.
  size_t find_inside(size_t open, std::string_view word) const;
  /// The first one from token i on, outside parentheses; last(): none.
  size_t find_word(size_t i, std::string_view word) const;

  // Editing, by tokens.
  void replace(size_t first, size_t end, std::string text);  // tokens [first, end), and the space between them
  void remove(size_t first, size_t end);                     // the space before token `end`, too
  void insert_before(size_t i, std::string text);
  void insert_behind(size_t i, std::string text);
  /// Texts before and behind tokens [first, last), whatever else is written there.
  void surround(size_t first, size_t last, std::string open, std::string close) { around_.push_back({first, last, std::move(open), std::move(close)}); }
  void write_around();
  SqlResult<void> type();
  /// Tokens give way once. What two steps want is no statement: tangled_.
  bool claim(size_t first, size_t end);

  bool is_object(size_t i) const;
  bool is_cast_type(size_t i) const;
  std::string schema_of(size_t i, const std::vector<std::string>& path) const;
  std::optional<sql::Edits> qualify_column(size_t i, const std::vector<std::string>& path);
  void qualify_text(size_t i, const std::vector<std::string>& path);

  // One construct of PostgreSQL's in simpler words; false: there is none at token i.
  bool is_source(size_t i) const;
  std::string words(size_t first, size_t end) const;  // the text of tokens [first, end)
  bool is_plain_name(size_t i) const;
  bool is_label(size_t i) const;
  bool depends(size_t first, size_t end) const;
  bool simplify_names();
  bool simplify_query(size_t i);
  bool simplify_common(size_t i);
  bool simplify_intersection(size_t i);
  bool simplify_delete(size_t i);
  bool simplify_returning(size_t i);
  bool simplify_series(size_t i);
  bool simplify_moments(size_t i);
  bool simplify_source(size_t i);
  bool simplify_rows(size_t i);
  bool simplify_call(size_t i);
  bool simplify_any(size_t i);
  bool simplify_between(size_t i);
  bool simplify_insert(size_t i);
  SqlResult<bool> simplify_star(size_t i, size_t& work);
  bool simplify_defaults(size_t names);
  SqlResult<bool> simplify_distinct(size_t i, size_t& work);
  SqlResult<bool> simplify_groupings(size_t i);
  bool simplify_ordered(size_t i);
  bool simplify_record(size_t i);
  bool simplify_composite(size_t i);
  size_t next_outside(size_t i) const;
  std::vector<std::pair<size_t, size_t>> comma_parts(size_t first, size_t end) const;
  std::vector<std::vector<std::string>> groupings(size_t first, size_t end) const;
  std::string within_grouping(size_t first, size_t end, const std::vector<std::string>& absent, bool named) const;

  // Steps; each says how many tokens it has taken at i, zero: it is not for this one.
  void lexeme(size_t i);
  size_t qualifier(size_t i);
  size_t operator_call(size_t i);
  size_t pattern_operator(size_t i);
  size_t like_operator(size_t i, size_t end, bool nocase);
  size_t array(size_t i);
  size_t source(size_t i);
  bool begins_source(size_t i) const;
  size_t named_columns(size_t i);
  size_t no_rows(size_t i);
  size_t one_row(size_t i);
  size_t table_function(size_t i);
  void unqualify_returning(size_t alias);
  size_t statement(size_t i);
  size_t delete_using(size_t i);
  size_t clause(size_t i);
  size_t explain(size_t i);
  std::optional<std::string> stored_constant(size_t i, const TypeName& type) const;
  SqlResult<size_t> cast(size_t i);
  SqlResult<size_t> cast_call(size_t i);
  SqlResult<size_t> typed_literal(size_t i);
  SqlResult<size_t> time_zone(size_t i);
  SqlResult<size_t> refusals(size_t i);
  SqlResult<size_t> set_default(size_t i);
  SqlResult<size_t> row_functions(size_t i);
  size_t value_around(size_t i) const;
  SqlResult<std::string> translated(size_t first, size_t end);
  bool counts_moments(size_t i) const;
  size_t label(size_t i);
  size_t sorted_aggregate(size_t i);
  size_t unnested(size_t i);
  size_t alias_of(size_t i) const;
  bool is_json(size_t first, size_t end) const;
  size_t sort_key_end(size_t i) const;
  size_t json_order(size_t i);
  size_t json_operator(size_t i);
  size_t container_operator(size_t i);
  uint32_t search_type(size_t i) const;
  size_t search_operator(size_t i);
  SqlResult<size_t> search_call(size_t i);
  bool begins_query(size_t i) const;
  size_t set_operand(size_t i);
  SqlResult<size_t> call(size_t i);
  size_t amount_end(size_t i) const;
  size_t fetch_first(size_t i);
  size_t moment_operator(size_t i);
  SqlResult<void> expressions(size_t first, size_t end);

  TypeName type_name(size_t i) const;

  /// How a cast to a type is written: `open` operand `close`.
  struct CastForm {
    std::string open;
    std::string close;
  };
  /// `typed`: what stands around it is typed, too (typing.hpp).
  SqlResult<CastForm> cast_form(const TypeName& type, size_t at, bool typed) const;
  /// The operand at token i is cast to it.
  void note_parameter(size_t i, const TypeName& type);

  SqlResult<void> create();
  SqlResult<void> create_table(size_t name);
  SqlResult<void> column(size_t first, size_t end, std::string_view sole_key);
  std::string number_itself(size_t name, size_t options);
  size_t uncast(size_t i);
  void default_value(size_t i);
  void array_default(size_t i);
  size_t session_default(size_t i, size_t end, std::string_view type);
  /// DEFAULT 'f' at token i, of a column that is declared so.
  void default_text(size_t i, std::string_view declared);
  void table_options(size_t i);
  static std::string declaration(const TypeName& type, const sql::Schema* schema);
  void declared(size_t at, const TypeName& type);
  /// COLLATE "sv-x-icu" at token i, and where it ends; i: it is none of a language.
  size_t language(size_t i, std::string& collation) const;
  std::string collated_type(const TypeName& type, size_t at, const std::string& collation) const;
  void starts_at(size_t name, size_t options);
  size_t deferrable(size_t i) const;
  bool unique_of_table(size_t first, size_t end);
  void unique_of_column(size_t first, size_t end);
  void unique_index(std::string name, const std::vector<std::string>& columns, const std::string& mark, const std::vector<std::string>& included = {});
  size_t behind_included(size_t i, std::vector<std::string>& names) const;
  void key_with_included(size_t first, size_t end);
  SqlResult<void> create_index();
  std::string table_of_index(size_t open) const;
  void index_columns(size_t open, sql::IndexWords& words);
  std::string index_name(size_t on) const;
  SqlResult<void> alter();
  SqlResult<void> alter_by(const sql::Table* table, size_t first, size_t end);
  SqlResult<void> retype(const sql::Table& table, const sql::Column& column, size_t at, const TypeName& type, size_t end);
  SqlResult<void> insert();

  std::string_view text_;
  const sql::Schema* schema_;
  mutable std::optional<std::vector<const sql::Table*>> tables_;  // that the statement names, once asked
  Tokens tokens_;   // the last is `end`
  struct {
    size_t at = SIZE_MAX;
    size_t start = 0;
  } joined_;  // the last || that was translated, and the start of its left operand
  struct {
    size_t start = 0;
    size_t end = 0;
  } searched_;  // the last operator of text search that was translated, with its operands
  std::set<std::string> search_columns_;  // that the statement declares as tsvector
  size_t first_from_ = SIZE_MAX;  // the first FROM there is
  std::vector<size_t> matches_;
  std::map<size_t, size_t> casts_;  // a cast's last token: its operand's first
  struct Around {
    size_t first;
    size_t last;
    std::string open;
    std::string close;
  };
  std::vector<Around> around_;  // of two with the same tokens the later one is outside
  std::vector<Around> typed_around_;  // outside of those
  std::vector<size_t> left_sides_;                        // by token: of an operator
  std::vector<bool> of_moments_;                          // by token: a + or - of dates and times
  static constexpr size_t free = SIZE_MAX;
  std::vector<size_t> owners_;  // by token: the first of those that give way together; free: it stays
  std::vector<bool> opened_;    // by token: something stands before it
  bool tangled_ = false;
  size_t nested_ = 0;  // in others: see translated()
  std::set<size_t> limited_;  // each OFFSET that belongs to a LIMIT before it
  size_t query_ = 0;  // where the statement's query begins: behind EXPLAIN
  bool typed_ = false;  // Typing has read it, and casts are PostgreSQL's
  std::map<size_t, uint64_t> texts_;  // that it has found
  std::vector<NamedKind> columns_;
  std::string table_;                   // of CREATE TABLE
  std::string altered_;                 // of ALTER TABLE
  std::vector<std::string> keys_;       // columns of its PRIMARY KEY (...)
  std::vector<std::string> sequences_;  // that it implies
  std::vector<std::string> indexes_;    // the same
  env::LockMode lock_mode_ = env::LockMode::none;  // the strongest of FOR UPDATE and its weaker forms that it says
  bool minds_locks_ = false;            // and SKIP LOCKED, or NOWAIT
  std::string at_commit_;
  std::map<size_t, uint32_t> parameter_types_;
  std::set<size_t> exact_parameters_;
  sql::Edits edits_;
};

}  // namespace ddb::pg
