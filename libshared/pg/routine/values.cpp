#include "pg/routine/values.hpp"

#include <algorithm>
#include <charconv>

#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/translate/domain.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/domains.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::routines {

namespace {

class KeptRows final : public Receiver {
 public:
  KeptRows(Rows& rows, size_t most) : rows_{rows}, most_{most} {}

  Result<void> columns(std::span<const sql::ColumnInfo> columns) override {
    if (rows_.columns != nullptr && rows_.columns->size() == columns.size()) return {};
    std::vector<NamedKind> kinds;
    for (const sql::ColumnInfo& column : columns) kinds.push_back({column.name, {.type = queries::dynamic}});
    rows_.columns = std::make_shared<const std::vector<NamedKind>>(std::move(kinds));
    return {};
  }
  Result<void> row(std::span<const sql::ValueView> values) override {
    constexpr size_t bytes_max = size_t{256} << 20;
    if (rows_.rows.size() == most_) return {};
    for (std::vector<Value>& row = rows_.rows.emplace_back(); const sql::ValueView& value : values) {
      const auto* const text = std::get_if<std::string_view>(&value);
      const auto* const blob = std::get_if<codec::BlobView>(&value);
      bytes_ += sizeof(Value) + (text != nullptr ? text->size() : blob != nullptr ? blob->bytes.size() : 0);
      row.push_back(codec::to_owned(value));
    }
    return bytes_ <= bytes_max
               ? Result<void>{}
               : fail(Code::too_long, "a query of a function returns more than 256 MB", "read fewer rows at a time");
  }

 private:
  Rows& rows_;
  const size_t most_;
  size_t bytes_ = 0;
};

/// The kinds that fields have when they are read from a row's text.
Columns as_unpacked(std::vector<NamedKind> fields) {
  for (auto& [name, kind] : fields) kind = queries::variable_kind(std::move(kind)), kind.exact = kind.type == oid::numeric;
  return std::make_shared<const std::vector<NamedKind>>(std::move(fields));
}

}  // namespace

bool is_same_kind(const Kind& a, const Kind& b) {
  if (a.type != b.type || a.modifier != b.modifier || a.exact != b.exact) return false;
  const auto is_same = [](const NamedKind& one, const NamedKind& other) {
    return one.name == other.name && is_same_kind(one.kind, other.kind);
  };
  return a.fields == b.fields || (a.fields && b.fields && std::ranges::equal(*a.fields, *b.fields, is_same));
}

Rows rows_of(Host& host, Statement& statement, std::span<const sql::Parameter> parameters, Columns columns, size_t kept) {
  Rows out{std::move(columns)};
  KeptRows receiver{out, kept};
  out.count = must(host.run(statement, parameters, receiver));
  return out;
}

Reading Values::reading(std::string_view space) const {
  Reading out = host_.reading(*schema_);
  const bool is_created = find_namespace(*schema_, space) != nullptr;
  if (out.path && is_created && std::ranges::count(*out.path, space) == 0) out.path->emplace_back(space);
  return out;
}

const Kind& Values::declared(const std::string& words, std::string_view space) {
  const std::pair key{words, std::string{space}};
  if (const auto known = declared_.find(key); known != declared_.end()) return known->second;
  Kind type;
  must(reading(space).with_context([&](const queries::Context& context) { type = queries::declared_type_of(words, context); }));
  type = with_fields(std::move(type));
  return declared_[key] = std::move(type);
}

Kind Values::with_fields(Kind kind) {
  if (!is_composite(kind.type)) return kind;
  Columns& known = fields_[kind.type];
  if (const auto fields = known ? nullptr : queries::record_fields(*schema_, {.type = kind.type})) {
    std::vector<NamedKind> all = *fields;
    if (const sql::Table* const table = schema_->find_table(made_type(*schema_, kind.type)->name))
      for (auto& [name, field] : all)
        field.domain = descriptor_of(*table).column(name).domain,
        field.admits_null = !field.domain.empty() && !reading({}).strictness.forbids(sql::Leniency::null_in_domain);
    known = as_unpacked(std::move(all));
  }
  kind.fields = known;
  return kind;
}

