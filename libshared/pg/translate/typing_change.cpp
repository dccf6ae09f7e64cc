// INSERT, UPDATE and DELETE: what columns make of the values that are stored, and what is returned.
#include <algorithm>

#include "pg/query/type_rules.hpp"
#include "pg/translate/translator.hpp"
#include "pg/translate/typing.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

/// [schema.]name [[AS] alias]
const sql::Table* Typing::target_table(std::string* alias) {
  std::string table = name();
  if (accept_symbol(".")) table = name();
  *alias = table;
  if (accept("AS") ||
      (t_.is_name(at_) && !word("SET") && !word("WHERE") && !word("USING") && !word("RETURNING") && !word("VALUES") &&
       !word("SELECT") && !word("DEFAULT") && !word("WITH") && !word("OVERRIDING") && !word("NOT") && !word("INDEXED"))) {
    *alias = name();
  }
  return schema_.find_table(table);
}

/// What SQLite wants in its place; empty: there is none.
std::string Typing::columns_of_constraint(const sql::Table* table, const std::string& said) const {
  if (table == nullptr) return {};
  const std::string name = stored_name(place_of(schema_, table->name).schema, said);
  const auto index = std::ranges::find_if(table->indexes, [&](const sql::Index& one) { return sql::same_name(one.name, name); });
  const bool key = index == table->indexes.end();
  if (key && !sql::same_name(table->name + "_pkey", name) && !sql::same_name(table->primary_key_index_name, name)) return {};
  std::string out;
  for (const sql::KeyColumn& part : key ? table->key_columns() : index->columns) {
    const sql::Column* column = table->column(part.column);
    if (column == nullptr) return {};
    out += (out.empty() ? "(" : ", ") + sql::quote_name(column->name);
  }
  return out + ")";
}

void Typing::stored_query(const Target& target) {
  const size_t before = at_ - 1;
  const Query found = query(Use::stored, nullptr, target);
  const size_t count = found.columns.size();
  if (!found.known || count == 0 || count >= target.size() || t_.symbol(before, ")")) return;
  std::string columns;  // SQLite wants all of them, or these named
  for (size_t i = 0; i < count; ++i) columns += (i == 0 ? " (" : ", ") + sql::quote_name(target[i]->name);
  wrap({.first = before, .last = before + 1}, "", columns + ")");
}

void Typing::insert() {
  ++at_;
  if (accept("OR")) ++at_;
  expect(accept("INTO"));
  std::string alias;
  const sql::Table* table = target_table(&alias);
  Target target;
  if (symbol("(") && !word(at_ + 1, "SELECT") && !word(at_ + 1, "WITH")) {
    ++at_;
    do {
      const std::string column = name();
      target.push_back(table == nullptr ? nullptr : table->find_column(column));
    } while (ok_ && accept_symbol(","));
    expect(accept_symbol(")"));
  } else if (table != nullptr) {
    for (const sql::Column& column : table->columns)
      if (column.generated == sql::Generated::no) target.push_back(&column);
  }
  if (accept("OVERRIDING")) at_ += 2;
  table_ = table;
  if (accept("DEFAULT")) expect(accept("VALUES"));
  else stored_query(target);
  Scope scope;
  if (table != nullptr) scope.sources = {source_of(*table, alias), source_of(*table, "excluded")};
  else scope.sources = {{.name = alias, .columns = {}, .known = false}, {.name = "excluded", .columns = {}, .known = false}};
  while (ok_ && accept("ON")) {
    expect(accept("CONFLICT"));
    ++silent_;  // it names an index, whose expressions are SQLite's
    if (symbol("(")) at_ = t_.match(at_) + 1;
    if (accept("ON")) {
      const size_t constraint = at_ - 1;
      expect(accept("CONSTRAINT"));
      const std::string columns = columns_of_constraint(table, name());
      --silent_;
      if (!columns.empty()) change(constraint, at_, columns);
      ++silent_;
    }
    if (accept("WHERE")) (void)expression(scope);
    --silent_;
    expect(accept("DO"));
    if (accept("NOTHING")) continue;
    expect(accept("UPDATE") && accept("SET"));
    assignments(scope, table);
    if (accept("WHERE")) {
      Part part = expression(scope);
      settle(part);
    }
  }
  returning(scope);
}

