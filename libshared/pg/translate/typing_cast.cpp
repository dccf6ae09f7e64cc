// Casts, and literals that are none of what they are taken for.
#include <algorithm>
#include <ranges>

#include "pg/query/type_rules.hpp"
#include "pg/translate/translator.hpp"
#include "pg/translate/typing.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"
#include "pg/type/written_time.hpp"

namespace ddb::pg {

namespace {

/// 2024-02, which PostgreSQL does not know: dates are texts, and this stands before those of the month.
bool is_month(std::string_view text) {
  const auto fits = [&](size_t i) { return i == 4 ? text[i] == '-' : text[i] >= '0' && text[i] <= '9'; };
  return text.size() == 7 && std::ranges::all_of(std::views::iota(size_t{0}, text.size()), fits);
}

}  // namespace

/// A text that is no time, wherever in the session's DateStyle the day stands, is told where it is written.
void Typing::check_time(const Part& part, uint32_t type) {
  if (part.form != Form::text || type == oid::interval || !is_time(type) || error_ || silent_ > 0) return;
  Zone zone;
  const auto first = stored_time(sql::unquote(t_.at(part.first)), type, zone, 0);
  if (first || t_.tokens_[part.first].form != pg::Form::plain) return;
  zone.set_day_first(true);
  if (stored_time(sql::unquote(t_.at(part.first)), type, zone, 0)) return;
  error_ = first.error();
  error_->position = sql::Position{.offset = t_.tokens_[part.first].offset};
}

/// 22P02 and 22003, as PostgreSQL has them before it looks at any row.
void Typing::check_literal(const Part& part, uint32_t type) {
  const bool day = type == oid::date || type == oid::timestamp || type == oid::timestamptz;
  if (day && part.form == Form::text && is_month(sql::unquote(t_.at(part.first)))) return;
  if (is_time(type)) return check_time(part, type);
  const bool told = is_integer(type) || is_real(type) || type == oid::numeric || type == oid::boolean || type == oid::uuid ||
                    type == oid::inet || type == oid::cidr || is_search(type);
  if (part.form != Form::text || !told || error_ || silent_ > 0) return;
  const Token& token = t_.tokens_[part.first];
  const auto value =
      take_value(token.form == pg::Form::plain ? sql::unquote(t_.at(part.first)) : content(t_.text_, token), type, Format::text);
  if (value || (!value.error().sqlstate.starts_with("22") && !is_search(type))) return;
  error_ = value.error();
  error_->position = sql::Position{.offset = token.offset};
}

/// What stands within the cast that Translator::cast() writes.
void Typing::cast(Part& part, size_t type) {
  const auto wanted = t_.type_name(type);
  const auto made = made_type(schema_, wanted.name);
  const uint32_t to = made           ? wanted.array ? array_type_of(made->type).oid : made->type
                      : wanted.array ? array_type_named(wanted.name).oid
                                     : type_of_cast(wanted.name);
  const uint32_t from = part.kind.type;
  const bool text = !wanted.array && (to == oid::text || to == oid::varchar || to == oid::bpchar || to == oid::name);
  note(part, to);
  if (!wanted.array) check_time(part, to);
  if (is_search(to)) check_literal(part, to);
  if (is_integer(to) && from == regproc) {
    call(part, "pg_function_number");
  } else if (is_integer(to) && from == oid::regconfig) {
    call(part, "pg_config_number");
  } else if (is_integer(to) && from == oid::numeric) {
    operand(part);
    call(part, "pg_numeric_round");
  } else if (to == oid::numeric && is_real(from)) {
    call(part, from == oid::float4 ? "pg_digits4" : "pg_digits");
  } else if (to == oid::numeric) {
    operand(part);
  } else if (text) {
    if (from == oid::jsonb) call(part, "pg_jsonb");
    else if (part.shown != nullptr) call(part, part.shown);
    else as_text(part);
  } else if (!is_real(to) || !part.kind.exact) {
    settle(part);
    const bool has_text =
        from == oid::text || from == oid::varchar || from == oid::bpchar ||
        (t_.symbol(part.first, "(") && t_.token(part.first + 1).kind == sql::TokenKind::string && part.last == part.first + 3);
    if (from == oid::interval && to == oid::time) call(part, "pg_time_of_day");
    if (has_text && !wanted.array && (to == oid::date || to == oid::time || to == oid::timestamp)) call(part, "pg_without_zone");
  }
  const bool named = part.name != "?column?" && !part.by_type;
  part.kind = {.type = to,
               .modifier = wanted.numbers.empty() ? -1 : declared_type(wanted.name + "(" + wanted.numbers + ")").modifier,
               .nullable = part.kind.nullable,
               .exact = to == oid::numeric && !wanted.array};
  const uint32_t called = wanted.array && !made ? type_of(to).element : to;
  if (!named)
    part.name = to == oid::unknown || made ? std::string{place_of(schema_, wanted.name).name} : std::string{type_of(called).name};
  part.by_type = !named;
  part.shown = wanted.array ? nullptr : name_function(wanted.name);
  part.form = Form::other;
  part.level = atom;
}

/// Around a whole cast: timestamp(3) rounds.
void Typing::in_places(const Part& whole) {
  if (is_time(whole.kind.type) && whole.kind.modifier >= 0)
    wrap(whole, "pg_places(", ", " + std::to_string(whole.kind.modifier) + ")");
}

}  // namespace ddb::pg
