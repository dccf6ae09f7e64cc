#include "pg/routine/values.hpp"

#include <algorithm>
#include <charconv>

#include "pg/query/conversions.hpp"
#include "pg/query/records.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/namespaces.hpp"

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

const Declared& Values::declared(const std::string& words, std::string_view space) {
  const std::pair key{words, std::string{space}};
  if (const auto known = declared_.find(key); known != declared_.end()) return known->second;
  Declared type;
  must(reading(space).with_context([&](const queries::Context& context) { type = queries::declared_type_of(words, context); }));
  type.kind = with_fields(std::move(type.kind));
  return declared_[key] = std::move(type);
}

Kind Values::with_fields(Kind kind) {
  if (!is_composite(kind.type)) return kind;
  Columns& known = fields_[kind.type];
  const queries::Context context{.schema = *schema_};
  if (const auto fields = known ? nullptr : queries::record_fields(context.schema, {.type = kind.type}))
    known = as_unpacked(*fields);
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

Datum Values::converted(Datum datum, const Declared& type) {
  if (!queries::is_record(type.kind.type)) return {type.kind, converted(packed(datum), datum.kind, type)};
  if (!datum.is_row()) {
    if (!datum.is_null() && (type.kind.type == oid::record || !queries::is_string(datum.kind.type)))
      stop("42804", "cannot assign non-composite value to a record variable");
    datum = unpacked(std::move(datum.value), type.kind);
  }
  Datum out = none(type.kind);
  if (!out.kind.fields) return datum;
  if (datum.is_null()) return out;
  out.value = int64_t{1};
  for (size_t i = 0; i < std::min(out.fields.size(), datum.fields.size()); ++i)
    out.fields[i] = converted(std::move(datum.fields[i]), (*datum.kind.fields)[i].kind, {(*out.kind.fields)[i].kind});
  return out;
}

Value Values::converted(Value value, const Kind& from, const Declared& type) {
  const Kind& to = type.kind;
  if (type.domain.empty() &&
      (codec::is_null(value) || (from.type == to.type && from.modifier == to.modifier && from.exact == to.exact)))
    return value;
  if (queries::is_record(from.type) && queries::is_record(to.type))
    return packed(converted(unpacked(std::move(value), from), type));
  std::string& sql = assignments_[{from.type, from.modifier, from.exact, to.type, to.modifier, to.exact, type.domain}];
  if (sql.empty())
    must(
        reading({}).with_context([&](const queries::Context& context) { sql = queries::write_assignment(from, type, context); }));
  return computed(sql, std::move(value));
}

std::optional<std::string> Values::text_of(const Value& value, const Kind& kind, bool shown) {
  if (codec::is_null(value)) return std::nullopt;
  const queries::Value given{.sql = "?1", .kind = kind};
  Value out = computed((shown ? queries::as_shown(given) : queries::as_element(given)).sql, value);
  if (const auto* const number = std::get_if<int64_t>(&out)) return std::to_string(*number);
  if (!std::holds_alternative<std::string>(out)) out = computed("CAST(?1 AS text)", std::move(out));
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
  const queries::Value value = queries::of_element("?1", kind);
  return computed(kind.type == oid::bpchar && kind.modifier >= 0 ? "rtrim(?1)" : value.sql, *text);
}

Value Values::computed(const std::string& sql, Value value) {
  if (sql == "?1") return value;
  std::shared_ptr<Statement>& statement = expressions_[sql];
  if (statement == nullptr) statement = Statement::of_sql("SELECT " + sql);
  const sql::Parameter parameter{{}, std::move(value)};
  static const Columns one = std::make_shared<const std::vector<NamedKind>>(1);
  return std::move(rows_of(host_, *statement, {&parameter, sql.contains("?1") ? size_t{1} : 0}, one).rows.at(0).at(0));
}

}  // namespace ddb::pg::routines