/// a = 1, (b, c) = (2, 3)
void Typing::assignments(Scope& scope, const sql::Table* table) {
  table_ = table;
  do {
    if (symbol("(")) {
      at_ = t_.match(at_) + 1;
      expect(accept_symbol("="));
      Part row = expression(scope);
      settle(row);
      continue;
    }
    std::string column = name();
    if (accept_symbol(".")) column = name();
    expect(accept_symbol("="));
    Part value = expression(scope);
    const sql::Column* known = table == nullptr ? nullptr : table->find_column(column);
    if (known != nullptr) store(value, *known);
    else settle(value);
  } while (ok_ && accept_symbol(","));
}

void Typing::update() {
  ++at_;
  if (accept("OR")) ++at_;
  accept("ONLY");
  std::string alias;
  const sql::Table* table = target_table(&alias);
  Scope scope;
  scope.sources.push_back(table == nullptr ? Source{.name = alias, .columns = {}, .known = false} : source_of(*table, alias));
  if (accept("NOT")) expect(accept("INDEXED"));
  expect(accept("SET"));
  const size_t first = at_;
  const size_t from_at = find_from();
  if (from_at != t_.last()) {
    at_ = from_at + 1;
    from(scope);
  }
  const size_t behind = at_;
  at_ = first;
  if (ok_) assignments(scope, table);
  if (from_at != t_.last()) {
    expect(at_ == from_at);
    at_ = behind;
  }
  if (ok_ && accept("WHERE")) {
    if (word("CURRENT")) expect(false);
    Part part = expression(scope);
    decides(part);
  }
  if (ok_ && word("ORDER")) order_by(scope);
  if (ok_ && accept("LIMIT")) (void)expression(scope);
  returning(scope);
}

void Typing::erase() {
  ++at_;
  expect(accept("FROM"));
  accept("ONLY");
  std::string alias;
  const sql::Table* table = target_table(&alias);
  Scope scope;
  scope.sources.push_back(table == nullptr ? Source{.name = alias, .columns = {}, .known = false} : source_of(*table, alias));
  if (accept("NOT")) expect(accept("INDEXED"));
  if (accept("USING")) from(scope);
  if (ok_ && accept("WHERE")) {
    Part part = expression(scope);
    decides(part);
  }
  if (ok_ && word("ORDER")) order_by(scope);
  if (ok_ && accept("LIMIT")) (void)expression(scope);
  returning(scope);
}

void Typing::returning(Scope& scope) {
  if (!ok_ || !accept("RETURNING")) return;
  const Source& changed = scope.sources.front();
  const bool joins = scope.sources.size() > 1 && scope.sources[1].name != "excluded";
  for (size_t i = at_; i < t_.last() && !(t_.symbol(i, ")") && t_.match(i) < at_); ++i) {
    const bool all = t_.symbol(i, "*") && (i == at_ || t_.symbol(i - 1, ","));
    if (all && joins && !error_)
      error_ = refuse("0A000", "RETURNING * of several tables is not supported", "say RETURNING " + changed.name + ".*").error();
    const bool own =
        t_.is_name(i) && t_.symbol(i + 1, ".") && t_.symbol(i + 2, "*") && sql::same_name(sql::unquote(t_.at(i)), changed.name);
    if (own && table_ != nullptr && sql::same_name(table_->name, changed.name)) change(i, i + 2, "");  // SQLite knows * alone
  }
  if (scope.sources.size() > 1) scope.sources.resize(1);
  Query out;
  items(out, returned_ ? Use::inner : Use::shown, scope, {});
  if (returned_) *returned_ = std::move(out);
  else if (out.known) columns_ = std::move(out.columns);
}

