#include "sql/schema_text/record_text.hpp"

#include <fmt/format.h>

#include <charconv>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/kind_text.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::sql {

namespace {

using RecordDefinition = ObjectRecord::Definition;

constexpr std::string_view no_labels = "SELECT NULL WHERE 0", no_attributes = "SELECT NULL, NULL WHERE 0";
/// A record takes about as many bytes as its text.
constexpr size_t doubled_bytes_max = 256 << 10;

void append_values_row(std::string& values, const std::string& row) {
  values += (values.empty() ? "VALUES (" : ", (") + row + ")";
}

std::string standing_query(const RoutineDescriptor& routine) {
  return (routine.definer ? fmt::format("SELECT {} ", definer_mark) : "SELECT ") + quote_text(routine.source);
}

std::string standing_query(const EnumDescriptor& type) {
  std::string values;
  for (const std::string& label : type.labels) append_values_row(values, quote_text(label));
  return values.empty() ? std::string{no_labels} : values;
}

std::string standing_query(const CompositeDescriptor& type) {
  std::string values;
  for (const auto& one : type.attributes) append_values_row(values, quote_text(one.name) + ", " + quote_text(one.type));
  return values.empty() ? std::string{no_attributes} : values;
}

std::string standing_query(const RangeTypeDescriptor& type) { return fmt::format("SELECT {}", type.element); }

std::string standing_query(const DomainDescriptor& domain) { return "SELECT " + quote_text(domain.source); }

std::string printed_definition(std::string_view name, const ObjectRecord& record, const auto& definition) {
  return KindView{name, record.kind(), standing_query(definition), record.comment}.text();
}

std::string printed_definition(std::string_view, const ObjectRecord& record, const MaterializedQuery& query) {
  return with_object_comment(printed_view(query.text), record.comment);
}

std::optional<RecordDefinition> materialized_query_in(std::string_view name, std::string_view create) {
  if (!name.ends_with(materialized_query_suffix) || name == materialized_query_suffix) return std::nullopt;
  name.remove_suffix(materialized_query_suffix.size());
  return MaterializedQuery{std::string{name}, view_in(create)};
}

std::optional<RecordDefinition> routine_in(std::string_view name, const ParsedStatement& query) {
  auto source = name.ends_with(')') ? selected_text(query) : std::nullopt;
  if (!source) return std::nullopt;
  return RoutineDescriptor{*std::move(source), has_mark(gap_behind(query, 0), definer_mark)};
}

std::optional<RecordDefinition> enumeration_in(const ParsedStatement& query) {
  if (query.text == no_labels) return EnumDescriptor{};
  auto labels = listed_texts(query);
  if (!labels) return std::nullopt;
  return EnumDescriptor{*std::move(labels)};
}

std::optional<RecordDefinition> composite_in(const ParsedStatement& query) {
  CompositeDescriptor type;
  if (query.text == no_attributes) return type;
  const auto texts = listed_texts(query);
  if (!texts) return std::nullopt;
  for (size_t i = 0; i + 1 < texts->size(); i += 2) type.attributes.push_back({(*texts)[i], (*texts)[i + 1]});
  return type;
}

std::optional<RecordDefinition> range_in(const ParsedStatement& query) {
  if (query.tokens.size() != 2) return std::nullopt;
  const std::string_view digits = query.at(1);
  RangeTypeDescriptor type;
  if (std::from_chars(digits.begin(), digits.end(), type.element).ptr != digits.end()) return std::nullopt;
  return type;
}

std::optional<RecordDefinition> domain_in(const ParsedStatement& query) {
  auto source = selected_text(query);
  if (!source) return std::nullopt;
  return DomainDescriptor{*std::move(source)};
}

std::optional<RecordDefinition> definition_in(std::string_view name, const ParsedStatement& query, ObjectKind kind) {
  switch (kind) {
    case ObjectKind::routine: return routine_in(name, query);
    case ObjectKind::enumeration: return enumeration_in(query);
    case ObjectKind::composite: return composite_in(query);
    case ObjectKind::range: return range_in(query);
    case ObjectKind::domain: return domain_in(query);
    default: return std::nullopt;
  }
}

}  // namespace

std::string printed_record(std::string_view name, const ObjectRecord& record) {
  return std::visit([&](const auto& one) { return printed_definition(name, record, one); }, record.definition);
}

SchemaObject record_object(uint64_t id, std::string name, ObjectRecord record) {
  std::string text = printed_record(name, record);
  const ObjectKind kind = record.kind();
  return {.id = id, .name = std::move(name), .sql = std::move(text), .identity = {kind}, .record = std::move(record)};
}

SchemaObject with_definition(SchemaObject object, ObjectRecord::Definition definition) {
  DDB_ASSERT(object.record.has_value());
  DDB_ASSERT(object.record->definition.index() == definition.index());
  object.record->definition = std::move(definition);
  object.sql = printed_record(object.name, *object.record);
  return object;
}

std::optional<ObjectRecord> record_in(std::string_view name, std::string_view create, ObjectKind kind) {
  const bool is_query = kind == ObjectKind::materialized_query;
  if (!is_query && kind != ObjectKind::routine && !is_type_kind(kind)) return std::nullopt;
  const ParsedStatement s = parse_statement(create);
  const size_t before = token_before_query(s), first = before + 2;
  if (s.head.object.empty() || first >= s.tokens.size()) return std::nullopt;
  auto definition = is_query ? materialized_query_in(name, create)
                             : definition_in(name, parse_statement(s.cut({first, s.tokens.size()})), kind);
  if (!definition) return std::nullopt;
  return ObjectRecord{*std::move(definition), comment_behind(s, before)};
}

void read_record(SchemaObject& object) {
  if (!object.record) object.record = record_in(object.name, object.sql, object.kind());
}

void omit_records_if_large(std::span<SchemaObject> objects) {
  size_t bytes = 0;
  for (const SchemaObject& object : objects) bytes += object.record ? object.sql.size() : 0;
  if (bytes <= doubled_bytes_max) return;
  for (SchemaObject& object : objects) object.record.reset();
}

}  // namespace ddb::sql
