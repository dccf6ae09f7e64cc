#include "pg/depend/renamed_policy.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "pg/define/partition_table.hpp"
#include "pg/depend/dependencies.hpp"
#include "pg/translate/printing.hpp"

namespace ddb::pg::depend {

namespace {

std::vector<Dependent> expressions_of_policy(const sql::Schema& stored, uint64_t policy) {
  sql::Schema seen = stored;
  add_partition_tables(seen);
  return Dependencies{stored, {.text = "", .schema = seen}}.parts_of(policy);
}

/// The columns that an expression reads, each with the number of places that name it.
std::set<std::tuple<std::string, std::string, size_t>> columns_read_by(const Dependent& expression) {
  std::set<std::tuple<std::string, std::string, size_t>> out;
  for (const sql::Reference& use : expression.text.references)
    if (use.kind == sql::Reference::Kind::column) out.emplace(use.object, use.part, use.offsets.size());
  return out;
}

}  // namespace

Result<sql::Policy> renamed_policy(const sql::Schema& stored, sql::Policy policy, const sql::Table& renamed) {
  const std::string& old_name = stored.tables.at(renamed.id).name;
  sql::Schema after = stored;
  after.erase(renamed.id);
  if (const sql::Table* const namesake = after.find_table(renamed.name)) after.erase(uint64_t{namesake->id});
  after.tables.emplace(renamed.id, renamed);

  std::vector<Dependent> expressions = expressions_of_policy(stored, policy.id);
  for (Dependent& one : expressions) {
    if (one.form == Dependent::Form::unbound) continue;
    for (sql::Reference& use : one.text.references)
      if (use.object == old_name) use.object = renamed.name;
    (one.number == 0 ? policy.visible : policy.check) =
        printed_expression(one.text, after, Spelling::qualified).substr(expression_head.size());
  }

  // A subquery that is called as the copy would take the names that meant the policy's row.
  after.policies.insert_or_assign(policy.id, policy);
  const auto means_the_same = [](const Dependent& before, const Dependent& now) {
    return before.form == Dependent::Form::unbound ||
           (now.form == before.form && columns_read_by(now) == columns_read_by(before));
  };
  if (std::ranges::equal(expressions, expressions_of_policy(after, policy.id), means_the_same)) return policy;
  return fail(Code::refused, fmt::format("policy {} would mean something else on a table called {}", policy.name, renamed.name),
              "choose another name with --as");
}

}  // namespace ddb::pg::depend