Datum Values::none(const Kind& kind) {
  Datum out{kind.fields ? kind : with_fields(kind)};
  if (out.is_row() && out.kind.fields) out.fields.resize(out.kind.fields->size());
  return out;
}

Datum Values::unpacked(Value value, const Kind& kind) {
  if (!queries::is_record(kind.type)) return {kind, std::move(value)};
  Kind row = with_fields(kind);
  if (row.type == oid::record && row.fields) row.fields = as_unpacked(*row.fields);
  if (codec::is_null(value)) return none(row);
  const auto* const text = std::get_if<std::string>(&value);
  auto texts = text == nullptr ? std::nullopt : fields_of(*text);
  if (!texts) stop("22P02", "malformed record literal");
  if (!row.fields) {
    std::vector<NamedKind> unknown;
    while (unknown.size() < texts->size()) unknown.push_back({"f" + std::to_string(unknown.size() + 1), {.type = oid::text}});
    row.fields = as_unpacked(std::move(unknown));
  }
  texts->resize(row.fields->size());
  Datum out{row, int64_t{1}};
  for (size_t i = 0; i < texts->size(); ++i) out.fields.push_back(of_text((*texts)[i], (*row.fields)[i].kind));
  return out;
}

Value Values::packed(const Datum& datum) {
  if (!datum.is_row() || datum.is_null()) return datum.value;
  RecordFields texts;
  for (size_t i = 0; i < datum.fields.size(); ++i) {
    const Kind& kind = (*datum.kind.fields)[i].kind;
    texts.push_back(text_of(datum.fields[i], kind, !queries::has_object_numbers(kind.type)));
  }
  return record_text(texts);
}

Datum Values::converted(Datum datum, const Kind& type) {
  if (!queries::is_record(type.type)) return {type, converted(packed(datum), datum.kind, type)};
  if (!type.domain.empty()) return unpacked(converted(packed(datum), datum.kind, type), type);
  if (!datum.is_row()) {
    if (!datum.is_null() && (type.type == oid::record || !queries::is_string(datum.kind.type)))
      stop("42804", "cannot assign non-composite value to a record variable");
    datum = unpacked(std::move(datum.value), type);
  }
  Datum out = none(type);
  if (!out.kind.fields) return datum;
  if (datum.is_null()) return out;
  out.value = int64_t{1};
  for (size_t i = 0; i < std::min(out.fields.size(), datum.fields.size()); ++i)
    out.fields[i] = converted(std::move(datum.fields[i]), (*datum.kind.fields)[i].kind, (*out.kind.fields)[i].kind);
  return out;
}

void Values::note_admitted_null(const std::string& domain) {
  const auto [known, is_new] = of_nulls_.try_emplace(domain);
  if (const auto found = is_new ? Domain::find(*schema_, domain) : std::nullopt)
    if (std::ranges::count(found->clauses(), "CONSTR_NOTNULL", &Domain::Clause::kind) > 0) known->second = reading({}).strictness;
  known->second.note(sql::Leniency::null_in_domain);
}

Value Values::converted(Value value, const Kind& from, const Kind& type) {
  if (codec::is_null(value) && type.admits_null) return note_admitted_null(type.domain), value;
  // An outer join makes NULLs of any domain.
  if (codec::is_null(value) && from.domain == type.domain && !from.admits_null) return value;
  if (type.domain.empty()) {
    if (codec::is_null(value) || (from.type == type.type && from.modifier == type.modifier && from.exact == type.exact))
      return value;
    if (queries::is_record(from.type) && queries::is_record(type.type))
      return packed(converted(unpacked(std::move(value), from), type));
  }
  return computed(Purpose::assign, from, type, std::move(value), [&](queries::Value out) {
    must(reading({}).with_context([&](const queries::Context& context) { out = translate_assignment(from, type, context); }));
    return out;
  });
}

