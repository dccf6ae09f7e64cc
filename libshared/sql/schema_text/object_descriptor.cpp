#include "sql/schema_text/object_descriptor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/partition_text.hpp"

namespace ddb::sql {

namespace {

/// How a kind is written. Earlier releases go by the columns.
struct KindText {
  ObjectKind kind;
  std::string_view word;
  std::string_view columns = {};
};
constexpr KindText kind_texts[]{{ObjectKind::view, "view"},
                                {ObjectKind::enumeration, "enumeration", "enum_label"},
                                {ObjectKind::composite, "composite", "attribute_name, attribute_type"},
                                {ObjectKind::range, "range", "range_subtype"},
                                {ObjectKind::domain, "domain", "domain_definition"},
                                {ObjectKind::routine, "routine", "function_text"},
                                {ObjectKind::schema, "schema", "schema_name"},
                                {ObjectKind::collation, "collation", "text_order, lc_collate, lc_ctype, icu_locale"},
                                {ObjectKind::extension, "extension", "version"}};
constexpr std::string_view extension_suffix = "$extension";
constexpr std::string_view no_labels = "SELECT NULL WHERE 0", no_attributes = "SELECT NULL, NULL WHERE 0";

std::string stored_view(std::string_view name, ObjectKind kind, std::string_view query) {
  const KindText& text = *std::ranges::find(kind_texts, kind, &KindText::kind);
  const bool may_exist = kind == ObjectKind::extension || name == default_collation_name;
  return fmt::format("CREATE VIEW {}{} {}{}{} ({}) AS {}", may_exist ? "IF NOT EXISTS " : "", quote_name(name), kind_begin,
                     text.word, mark_end, text.columns, query);
}

void append_row(std::string& values, const std::string& row) { values += (values.empty() ? "VALUES (" : ", (") + row + ")"; }

/// The texts of VALUES, row after row; nullopt: it is another query.
std::optional<std::vector<std::string>> listed_texts(const ParsedStatement& query, std::string_view without_rows) {
  std::vector<std::string> texts;
  if (query.text == without_rows) return texts;
  if (!query.is(0, "VALUES")) return std::nullopt;
  for (size_t i = 1; i < query.tokens.size(); ++i) {
    if (query.tokens[i].kind == TokenKind::string) texts.push_back(query.name(i));
    else if (!query.symbol(i, "(") && !query.symbol(i, ")") && !query.symbol(i, ",")) return std::nullopt;
  }
  return texts;
}

std::optional<ObjectDescriptor> decode_listed(ObjectKind kind, const ParsedStatement& query) {
  auto texts = listed_texts(query, kind == ObjectKind::enumeration ? no_labels : no_attributes);
  if (!texts) return std::nullopt;
  if (kind == ObjectKind::enumeration) return ObjectDescriptor{EnumDescriptor{*std::move(texts)}};
  CompositeDescriptor type;
  for (size_t i = 0; i + 1 < texts->size(); i += 2) type.attributes.push_back({(*texts)[i], (*texts)[i + 1]});
  return ObjectDescriptor{std::move(type)};
}

std::optional<ObjectDescriptor> decode_collation(std::string_view name, const ParsedStatement& query) {
  const auto texts = listed_texts(query, no_labels).value_or(std::vector<std::string>{});
  if (texts.size() < 4 || !name.ends_with(collation_suffix) || !LanguageName::parse(texts[0])) return std::nullopt;
  return ObjectDescriptor{CollationDescriptor{texts[0], texts[1], texts[2], texts[3]}};
}

/// Of SELECT with one literal.
std::optional<ObjectDescriptor> decode_literal(ObjectKind kind, std::string_view name, const ParsedStatement& query) {
  if (query.tokens.size() != 2) return std::nullopt;
  const std::string_view literal = query.at(1);
  if (RangeTypeDescriptor type;
      kind == ObjectKind::range && std::from_chars(literal.begin(), literal.end(), type.element).ptr == literal.end())
    return ObjectDescriptor{type};
  if (query.tokens[1].kind != TokenKind::string) return std::nullopt;
  if (kind == ObjectKind::domain) return ObjectDescriptor{DomainDescriptor{query.name(1)}};
  if (kind == ObjectKind::routine && name.ends_with(')'))
    return ObjectDescriptor{RoutineDescriptor{query.name(1), has_mark(gap_behind(query, 0), definer_mark)}};
  if (kind != ObjectKind::extension || !name.ends_with(extension_suffix)) return std::nullopt;
  name.remove_suffix(extension_suffix.size());
  return ObjectDescriptor{ExtensionDescriptor{std::string{name}, query.name(1)}};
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
  const auto before = [&](std::string_view suffix) {
    return std::string{name.substr(0, name.ends_with(suffix) ? name.size() - suffix.size() : 0)};
  };
  switch (kind) {
    case ObjectKind::enumeration:
    case ObjectKind::composite: return decode_listed(kind, parse_statement(view.sql));
    case ObjectKind::collation: return decode_collation(name, parse_statement(view.sql));
    case ObjectKind::range:
    case ObjectKind::domain:
    case ObjectKind::routine:
    case ObjectKind::extension: return decode_literal(kind, name, parse_statement(view.sql));
    case ObjectKind::partition: return decode_partition(parse_statement(view.sql));
    case ObjectKind::schema:
      if (std::string space = before("."); !space.empty()) return ObjectDescriptor{NamespaceDescriptor{std::move(space)}};
      return std::nullopt;
    case ObjectKind::materialized_query:
      if (std::string table = before(materialized_query_suffix); !table.empty())
        return ObjectDescriptor{MaterializedQuery{std::move(table), view}};
      return std::nullopt;
    case ObjectKind::module_table:
      if (auto table = decode_stand_in(parse_statement(view.sql)); table && table->name == name)
        return ObjectDescriptor{*std::move(table)};
      return std::nullopt;
    default: return std::nullopt;
  }
}

size_t token_before_query(const ParsedStatement& create) { return find_word(create, {0, create.tokens.size()}, "AS") - 1; }

ObjectKind stated_kind(const ParsedStatement& create) {
  const size_t as = token_before_query(create) + 1;
  if (as >= create.tokens.size()) return ObjectKind::unstated;
  const auto* const found =
      std::ranges::find(kind_texts, mark_text(create.cut({0, as + 1}), kind_begin).value_or(""), &KindText::word);
  return found == std::end(kind_texts) ? ObjectKind::unstated : found->kind;
}

}  // namespace

std::string PartitionDescriptor::encode(std::string_view name) const {
  const std::string marks = list_mark(own_columns_begin, columns) + map_mark(own_defaults_begin, defaults) +
                            (ignores_keys ? list_mark(foreign_keys_begin, {"ignored"}) : "");
  return fmt::format("CREATE VIEW {} AS WITH partition_bound AS (SELECT {}{}) SELECT * FROM {} WHERE {}", quote_name(name),
                     quote_text(bound), marks, quote_name(root), condition);
}

std::string EnumDescriptor::encode(std::string_view name) const {
  std::string values;
  for (const std::string& label : labels) append_row(values, quote_text(label));
  return stored_view(name, ObjectKind::enumeration, labels.empty() ? no_labels : values);
}

std::string CompositeDescriptor::encode(std::string_view name) const {
  std::string values;
  for (const Attribute& one : attributes) append_row(values, quote_text(one.name) + ", " + quote_text(one.type));
  return stored_view(name, ObjectKind::composite, attributes.empty() ? no_attributes : values);
}

std::string RangeTypeDescriptor::encode(std::string_view name) const {
  return stored_view(name, ObjectKind::range, fmt::format("SELECT {}", element));
}

std::string_view DomainDescriptor::base_type() const {
  const ParsedStatement s = parse_statement(source);
  size_t end = s.tokens.size();
  for (const std::string_view clause : {"CHECK", "COLLATE", "CONSTRAINT", "DEFAULT", "NOT", "NULL"})
    end = find_word(s, {0, end}, clause);
  return std::string_view{source}.substr(0, end == 0 ? 0 : s.tokens[end - 1].end());
}

std::string DomainDescriptor::encode(std::string_view name) const {
  return stored_view(name, ObjectKind::domain, "SELECT " + quote_text(source));
}

std::string RoutineDescriptor::encode(std::string_view name) const {
  return stored_view(name, ObjectKind::routine,
                     (definer ? fmt::format("SELECT {} ", definer_mark) : "SELECT ") + quote_text(source));
}

std::string NamespaceDescriptor::encode() const {
  return stored_view(name + ".", ObjectKind::schema, "SELECT " + quote_text(name));
}

std::string ExtensionDescriptor::stored_name() const { return fmt::format("{}{}", name, extension_suffix); }

std::string ExtensionDescriptor::encode() const {
  return stored_view(stored_name(), ObjectKind::extension, "SELECT " + quote_text(version));
}

std::string CollationDescriptor::encode(std::string_view name) const {
  return stored_view(name, ObjectKind::collation,
                     fmt::format("VALUES ({}, {}, {}, {})", quote_text(order), quote_text(lc_collate), quote_text(lc_ctype),
                                 quote_text(icu_locale)));
}

ObjectDescriptor ObjectDescriptor::decode(std::string_view name, std::string_view create, ObjectKind kind) {
  const ParsedStatement s = parse_statement(create);
  ViewText view = ViewText::decode(create);
  if (kind == ObjectKind::unstated) kind = stated_kind(s);
  if (kind == ObjectKind::unstated) kind = implied_kind(create, view);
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
  return object.decoded.of(object.sql, [&] { return ObjectDescriptor::decode(object.name, object.sql, object.kind()); });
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

}  // namespace ddb::sql
