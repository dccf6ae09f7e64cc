#include "pg/define/column_default.hpp"

#include <algorithm>

#include "pg/define/names.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/parse/folding.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/sqlite_forms.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/type/column_conversion.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/decimal.hpp"
#include "pg/type/defaults.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/expression_text.hpp"
#include "sql/schema_text/sqlite_features.hpp"

namespace ddb::pg::define {

namespace {

using queries::Stored;

// NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): nodes belong to their tree
const Node& without_cast(const Node& node) { return node.is("TypeCast") ? node["arg"] : node; }

/// A constant or an ARRAY of constants, with at most one cast each.
bool is_literal(const Node& node) {
  const Node& inner = without_cast(node);
  return inner.is("A_Const") || (inner.is("A_ArrayExpr") && std::ranges::all_of(inner["elements"], is_literal));
}

/// 'now' and its like mean the moment of the definition. nullopt: the word is none of them.
std::optional<std::string> fixed_moment(const std::string& word, uint32_t type, const Reading& reading) {
  static constexpr std::pair<std::string_view, int64_t> days[]{{"yesterday", -1}, {"today", 0}, {"tomorrow", 1}};
  if (!is_time(type) || reading.unix_microseconds == 0) return std::nullopt;
  const int64_t now = reading.unix_microseconds - unix_microseconds_at_2000, wall = reading.zone.to_wall(now);
  if (const auto later = look_up(days, word)) return date_text(day_of(wall) + *later);
  if (word != "now" && word != "now()") return std::nullopt;
  return is_moment(type) ? wall_text(wall, reading.zone.offset(now)) : reading.zone.time_with_offset(now);
}

class DefaultWriter {
 public:
  DefaultWriter(const Expression& value, const std::string& declared)
      : value_{value},
        column_{.name = "default", .type = declared, .default_sql = {}, .missing = {}},
        kind_{kind_of(declared, true)} {}

  std::string write() const {
    if (value_.node.is("ColumnRef")) return value_.text.words(value_.part);  // to SQLite such a name is a text
    if (const auto moment = fixed_moment(sql::to_lower(literal()["sval"].text()), kind_.type, value_.text.reading()))
      return default_value(sole_expression({"SELECT " + sql::quote_text(*moment), value_.text}), column_.type);
    if (auto relation = stored_relation()) return *std::move(relation);
    const auto exact = attempt(Stored::exactly, &column_);
    if (!exact) return after_refusal(exact.error());
    if (auto word = shared_form(exact->bound)) return *std::move(word);
    if (has_subquery(value_.node)) stop("0A000", "cannot use subquery in DEFAULT expression", value_.node.offset());
    if (exact->rewritten.has(queries::Trait::subquery))
      return with_default_source(print(with_session_calls(exact->rewritten)), source());
    const std::string sql = print(exact->rewritten);
    const bool is_leaf = exact->rewritten.op <= queries::Op::blob;
    const auto constant = is_leaf ? sql : is_immutable(exact->bound) ? constant_value(sql) : std::nullopt;
    if (auto form = is_literal(value_.node) ? literal_form(exact->bound, constant) : own_form(exact->bound, constant))
      return *std::move(form);
    return with_default_source(constant.value_or(sql), source());
  }

 private:
  const Node& literal() const { return without_cast(value_.node); }

  /// What a column of the type regclass stores for a literal, whatever the search path is later. nullopt: it names no relation.
  std::optional<std::string> stored_relation() const {
    if (!queries::holds_relations(column_) || !literal()["sval"]) return std::nullopt;
    const sql::Schema& schema = value_.text.schema();
    const sql::WrittenName written = sql::WrittenName::of(literal()["sval"].text());
    const std::string stored = value_.text.existing(written.schema, written.name);
    const Place place = place_of(schema, stored);
    const bool exists = has_relation(schema, stored) || schema.find_index(stored) != nullptr ||
                        sql::find_sequence(schema, sql::quote_name(stored));
    if (!exists || !written.rest.empty() || place.schema == temporary_schema) return std::nullopt;
    return sql::quote_text(shown_place(place, place.schema != "public"));
  }

  std::string source() const { return settled_words(value_, {}, &column_); }

  SqlResult<queries::Translation> attempt(Stored stored, const sql::Column* column = nullptr) const {
    return caught([&] { return value_.translated({}, stored, {.column = column}); });
  }

  bool is_immutable(const queries::Value& bound) const { return !bound.varies() && attempt(Stored::immutably, &column_); }

  static std::string_view function_of(const queries::Value& bound) {
    return bound.op == queries::Op::function ? bound.signature->name : "";
  }

