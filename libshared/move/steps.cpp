#include "move/steps.hpp"

#include <algorithm>
#include <set>

#include "move/table.hpp"
#include "pg/parse/scan.hpp"
#include "pg/parse/tree.hpp"

namespace ddb::move {

namespace {

/// pg_dump encloses its output in two commands for psql, which have the same random key.
std::string without_restrict(std::string dump) {
  const size_t first = pg::first_token(dump).offset;
  if (!std::string_view{dump}.substr(first).starts_with("\\restrict ")) return dump;
  const std::string command = dump.substr(first, dump.find('\n', first) - first);
  return dump.substr(0, dump.rfind("\\un" + command.substr(1))).substr(first + command.size());
}

/// The schema, the table and the columns.
std::vector<std::string> key_of(const pg::Node& relation, const pg::Node& columns) {
  std::vector<std::string> names{std::string{relation["schemaname"].text()}, std::string{relation["relname"].text()}};
  for (const pg::Node& column : columns) names.emplace_back(column.text());
  return names;
}

/// A foreign key needs its parent's rows, a CHECK that is NOT VALID would refuse old rows, and a trigger or rule that fires in a replica
/// would fire for followed changes.
bool waits_for_finish(const pg::Node& statement, const RelationNames& late) {
  if (statement.is("AlterDomainStmt")) return !late.empty() && statement["def"]["skip_validation"];
  constexpr std::string_view in_replica[] = {"AT_EnableAlwaysTrig", "AT_EnableReplicaTrig", "AT_EnableAlwaysRule",
                                             "AT_EnableReplicaRule"};
  const pg::Node& change = statement["cmds"].at(0);
  if (std::ranges::count(in_replica, change["subtype"].text()) > 0) return true;
  const pg::Node& constraint = change["def"];
  return late.contains(key_of(constraint["pktable"], {})) ||
         (constraint["skip_validation"] && late.contains(key_of(statement["relation"], {})));
}

void add_steps(const std::string& script, Stage stage, const RelationNames& late, const std::string& database_owner,
               std::vector<Step>& steps) {
  std::set<std::vector<std::string>> primary_keys;
  const pg::Node unparsed;  // ddb will say what is wrong with it
  for (const std::string_view sql : pg::split(script)) {
    const auto tree = pg::Tree::of(sql);
    const pg::Node& node = tree ? tree->root() : unparsed;
    const pg::Node& change = node["cmds"].at(0);
    if (node.is("VariableSetStmt") || node.is("SelectStmt") || change["subtype"].text() == "AT_ReplicaIdentity") continue;
    const pg::Node& constraint = change["def"];
    const bool primary = constraint["contype"].text() == "CONSTR_PRIMARY",
               foreign = constraint["contype"].text() == "CONSTR_FOREIGN";
    if (primary) primary_keys.insert(key_of(node["relation"], constraint["keys"]));
    const bool early = primary || (foreign && primary_keys.contains(key_of(constraint["pktable"], constraint["pk_attrs"])));
    if (stage == Stage::indexes && (foreign || node.is("RefreshMatViewStmt"))) stage = Stage::references;
    // A comment follows its object.
    const bool waits =
        node.is("CommentStmt") ? !steps.empty() && steps.back().stage == Stage::finish : waits_for_finish(node, late);
    const pg::Node& owner = (node.is("AlterOwnerStmt") ? node : change)["newowner"];
    std::string text{sql};
    if (owner["rolename"].text() == "pg_database_owner") text.replace(owner.offset(), std::string::npos, database_owner);
    steps.push_back(
        {.stage = waits   ? Stage::finish
                  : early ? Stage::tables
                          : stage,
         .sql = text.substr(pg::first_token(sql).offset),
         .names_roles = owner || node.is("GrantStmt") || node.is("AlterDefaultPrivilegesStmt") || node.is("CreatePolicyStmt")});
  }
}

}  // namespace

std::vector<Step> steps_of_dump(std::string pre_data, std::string post_data, const RelationNames& late,
                                const std::string& database_owner) {
  std::vector<Step> steps;
  add_steps(without_restrict(std::move(pre_data)), Stage::tables, late, database_owner, steps);
  add_steps(without_restrict(std::move(post_data)), Stage::indexes, late, database_owner, steps);
  std::ranges::stable_sort(steps, {}, &Step::stage);
  return steps;
}

std::string headline(std::string_view sql) {
  const pg::Tokens tokens = pg::scan(sql);
  std::string line;
  for (size_t i = 0; i < tokens.last() && !(tokens.is(1, "ROLE") && tokens.is(i, "PASSWORD")); ++i) {
    if (i > 0 && tokens[i].offset > tokens[i - 1].offset + tokens[i - 1].size) line += ' ';
    line += tokens.text(i);
  }
  std::ranges::replace(line, '\n', ' ');
  return shortened(line);
}

}  // namespace ddb::move
