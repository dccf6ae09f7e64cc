#include "pg/define/rule.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/dumped_calls.hpp"
#include "pg/define/refusals.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/list_text.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/write/trigger_body.hpp"

namespace ddb::pg::define {

namespace {

class RuleReader {
 public:
  RuleReader(const Node& root, const std::string& relation, const Reading& reading)
      : root_{root},
        text_{folded(reading.text)},
        out_{.name = std::string{root["rulename"].text()},
             .table = relation,
             .event = std::string{root["event"].text().substr(std::string_view{"CMD_"}.size())},
             .condition = {},
             .statements = {},
             .actions = {},
             .instead = bool{root["instead"]},
             .replaces = bool{root["replace"]}} {
    if (const sql::Table* const table = reading.schema.find_table(relation))
      for (const sql::Column& column : table->columns) columns_.push_back(column.name);
    else if (const sql::View* const view = reading.schema.find_view(relation)) columns_ = column_names_of(*view, reading);
    respell_dumped_calls(root, reading.schema, editor_);
  }

  RuleCommand read() {
    if (out_.event == "SELECT") stop("0A000", "rules ON SELECT are not supported", "CREATE VIEW makes a view");
    if (out_.event != "UPDATE") qualify_columns(root_["whereClause"]);
    for (const Node* const result : nodes_with(root_, "val")) list_columns((*result)["val"]);
    for (const Node* const values : nodes_with(root_, "valuesLists"))
      for (const Node& row : (*values)["valuesLists"])
        for (const Node& item : row) list_columns(item);
    out_.condition = editor_.rule_condition();
    out_.actions = editor_.rule_actions();
    for (size_t i = 0; i < out_.actions.size(); ++i) add_statements(root_["actions"].at(i), out_.actions[i]);
    return std::move(out_);
  }

 private:
  /// The condition of a rule that has only one row may leave NEW or OLD out.
  void qualify_columns(const Node& node) {
    const Node& names = node["fields"];
    if (names.size() == 1 && std::ranges::count(columns_, names.at(0).text()) > 0)
      editor_.qualify(node, out_.event == "INSERT" ? "new" : "old");
    for (const Node& child : node)
      if (child.member() != "subselect") qualify_columns(child);
  }

  /// NEW.* and OLD.* in a list mean the columns that there are now.
  void list_columns(const Node& item) {
    const std::string_view row = item["fields"].at(0).text();
    if (!item["fields"].at(1).is("A_Star") || (row != "new" && row != "old")) return;
    std::string list;
    for (const std::string& column : columns_) append(list, fmt::format("{}.{}", row, sql::quote_name(column)));
    editor_.replace_name(item, list);
  }

  void add_statements(const Node& action, const std::string& text) {
    if (action.is("NotifyStmt"))
      return out_.statements.push_back(fmt::format("SELECT pg_notify({}, {})", sql::quote_text(action["conditionname"].text()),
                                                   sql::quote_text(action["payload"].text())));
    if (action.is("InsertStmt") && !action["selectStmt"]) unsupported("DEFAULT VALUES in a rule", "give one column a value");
    if (!action.is("SelectStmt") && action["withClause"]) unsupported("WITH before a change in a rule", "use a trigger");
    if (!action["returningList"]) return out_.statements.push_back(text);
    if (!out_.instead || root_["whereClause"]) stop("0A000", "RETURNING lists are only supported in unconditional INSTEAD rules");
    if (action["fromClause"] || action["usingClause"])
      unsupported("RETURNING beside FROM or USING in a rule", "use an INSTEAD OF trigger");
    const auto is_of_row = [](const Node* one) {
      const std::string_view row = (*one)["fields"].at(0).text();
      return row == "new" || row == "old";
    };
    if (std::ranges::none_of(nodes_with(action, "fields"), is_of_row))  // PostgreSQL may run it once for all rows
      unsupported("RETURNING in a rule that uses neither OLD nor NEW", "use an INSTEAD OF trigger");
    const auto [change, returned] = editor_.around_returning(action);
    const Node& alias = action["relation"]["alias"]["aliasname"];
    out_.statements.push_back(change);
    out_.statements.push_back(fmt::format("SELECT {}\nFROM {}{} WHERE {}", returned, editor_.name_text(action["relation"]),
                                          alias ? " AS " + sql::quote_name(alias.text()) : "", sql::rule_returning_guard));
  }

  const Node& root_;
  const std::string text_;
  SourceEditor editor_{text_};
  std::vector<std::string> columns_;  // of its relation
  RuleCommand out_;
};

}  // namespace

RuleCommand read_rule(const Node& root, const std::string& relation, const Reading& reading) {
  if (sql::Partition::find(reading.schema, relation)) unsupported("a rule on a partition", "use a trigger");
  return RuleReader{root, relation, reading}.read();
}

}  // namespace ddb::pg::define