  /// Every connection has words for these, and a gateway gives those of the clock the column's type (../type/defaults.hpp).
  std::optional<std::string> shared_form(const queries::Value& bound) const {
    const std::string_view function = function_of(bound), word = value_.node["op"].text();
    if (function == "gen_random_uuid") return "(" + std::string{uuid_default} + ")";
    if (function == "uuid_generate_v4" || function == "uuid_generate_v1")
      return with_default_source(uuid_default, std::string{function} + "()");
    if (!is_moment(kind_.type) && kind_.type != oid::unknown) return std::nullopt;
    if (function == "now" || function == "transaction_timestamp") return std::string{now_default};
    const bool rounds_alike = value_.node["typmod"].number() == (kind_.modifier < 0 ? 6 : kind_.modifier);
    if (word == "SVFOP_CURRENT_TIMESTAMP" || (word == "SVFOP_CURRENT_TIMESTAMP_N" && rounds_alike)) return "CURRENT_TIMESTAMP";
    if (word == "SVFOP_CURRENT_DATE" && (kind_.type == oid::date || kind_.type == oid::unknown)) return "CURRENT_DATE";
    return word == "SVFOP_CURRENT_TIME" && kind_.type == oid::unknown ? std::optional{"CURRENT_TIME"} : std::nullopt;
  }

  /// nullopt: the assignment changes the value, so the catalogs and a later type need its source.
  std::optional<std::string> literal_form(const queries::Value& bound, const std::optional<std::string>& constant) const {
    const std::string said{literal().at(0).text()};
    if (!constant) {  // it takes the schema to read it
      if (!literal()["sval"] || (bound.type() != oid::unknown && bound.type() != kind_.type && kind_.type != oid::unknown))
        return std::nullopt;
      const sql::Conversion convert = column_types.conversion_to(column_.type, &value_.text.schema());
      const codec::Value read = convert ? convert(std::string_view{said}).value_or(said) : said;
      return sql::quote_text(std::holds_alternative<std::string>(read) ? std::get<std::string>(read) : said);
    }
    if (kind_.type == oid::bpchar && said.ends_with(' ')) return std::nullopt;
    const bool takes_number = queries::is_number(kind_.type) || (kind_.type == oid::unknown && !literal()["sval"]);
    const auto number = takes_number ? Decimal::of(said) : std::nullopt;
    if (!number) return constant;
    if (number != Decimal::of(sql::unquote(*constant))) return std::nullopt;
    return kind_.exact ? *constant : said;
  }

  /// nullopt: SQLite would compute something else from the client's words.
  std::optional<std::string> own_form(const queries::Value& bound, const std::optional<std::string>& constant) const {
    const auto loose = attempt(Stored::loosely);
    if (!loose || !postgres_function_in(loose->rewritten).empty()) return std::nullopt;
    const std::string sql = "(" + print(loose->rewritten) + ")";
    if (constant && !is_same_sql(sql, source())) return std::nullopt;  // the catalogs would show SQLite's spelling
    if (constant) return constant == constant_value(sql) && !queries::is_json(bound.type()) ? std::optional{sql} : std::nullopt;
    // The column's affinity converts the numbers of a sequence, and what SQLite's own functions return.
    const bool by_affinity = function_of(bound) == "nextval" || (kind_.modifier < 0 && !is_time(bound.type()));
    const auto exact = attempt(Stored::exactly, by_affinity ? nullptr : &column_);
    return exact && computes_the_same(exact->rewritten, loose->rewritten) ? std::optional{sql} : std::nullopt;
  }

  std::string after_refusal(const SqlError& error) const {
    if (error.sqlstate == "22001" || error.sqlstate == "22003") {  // PostgreSQL refuses only the row that takes it
      const Parsed later{"SELECT coalesce(" + value_.stored_words() + ", NULL)", value_.text};
      return with_default_source(sole_expression(later).for_column({}, column_), value_.stored_words());
    }
    if (!may_be_dialect(error) && kind_.type != oid::unknown &&
        !value_.text.reading().strictness.allows(sql::Leniency::default_type))
      stop(error);
    if (literal().is("A_Const")) return print(Expression{value_.text, literal(), {}}.translated({}, Stored::loosely).rewritten);
    const queries::Value loose = value_.translated({}, Stored::loosely).rewritten;
    if (postgres_function_in(loose).empty()) return loose.op == queries::Op::keyword ? print(loose) : "(" + print(loose) + ")";
    if (!may_be_dialect(error)) stop(error);
    return with_default_source(print(loose), value_.stored_words());
  }

