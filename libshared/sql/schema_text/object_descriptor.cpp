#include "sql/schema_text/object_descriptor.hpp"

#include <fmt/format.h>

#include <optional>

#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/kind_text.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/partition_text.hpp"
#include "sql/schema_text/record_text.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view extension_suffix = "$extension";

std::optional<ObjectDescriptor> decode_collation(std::string_view name, const ParsedStatement& query) {
  const auto texts = listed_texts(query).value_or(std::vector<std::string>{});
  if (texts.size() < 4 || !name.ends_with(collation_suffix) || !LanguageName::parse(texts[0])) return std::nullopt;
  return ObjectDescriptor{CollationDescriptor{texts[0], texts[1], texts[2], texts[3]}};
}

std::optional<ObjectDescriptor> decode_extension(std::string_view name, const ParsedStatement& query) {
  auto version = name.ends_with(extension_suffix) ? selected_text(query) : std::nullopt;
  if (!version) return std::nullopt;
  name.remove_suffix(extension_suffix.size());
  return ObjectDescriptor{ExtensionDescriptor{std::string{name}, *std::move(version)}};
}

/// WITH partition_bound AS (SELECT 'bound') SELECT * FROM parent WHERE (condition)
std::optional<ObjectDescriptor> decode_partition(const ParsedStatement& query) {
  if (!query.is(1, "partition_bound") || !query.is(9, "FROM") || !query.is(11, "WHERE")) return std::nullopt;
  const std::string_view condition = query.cut({12, query.tokens.size()});
  if (!has_mark(condition, partition_condition_mark)) return std::nullopt;
  const std::string_view marks = gap_behind(query, 5);
  return ObjectDescriptor{PartitionDescriptor{query.name(10), query.name(5), std::string{condition},
                                              list_in_mark(marks, own_columns_begin), map_in_mark(marks, own_defaults_begin),
                                              has_mark(marks, foreign_keys_begin), bounds_in(condition).size()}};
}

/// nullopt: it is an ordinary view, or does not fit the kind.
std::optional<ObjectDescriptor> decode_as(ObjectKind kind, std::string_view name, const ViewText& view) {
  switch (kind) {
    case ObjectKind::collation: return decode_collation(name, parse_statement(view.sql));
    case ObjectKind::extension: return decode_extension(name, parse_statement(view.sql));
    case ObjectKind::partition: return decode_partition(parse_statement(view.sql));
    case ObjectKind::schema:
      if (name.size() < 2 || !name.ends_with('.')) return std::nullopt;
      return ObjectDescriptor{NamespaceDescriptor{std::string{name.substr(0, name.size() - 1)}}};
    case ObjectKind::module_table:
      if (auto table = decode_stand_in(parse_statement(view.sql)); table && table->name == name)
        return ObjectDescriptor{*std::move(table)};
      return std::nullopt;
    default: return std::nullopt;
  }
}

ObjectDescriptor described_record(const ObjectRecord& record, std::string_view create) {
  const auto* const query = std::get_if<MaterializedQuery>(&record.definition);
  if (query == nullptr) return {Recorded{}, record.kind(), record.comment};
  const ParsedStatement s = parse_statement(create);
  return {*query, record.kind(), record.comment, ExpressionUses::decode(s, token_before_query(s) + 1)};
}

}  // namespace

std::string PartitionDescriptor::encode(std::string_view name) const {
  const std::string marks = list_mark(own_columns_begin, columns) + map_mark(own_defaults_begin, defaults) +
                            (ignores_keys ? list_mark(foreign_keys_begin, {"ignored"}) : "");
  return fmt::format("CREATE VIEW {} AS WITH partition_bound AS (SELECT {}{}) SELECT * FROM {} WHERE {}", quote_name(name),
                     quote_text(bound), marks, quote_name(root), condition);
}

std::string NamespaceDescriptor::encode() const {
  return KindView{name + ".", ObjectKind::schema, "SELECT " + quote_text(name)}.text();
}

std::string ExtensionDescriptor::stored_name() const { return fmt::format("{}{}", name, extension_suffix); }

std::string ExtensionDescriptor::encode() const {
  return KindView{stored_name(), ObjectKind::extension, "SELECT " + quote_text(version), "", true}.text();
}

std::string CollationDescriptor::encode(std::string_view name) const {
  const std::string query = fmt::format("VALUES ({}, {}, {}, {})", quote_text(order), quote_text(lc_collate),
                                        quote_text(lc_ctype), quote_text(icu_locale));
  return KindView{name, ObjectKind::collation, query, "", name == default_collation_name}.text();
}

ObjectDescriptor ObjectDescriptor::decode(std::string_view name, std::string_view create, ObjectKind kind) {
  const ParsedStatement s = parse_statement(create);
  ViewText view = view_in(create);
  if (kind == ObjectKind::unstated) kind = stated_kind(s);
  if (kind == ObjectKind::unstated) kind = implied_kind(create, view);
  if (const auto record = record_in(name, create, kind)) return described_record(*record, create);
  auto other = decode_as(kind, name, view);
  if (other) other->kind = kind;
  ObjectDescriptor out = other ? *std::move(other) : ObjectDescriptor{std::move(view)};
  out.comment = comment_behind(s, token_before_query(s));
  out.uses = ExpressionUses::decode(s, token_before_query(s) + 1);
  return out;
}

std::string as_ordinary_view(std::string_view create) {
  const ParsedStatement s = parse_statement(create);
  if (s.head.object.empty() || ObjectDescriptor::decode(s.head.object.back(), create).kind == ObjectKind::view)
    return std::string{create};
  return with_mark_behind(s, token_before_query(s), kind_begin, "view");
}

std::string with_object_comment(std::string_view create, std::string_view comment) {
  const ParsedStatement s = parse_statement(create);
  return with_comment_behind(s, token_before_query(s), comment);
}

const ObjectDescriptor& descriptor_of(const SchemaObject& object) {
  return object.decoded.of(object.sql, [&] {
    return object.record ? described_record(*object.record, object.sql)
                         : ObjectDescriptor::decode(object.name, object.sql, object.kind());
  });
}

const std::string& comment_of(const SchemaObject& object) {
  return object.record ? object.record->comment : descriptor_of(object).comment;
}

bool runs_as_owner(const SchemaObject& object) {
  const auto* const routine = object_as<RoutineDescriptor>(object);
  return routine != nullptr && routine->definer;
}

const CollationDescriptor* default_collation(const Schema& schema) {
  for (const auto& [id, object] : schema.collations)
    if (object.name == default_collation_name) return object_as<CollationDescriptor>(object);
  return nullptr;
}

const ViewText& query_of(const View& view) {
  static const ViewText none;
  if (const auto* const materialized = object_as<MaterializedQuery>(view)) return materialized->text;
  const auto* const text = object_as<ViewText>(view);
  return text == nullptr ? none : *text;
}

ViewText as_view(const SchemaObject& object) {
  const ViewText& query = query_of(object);
  return query.sql.empty() ? view_in(object.sql) : query;
}

}  // namespace ddb::sql