/// Where a value of the type is wanted.
void Typing::label(Part& part, uint32_t type) {
  if (part.kind.type == type || part.form == Form::null) return;
  if (part.form != Form::text) return settle(part), wrap(part, "pg_enum(", ", " + std::to_string(type) + ")");
  const auto known = Enumeration::find(schema_, type);
  const std::string written = sql::unquote(t_.at(part.first));
  if (!known || known->place(written) || error_ || t_.tokens_[part.first].form != pg::Form::plain) return;
  error_ = refuse("22P02", "invalid input value for enum " + known->name + ": \"" + written + "\"").error();
  error_->position = sql::Position{.offset = t_.tokens_[part.first].offset};
}

/// Into timestamp(3), which rounds. A text that has no more digits than that is left to typed_literals().
void Typing::store_time(Part& part, const Kind& wanted) {
  if (part.form == Form::text) {
    const std::string text = sql::unquote(t_.at(part.first));
    const size_t point = text.find('.');
    const size_t end = std::min(text.find_first_not_of("0123456789", point + 1), text.size());
    const bool longer = point != text.npos && end > point + 1 + static_cast<size_t>(wanted.modifier);
    if (!longer && !is_named_moment(text)) return;
    call(part, "pg_" + std::string{type_of(wanted.type).name});
  }
  wrap(part, "pg_places(", ", " + std::to_string(wanted.modifier) + ")");
}

void Typing::refuse_type(const Part& part, const sql::Column& column, uint32_t wanted) {
  if (error_) return;
  const auto named = [&](uint32_t type) {
    const auto made = made_type(schema_, type);
    return made ? made->name + (made->array ? "[]" : "") : std::string{type_of(type).words};
  };
  error_ =
      refuse("42804",
             "column \"" + column.name + "\" is of type " + named(wanted) + " but expression is of type " + named(part.kind.type),
             "You will need to rewrite or cast the expression.")
          .error();
  error_->position = sql::Position{.offset = t_.token(part.first).offset};
}

/// A text or a truth value where PostgreSQL wants a cast: it is read as by one. Statements that the first release took say datetime('now').
void Typing::convert(Part& part, const Kind& wanted) {
  const Type& type = type_of(wanted.type);
  const bool array = type.category == 'A';
  const int32_t digits = wanted.type == oid::numeric ? wanted.modifier - 4 : -1;
  const auto form =
      t_.cast_form({.name = std::string{array ? type_of(type.element).name : type.name},
                    .numbers = digits < 0 ? "" : std::to_string(digits >> 16) + "," + std::to_string(digits & 0x7ff),
                    .array = array},
                   part.first, true);
  if (!form) return void(error_ = error_ ? error_ : form.error());
  wrap(part, form->open, form->close);
  if (wanted.type == oid::numeric && !wanted.exact) call(part, "pg_number");
  if (is_time(wanted.type) && wanted.modifier >= 0) wrap(part, "pg_places(", ", " + std::to_string(wanted.modifier) + ")");
}