  const Expression& value_;
  const sql::Column column_;
  const Kind kind_;
};

/// Of a DEFAULT that is a text to SQLite.
std::string typed_literal(const sql::Column& column, const std::string& said) {
  const uint32_t type = declared_type(column.type).oid;
  if (type == oid::numeric && Decimal::of(said) && !said.starts_with('-')) return said;
  const std::string text = sql::quote_text(is_moment(type) ? without_rank(said) : said), made = made_name(column.type);
  return text + "::" + (made.empty() ? unlimited_type_words(type) : words_of_made(made));
}

}  // namespace

std::string default_value(const Expression& value, const std::string& declared) {
  std::string sql = DefaultWriter{value, declared}.write();
  if (is_literal(value.node) || value.node.is("ColumnRef")) value.node.skip();
  return sql;
}

std::optional<std::string> retyped_default(const Text& text, const sql::Column& column, const std::string& declared) {
  std::string words = default_words(column);
  if (words.empty() || sql::identity_of(column) != sql::Identity::none || !sql::drawn_by(column).empty()) return std::nullopt;
  const DeclaredType from = declared_type(column.type), to = declared_type(declared);
  if (keeps_values(from, to) && !sql::source_of_default(column.default_sql)) return std::nullopt;
  const bool is_text_literal = sql::DefaultLiteral::decode(column.default_sql).kind == sql::DefaultLiteral::Kind::text;
  if (is_text_literal && (!is_assignable(from.oid, to.oid) || is_enumeration(to.oid))) {
    if (from.oid != to.oid && !text.reading().strictness.allows(sql::Leniency::default_type))
      stop("42804", "default for column \"" + column.name + "\" cannot be cast automatically to type " + type_words(to.oid, -1));
    words = sql::quote_text(
        sql::DefaultLiteral::decode(column.default_sql).text);  // releases have read it as a value of the new type
  }
  const Parsed parsed{"SELECT " + words, text};
  if (!parsed) return std::nullopt;  // it is in SQLite's dialect
  auto made = caught([&] { return default_value(sole_expression(parsed), declared); });
  if (!made && text.reading().strictness.allows(
                   sql::Leniency::default_type)) {  // it converts by its text, so only a row that takes it may fail
    const Parsed by_text{"SELECT (" + words + ")::text", text};
    made = caught([&] { return default_value(sole_expression(by_text), declared); });
    if (!made) return std::nullopt;
  }
  const std::string sql = must(unplaced(std::move(made)));
  return sql == column.default_sql || sql::recorded_default(sql) == column.default_sql ? std::nullopt : std::optional{sql};
}

std::string default_words(const sql::Column& column) {
  using Literal = sql::DefaultLiteral::Kind;
  const std::string& sql = column.default_sql;
  if (const auto source = sql::source_of_default(sql)) return from_comment(*source);
  if (sql == uuid_default) return "gen_random_uuid()";
  if (sql == now_default) return "now()";
  const auto [kind, text] = sql::DefaultLiteral::decode(sql);
  if (kind == Literal::text) return typed_literal(column, text);
  if (kind == Literal::blob) return "'\\x" + text + "'::bytea";
  const uint32_t type = declared_type(column.type).oid;
  if (type == oid::boolean && (sql == "0" || sql == "1")) return sql == "1" ? "true" : "false";
  // Without its casts, which releases up to 0.5.0 did not keep, PostgreSQL would take a computed constant for a text.
  if (kind == Literal::other && !sql.empty() && type != oid::unknown && !queries::is_number(type) && !queries::is_string(type))
    if (const auto value = constant_value(sql); value && value->starts_with('\''))
      return typed_literal(column, sql::unquote(*value));
  if (kind != Literal::infinity) return kind == Literal::other ? in_postgres_words(sql::with_closed_comment(sql)) : text;
  return is_real(type) ? sql::quote_text(text) + "::" + type_words(type, -1) : sql;
}

std::optional<std::string> constant_value(const std::string& sql) {
  sql::PrivateDb db;
  if (!db.run(fmt::format("CREATE TABLE t (a, b AS ({}) STORED); INSERT INTO t DEFAULT VALUES",
                          sql::with_postgres_calls_qualified(sql::with_closed_comment(sql)))))
    return std::nullopt;
  const auto select = sql::Query::prepare(db.get(), "SELECT quote(b) FROM t");
  if (!select || !select->next().value_or(false)) return std::nullopt;
  const std::string literal = select->text(0);  // SQLite 3.40 quotes infinity as a word that it cannot read
  return literal == "Inf" ? "9e999" : literal == "-Inf" ? "-9e999" : literal;
}

}  // namespace ddb::pg::define