void Values::check_parts(const Value& value, const Kind& type) {
  const auto* const text = std::get_if<std::string>(&value);
  if (text == nullptr) return;
  const auto check = [&](Value part, const Kind& kind) {
    if (kind.domain.empty()) check_parts(part, kind);
    else
      converted(std::move(part), {.type = kind.type, .modifier = kind.modifier, .exact = kind.exact, .fields = kind.fields},
                kind);
  };
  if (is_composite(type.type)) {
    Datum row = unpacked(value, type);
    for (size_t i = 0; i < row.fields.size(); ++i) check(std::move(row.fields[i]), (*row.kind.fields)[i].kind);
  } else if (const auto* const inner = TypeDomains::of(*schema_, type.type, type.domain).inner_arrays) {
    const Kind element = declared(bound_name(*schema_, inner->name), {});
    for (const auto& leaf : leaves_of(*text)) converted(leaf ? Value{*leaf} : Value{}, {.type = oid::text}, element);
  } else if (queries::is_array(type.type)) {
    Kind element = queries::element_kind(type);
    element.domain = type.domain;
    for (const auto& leaf : leaves_of(*text)) check(of_text(leaf, element), element);
  }
}

Value Values::result_of(std::string_view expression, std::span<const codec::ValueView> arguments) {
  std::vector<sql::Parameter> parameters;
  for (const codec::ValueView& argument : arguments) parameters.push_back({{}, codec::to_owned(argument)});
  Rows result = rows_of(host_, *Statement::of_sql("SELECT " + std::string{expression}), parameters, nullptr, 1);
  return result.rows.empty() ? Value{} : std::move(result.rows.front().front());
}

std::optional<std::string> Values::text_of(const Value& value, const Kind& kind, bool shown) {
  if (codec::is_null(value)) return std::nullopt;
  Value out =
      computed(shown ? Purpose::to_shown : Purpose::to_element, kind, {}, value, shown ? queries::as_shown : queries::as_element);
  if (const auto* const number = std::get_if<int64_t>(&out)) return std::to_string(*number);
  if (!std::holds_alternative<std::string>(out))
    out = computed(Purpose::to_text, {}, {}, std::move(out),
                   [](const queries::Value& one) { return with_affinity(one, "text", oid::text); });
  auto* const text = std::get_if<std::string>(&out);
  return text == nullptr ? std::nullopt : std::optional{std::move(*text)};
}

Value Values::of_text(const std::optional<std::string>& text, const Kind& kind) {
  if (!text) return {};
  int64_t number = 0;
  const char* const end = text->data() + text->size();
  const bool is_whole = is_integer(kind.type) || queries::is_object_number(kind.type);
  if (const auto read = std::from_chars(text->data(), end, number); is_whole && read.ptr == end && read.ec == std::errc{})
    return number;
  return computed(Purpose::of_element, {}, kind, *text, [&](const queries::Value& one) {
    return kind.type == oid::bpchar && kind.modifier >= 0 ? called("rtrim", one, kind.type) : of_element(one, kind);
  });
}

Value Values::computed(Purpose purpose, const Kind& from, const Kind& to, Value value,
                       const std::function<queries::Value(queries::Value)>& make) {
  const Conversion key{purpose, from.type, from.modifier, from.exact, to.type, to.modifier, to.exact, to.domain, to.admits_null};
  auto known = conversions_.find(key);
  if (known == conversions_.end()) {
    const queries::Value tree = make(queries::parameter_value(1, from));
    known =
        conversions_
            .emplace(key, tree.op == queries::Op::parameter ? nullptr : Statement::of_sql(print(queries::select_of({tree})).sql))
            .first;
  }
  const std::shared_ptr<Statement> statement = known->second;
  if (statement == nullptr) return value;
  const sql::Parameter parameter{{}, std::move(value)};
  static const Columns one = std::make_shared<const std::vector<NamedKind>>(1);
  return std::move(rows_of(host_, *statement, {&parameter, 1}, one).rows.at(0).at(0));
}

}  // namespace ddb::pg::routines