/// What a column makes of a value: an integer of 1.6 is 2, varchar(3) refuses four letters. Literals are read where those of text are.
void Typing::store(Part& part, const sql::Column& column) {
  const std::string declared{table_ == nullptr ? std::string_view{column.type} : declaration_of(*table_, column)};
  const Kind wanted = kind_of(declared, true);
  const int32_t digits = wanted.modifier - 4;
  const uint32_t from = part.kind.type;
  note(part, wanted.type);
  if (wanted.type == oid::unknown) return settle(part);
  if (part.form == Form::null) return;
  const bool foreign = part.form != Form::text && part.form != Form::parameter && !is_assignable(from, wanted.type);
  if (foreign && !is_convertible(from, wanted.type)) return refuse_type(part, column, wanted.type);
  if (is_enumeration(wanted.type)) return label(part, wanted.type);
  if (is_composite(wanted.type)) return compose(part, wanted.type);
  if (foreign) return convert(part, wanted);
  if (part.form != Form::text) as_moments(part, wanted.type);
  if (part.form == Form::text) {  // typed_literals() reads it by its type
    const bool limited = wanted.modifier >= 4 && (wanted.type == oid::varchar || wanted.type == oid::bpchar);
    if (is_time(wanted.type) && wanted.modifier >= 0) return store_time(part, wanted);
    if (!limited && wanted.type != oid::numeric) return;
    const Token& token = t_.tokens_[part.first];
    auto value = fitted(token.form == pg::Form::plain ? sql::unquote(t_.at(part.first)) : content(t_.text_, token),
                        {wanted.type, wanted.modifier, wanted.exact});
    if (value && !limited && !wanted.exact) {
      Bytes number;
      put_text(number, oid::numeric, codec::to_view(*value));
      return change(part.first, part.last, sql::quote_text(number));
    }
    if (value && (limited || wanted.exact)) return change(part.first, part.last, sql::quote_text(std::get<std::string>(*value)));
    if (value || error_) return;
    error_ = value.error();
    error_->position = sql::Position{.offset = token.offset};
    return;
  }
  if (from == oid::float4 && wanted.type == oid::float8 && sql::equal_nocase(column.type, "real")) {
    settle(part);
    return call(part, "pg_real");
  }
  const bool checked = part.form == Form::parameter && wanted.type != oid::numeric;
  const bool same = part.form == Form::column && from == wanted.type && part.kind.modifier == wanted.modifier && !part.kind.exact;
  if (part.form == Form::number) {
    std::string written;
    for (size_t i = part.first; i < part.last; ++i) written += t_.at(i);
    auto value = stored_value(written, declared);
    if (!value) {
      if (error_) return;
      error_ = value.error();
      error_->position = sql::Position{.offset = t_.tokens_[part.first].offset};
    } else if (*value != written) {
      change(part.first, part.last, *value);
    }
    return;
  }
  switch (wanted.type) {
    case oid::int2:
    case oid::int4:
    case oid::int8:
      if (same || checked || (part.level == atom && from == wanted.type)) return settle(part);
      if (from == oid::numeric) operand(part), call(part, "pg_numeric_round");
      return call(part, wanted.type == oid::int2 ? "pg_int2" : wanted.type == oid::int4 ? "pg_int4" : "pg_int8");
    case oid::numeric:
      if (same) return;
      if (wanted.exact && digits < 0) return exactly(part);
      if (wanted.exact) note_digits(part);
      if (wanted.exact)
        return wrap(part, "pg_numeric(", ", " + std::to_string(digits & 0x7ff) + ", " + std::to_string(digits >> 16) + ")");
      return wrap(
          part, "pg_stored(",
          ", " + std::to_string(digits < 0 ? 0 : digits >> 16) + ", " + std::to_string(digits < 0 ? 0 : digits & 0x7ff) + ")");
    case oid::varchar:
    case oid::bpchar:
      if (same) return;
      if (!checked) as_text(part);
      if (digits >= 0) wrap(part, "pg_varchar(", ", " + std::to_string(digits) + ")");
      return;
    case oid::text: return checked ? void() : as_text(part);
    case oid::date:
    case oid::timestamp:
    case oid::timestamptz: {
      const bool other = from != wanted.type && (from == oid::date || from == oid::timestamp || from == oid::timestamptz);
      if (other) call(part, "pg_" + std::string{type_of(wanted.type).name});
      settle(part);
      return wanted.modifier < 0 || same ? void() : store_time(part, wanted);
    }
    case oid::time:
    case oid::timetz:
      if (from != wanted.type && (is_time(from) || from == oid::interval))
        call(part, from == oid::interval ? std::string{"pg_time_of_day"} : "pg_" + std::string{type_of(wanted.type).name});
      [[fallthrough]];
    case oid::interval: settle(part); return wanted.modifier < 0 || same ? void() : store_time(part, wanted);
    default: return settle(part);
  }
}

}  // namespace ddb::pg
