#include "sql/schema_text/object_descriptor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

// The columns that a view lists tell its kind.
constexpr std::string_view enum_columns = "enum_label", composite_columns = "attribute_name, attribute_type",
                           range_columns = "range_subtype", domain_columns = "domain_definition",
                           routine_columns = "function_text", extension_columns = "version";
constexpr std::string_view extension_suffix = "$extension";
constexpr std::string_view no_labels = "SELECT NULL WHERE 0", no_attributes = "SELECT NULL, NULL WHERE 0";

std::string stored_view(std::string_view name, std::string_view columns, std::string_view query) {
  return fmt::format("CREATE VIEW {} ({}) AS {}", quote_name(name), columns, query);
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

std::optional<ObjectDescriptor> decode_listed(std::string_view columns, const ParsedStatement& query) {
  auto texts = listed_texts(query, columns == enum_columns ? no_labels : no_attributes);
  if (!texts) return std::nullopt;
  if (columns == enum_columns) return ObjectDescriptor{EnumDescriptor{*std::move(texts)}};
  CompositeDescriptor type;
  for (size_t i = 0; i + 1 < texts->size(); i += 2) type.attributes.push_back({(*texts)[i], (*texts)[i + 1]});
  return ObjectDescriptor{std::move(type)};
}

/// Of SELECT with one literal.
std::optional<ObjectDescriptor> decode_literal(std::string_view name, std::string_view columns, const ParsedStatement& query) {
  if (query.tokens.size() != 2) return std::nullopt;
  const std::string_view literal = query.at(1);
  if (RangeTypeDescriptor type;
      columns == range_columns && std::from_chars(literal.begin(), literal.end(), type.element).ptr == literal.end())
    return ObjectDescriptor{type};
  if (query.tokens[1].kind != TokenKind::string) return std::nullopt;
  if (columns == domain_columns) return ObjectDescriptor{DomainDescriptor{query.name(1)}};
  if (columns == routine_columns && name.ends_with(')'))
    return ObjectDescriptor{RoutineDescriptor{query.name(1), has_mark(gap_behind(query, 0), definer_mark)}};
  if (columns != extension_columns || !name.ends_with(extension_suffix)) return std::nullopt;
  name.remove_suffix(extension_suffix.size());
  return ObjectDescriptor{ExtensionDescriptor{std::string{name}, query.name(1)}};
}

/// WITH partition_bound AS (SELECT 'bound') SELECT * FROM parent WHERE (condition)
std::optional<ObjectDescriptor> decode_partition(const ParsedStatement& query) {
  if (!query.is(1, "partition_bound") || !query.is(9, "FROM") || !query.is(11, "WHERE")) return std::nullopt;
  const std::string_view condition = query.cut({12, query.tokens.size()});
  if (!has_mark(condition, partition_condition_mark)) return std::nullopt;
  return ObjectDescriptor{PartitionDescriptor{query.name(10), query.name(5), std::string{condition}}};
}

std::optional<ObjectDescriptor> decode_by_form(std::string_view name, const ViewText& view) {
  const ParsedStatement query = parse_statement(view.sql);
  std::string columns;
  for (const std::string& column : view.columns) columns += (columns.empty() ? "" : ", ") + column;
  if (columns == enum_columns || columns == composite_columns) return decode_listed(columns, query);
  if (!columns.empty()) return decode_literal(name, columns, query);
  if (auto table = decode_stand_in(query); table && table->name == name) return ObjectDescriptor{*std::move(table)};
  return decode_partition(query);
}

ObjectDescriptor decode_object(std::string_view name, std::string_view create) {
  const auto before = [&](std::string_view suffix) {
    return std::string{name.substr(0, name.ends_with(suffix) ? name.size() - suffix.size() : 0)};
  };
  if (std::string space = before("."); !space.empty()) return {NamespaceDescriptor{std::move(space)}};
  ViewText view = ViewText::decode(create);
  if (std::string table = before(materialized_query_suffix); !table.empty())
    return {MaterializedQuery{std::move(table), std::move(view)}};
  auto other = decode_by_form(name, view);
  return other ? *std::move(other) : ObjectDescriptor{std::move(view)};
}

size_t token_before_query(const ParsedStatement& create) { return find_word(create, {0, create.tokens.size()}, "AS") - 1; }

}  // namespace

std::string PartitionDescriptor::encode(std::string_view name) const {
  return fmt::format("CREATE VIEW {} AS WITH partition_bound AS (SELECT {}) SELECT * FROM {} WHERE {}", quote_name(name),
                     quote_text(bound), quote_name(parent), condition);
}

std::string EnumDescriptor::encode(std::string_view name) const {
  std::string values;
  for (const std::string& label : labels) append_row(values, quote_text(label));
  return stored_view(name, enum_columns, labels.empty() ? no_labels : values);
}

std::string CompositeDescriptor::encode(std::string_view name) const {
  std::string values;
  for (const Attribute& one : attributes) append_row(values, quote_text(one.name) + ", " + quote_text(one.type));
  return stored_view(name, composite_columns, attributes.empty() ? no_attributes : values);
}

std::string RangeTypeDescriptor::encode(std::string_view name) const {
  return stored_view(name, range_columns, fmt::format("SELECT {}", element));
}

std::string DomainDescriptor::encode(std::string_view name) const {
  return stored_view(name, domain_columns, "SELECT " + quote_text(source));
}

std::string RoutineDescriptor::encode(std::string_view name) const {
  return stored_view(name, routine_columns, (definer ? fmt::format("SELECT {} ", definer_mark) : "SELECT ") + quote_text(source));
}

std::string NamespaceDescriptor::encode() const { return stored_view(name + ".", "schema_name", "SELECT " + quote_text(name)); }

std::string ExtensionDescriptor::stored_name() const { return fmt::format("{}{}", name, extension_suffix); }

std::string ExtensionDescriptor::encode() const {
  return fmt::format("CREATE VIEW IF NOT EXISTS {} ({}) AS SELECT {}", quote_name(stored_name()), extension_columns,
                     quote_text(version));
}

ObjectDescriptor ObjectDescriptor::decode(std::string_view name, std::string_view create) {
  ObjectDescriptor out = decode_object(name, create);
  const ParsedStatement s = parse_statement(create);
  out.comment = comment_behind(s, token_before_query(s));
  return out;
}

std::string with_object_comment(std::string_view create, std::string_view comment) {
  const ParsedStatement s = parse_statement(create);
  return with_comment_behind(s, token_before_query(s), comment);
}

const ObjectDescriptor& descriptor_of(const View& view) {
  return view.decoded.of(view.sql, [&] { return ObjectDescriptor::decode(view.name, view.sql); });
}

bool runs_as_owner(const View& view) {
  const auto* const routine = object_as<RoutineDescriptor>(view);
  return routine != nullptr && routine->definer;
}

const ViewText& query_of(const View& view) {
  static const ViewText none;
  if (const auto* const materialized = object_as<MaterializedQuery>(view)) return materialized->text;
  const auto* const text = object_as<ViewText>(view);
  return text == nullptr ? none : *text;
}

}  // namespace ddb::sql
