#include "pg/define/plain_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "pg/type/enumeration.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg {

namespace {

class LabelOrder {
 public:
  LabelOrder(const DefinitionSource& source, sql::Edits& edits) : source_{source}, edits_{edits} {}

  void add_columns(const sql::Table& table) {
    for (const sql::Column& column : table.columns)
      if (const uint32_t type = declared_type(column.type).oid; is_enumeration(type))
        if (auto found = Enumeration::find(source_.schema(), type)) columns_[sql::to_lower(column.name)] = *found;
  }
  void add_column(const Node& column) {
    const Node& names = column["typeName"]["names"];
    if (!column["colname"] || column["typeName"]["arrayBounds"]) return;
    const auto type =
        Enumeration::find(source_.schema(), source_.existing(names.at(names.size() - 2).text(), names.back().text()));
    if (type) columns_[sql::to_lower(column["colname"].text())] = *type;
  }

  SqlResult<void> rewrite(const Node& node) {
    if (columns_.empty()) return {};
    if (node.is("A_Expr"))
      if (auto done = comparison(node); !done) return done;
    for (const Node& child : node)
      if (auto done = rewrite(child); !done) return done;
    return {};
  }

 private:
  const Enumeration* type_of_column(const Node& node) const {
    const auto found = node.is("ColumnRef") ? columns_.find(sql::to_lower(node["fields"].back().text())) : columns_.end();
    return found == columns_.end() ? nullptr : &found->second;
  }

  SqlResult<void> comparison(const Node& node) {
    const std::string_view sign = node["name"].back().text();
    const bool orders = sign == "<" || sign == "<=" || sign == ">" || sign == ">=";
    const Enumeration* const type = type_of_column(node["lexpr"]);
    if ((!orders && !sign.contains("BETWEEN")) || (type == nullptr && type_of_column(node["rexpr"]) == nullptr)) return {};
    const Node& right = node["rexpr"];
    const Node& label = right.is("TypeCast") ? right["arg"] : right;
    const bool bare = type != nullptr && label["sval"] && source_.find(node.offset(), sign) == node.offset() &&
                      source_.find(node.offset(), "(") > label.offset() &&
                      (!right.is("TypeCast") || right.offset() > label.offset());
    if (!orders || !bare)
      return refuse("0A000", "this comparison of an enumeration is not supported in the definition of a table or an index",
                    "write the column, then <, <=, > or >=, then a label");
    const auto place = type->place(label["sval"].text());
    if (!place) return refuse("22P02", fmt::format("invalid input value for enum {}: \"{}\"", type->name, label["sval"].text()));
    // Only earlier labels are named, so that a label which is appended to the type is on the right side.
    std::vector<std::string> labels;
    for (size_t i = 0; i < *place + (sign == "<=" || sign == ">" ? 1 : 0); ++i)
      labels.push_back(sql::quote_text(type->labels[i]));
    const bool below = sign.starts_with('<');
    const std::string test = labels.empty()
                                 ? std::string{below ? "= " : "<> "} + std::string{label_order_mark} + " ''"
                                 : fmt::format("{}IN ({} {})", below ? "" : "NOT ", label_order_mark, fmt::join(labels, ", "));
    edits_.replace(node.offset(), source_.behind_name(right.is("TypeCast") ? right["typeName"].offset() : label.offset()),
                   " " + test);
    return {};
  }

  const DefinitionSource& source_;
  sql::Edits& edits_;
  std::map<std::string, Enumeration> columns_;  // by their names in lower case
};

}  // namespace

SqlResult<std::string> plain_table(const Node& root, const DefinitionSource& source) {
  const bool creates = root.is("CreateStmt");
  if (!creates && !root.is("AlterTableStmt") && !root.is("IndexStmt")) return std::string{source.statement()};
  sql::Edits edits{source.statement()};
  LabelOrder order{source, edits};
  const Node& elements = root["tableElts"];
  if (const sql::Table* const table = creates ? nullptr : source.schema().find_table(source.existing(root["relation"])))
    order.add_columns(*table);
  for (const Node& element : elements) order.add_column(element);
  for (const Node& change : root["cmds"]) order.add_column(change["def"]);
  if (auto done = order.rewrite(root); !done) return std::unexpected(done.error());
  const auto is_column = [](const Node& one) { return !one.is("Constraint"); };
  if (std::ranges::is_partitioned(elements, is_column)) return edits.apply();
  const auto parts = source.list_at(root["relation"].offset());
  std::vector<std::string> sorted;
  for (const bool columns : {true, false})
    for (size_t i = 0; i < parts.size(); ++i)
      if (is_column(elements.at(i)) == columns) sorted.push_back(edits.apply(parts[i].begin, parts[i].end));
  return fmt::format("{}{}{}", source.text({0, parts.front().begin}), fmt::join(sorted, ", "),
                     source.text({parts.back().end, source.statement().size()}));
}

}  // namespace ddb::pg
