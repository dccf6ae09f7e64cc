// CREATE TABLE with PARTITION BY or PARTITION OF.
#include <fmt/format.h>

#include "pg/define/alter_table.hpp"
#include "pg/define/definition_readers.hpp"
#include "pg/define/names.hpp"
#include "pg/define/stored_expression.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::define {

namespace {

std::vector<PartitionBound::Value> written_values(const Node& values, size_t offset, const Text& text) {
  using enum PartitionBound::Value::Kind;
  if (has_subquery(values)) stop("0A000", "cannot use subquery in partition bound");
  std::vector<PartitionBound::Value> out;
  for (const Part part : text.list_at(offset)) {
    const std::string_view word = values.at(out.size())["fields"].back().text();
    if (word == "minvalue" || word == "maxvalue") out.push_back({word == "minvalue" ? minimum : maximum});
    else out.push_back({given, text.text(part)});
  }
  return out;
}

/// Returns a PartitionElem as an expression.
std::string written_key_part(const Text& text, const Node& node, Part part) {
  const Node& names = node["opclass"];
  if (!names) return Expression{text, node, part}.stored_words();
  const std::string name{names.back().text()};
  const bool by_bytes = is_named({"text_pattern_ops", "varchar_pattern_ops", "bpchar_pattern_ops"}, name);
  if (!by_bytes && (name == "oid_ops" || !is_type(name.substr(0, name.rfind("_ops")))))
    unsupported("the operator class " + name + " in a partition key", node.offset());
  part.end = text.tokens()[text.token_at(part.end) - 2 * names.size()].end();
  return Expression{text, node, part}.stored_words() + (by_bytes ? " COLLATE \"C\"" : "");
}

PartitionBy written_key(const Text& text, const Node& key, const std::string& table) {
  const std::string name = sql::to_lower(key["strategy"].text());
  const auto strategy = PartitionKey::strategy_of("partition by " + name);
  if (!strategy) stop("22023", "unrecognized partitioning strategy \"" + name + "\"");
  PartitionBy out{table, *strategy, {}};
  for (const Part part : text.list_at(key.offset()))
    out.parts.push_back(written_key_part(text, key["partParams"].at(out.parts.size()), part));
  return out;
}

/// Of a CreateStmt that is partitioned, or a partition.
Definition new_table(const Text& text, const Node& root) {
  if (const std::string_view action = root["oncommit"].text(); action == "ONCOMMIT_DROP" || action == "ONCOMMIT_DELETE_ROWS")
    unsupported("ON COMMIT for a partitioned table or a partition", "drop or truncate it");
  root["partspec"].skip(), root["partbound"].skip();
  const std::string name =
      text.new_name(root["partbound"] ? sql::ObjectKind::partition : sql::ObjectKind::table, root["relation"]);
  return {.tag = "CREATE TABLE", .object = name, .created = name, .if_not_exists = bool{root["if_not_exists"]}};
}

/// Returns the options of a partition's column as actions of ALTER TABLE. As in PostgreSQL, a COLLATE there means nothing.
std::vector<std::string> column_actions(const Text& text, const Node& column) {
  const std::string name = sql::quote_name(column["colname"].text());
  const Node &options = column["constraints"], &collation = column["collClause"];
  std::vector<std::string> out;
  for (size_t i = 0; i < options.size(); ++i) {
    const Node& option = options.at(i);
    const std::string_view type = option["contype"].text();
    size_t end = i + 1 < options.size() ? options.at(i + 1).offset() : text.item_end(column.offset());
    if (collation && collation.offset() > option.offset()) end = std::min(end, collation.offset());
    const size_t body = option["conname"] ? token_behind(text.statement(), option.offset(), 2) : option.offset();
    const std::string_view label = text.trimmed_text({option.offset(), body}), words = text.trimmed_text({body, end});
    if (type == "CONSTR_NOTNULL" || type == "CONSTR_DEFAULT") out.push_back(fmt::format("ALTER {} SET {}", name, words));
    else if (type == "CONSTR_CHECK") out.push_back(fmt::format("ADD {} {}", label, words));
    else if (type == "CONSTR_FOREIGN") out.push_back(fmt::format("ADD {} FOREIGN KEY ({}) {}", label, name, words));
    else if (type == "CONSTR_PRIMARY") out.push_back(fmt::format("ADD {} PRIMARY KEY ({})", label, name));
    else if (type == "CONSTR_UNIQUE")
      out.push_back(fmt::format("ADD {} UNIQUE {}({})", label, option["nulls_not_distinct"] ? "NULLS NOT DISTINCT " : "", name));
    else if (type.starts_with("CONSTR_ATTR_") && !out.empty()) out.back().append(" ").append(words);
    else if (type != "CONSTR_NULL") unsupported("an identity or generated column of a partition", option.offset());
  }
  return column.skip(), out;
}

}  // namespace

PartitionBound written_bound(const Node& bound, const Text& text) {
  const std::string_view strategy = bound["strategy"].text();
  if (strategy == "l") return {.listed = written_values(bound["listdatums"], bound.offset(), text)};
  if (strategy == "r")
    return {.from = written_values(bound["lowerdatums"], bound.offset(), text),
            .to = written_values(bound["upperdatums"], text.behind_list(bound.offset()), text)};
  if (strategy != "h") return {};
  PartitionBound out{.modulus = bound["modulus"].number(), .remainder = bound["remainder"].number()};
  if (out.modulus <= 0) stop("42P16", "modulus for hash partition must be an integer value greater than zero");
  if (out.remainder >= out.modulus) stop("42P16", "remainder for hash partition must be less than modulus");
  return out;
}

Definition partitioned_table(const Text& text, const Node& root, CreateCommand plain) {
  Definition out = new_table(text, root);
  out.steps.emplace_back(PlainStep{std::move(plain)});
  out.steps.emplace_back(written_key(text, root["partspec"], out.created));
  return out;
}

Definition partition_of(const Text& text, const Node& root) {
  Definition out = new_table(text, root);
  out.object = text.existing(root["inhRelations"].at(0));
  out.steps.emplace_back(AddPartition{.name = out.created, .bound = written_bound(root["partbound"], text)});
  if (root["partspec"]) out.steps.emplace_back(written_key(text, root["partspec"], out.created));
  TableChanges changes{text.schema(), out.created, false};
  changes.table.columns = table_named(text.schema(), out.object).columns;
  std::vector<std::string> seen;
  for (const Node& element : root["tableElts"]) {
    if (!element.is("ColumnDef")) {
      changes.add({&text, &element});
      continue;
    }
    const std::string name{element["colname"].text()};
    if (is_named(seen, name)) stop("42701", fmt::format("column \"{}\" specified more than once", name));
    seen.push_back(name);
    for (const std::string& action : column_actions(text, element)) changes.change(text, action);
  }
  if (root["tableElts"]) out.steps.emplace_back(PlainStep{changes.take()});
  return out;
}

}  // namespace ddb::pg::define
