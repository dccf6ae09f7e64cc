#include "sql/access/replacements.hpp"

#include <algorithm>

#include "sql/parse/text_definition.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

enum class ReplacedBy : char { statement = 's', key = 'k' };

/// No column has a name that begins with a zero byte, so this takes the right to the whole table.
Touch replacement_in(const std::string& object, ReplacedBy cause) {
  return {Right::erase, object, {'\0', static_cast<char>(cause)}};
}

bool writes_replacing_key(const Touch& write, const Table& table) {
  const auto is_written = [&](const std::string& name) {
    const Column* const column = table.find_column(name);
    const bool sets_rowid = table.find_column(write.column) == nullptr || write.column == "ROWID";
    return write.right == Right::insert || sets_rowid || same_name(name, write.column) || column == nullptr ||
           column->generated != Generated::no;
  };
  return std::ranges::any_of(descriptor_of(table).keys, [&](const TableDescriptor::Key& key) {
    return std::ranges::any_of(key.columns, is_written) && key.replaces;
  });
}

}  // namespace

bool has_replacing_key(const Table& table) {
  return std::ranges::any_of(descriptor_of(table).keys, &TableDescriptor::Key::replaces);
}

std::vector<Head> trigger_steps(const ParsedStatement& trigger) {
  std::vector<Head> steps;
  const TriggerHead head = parse_trigger(trigger);
  for (const TokenSpan span : head.body) steps.push_back(parse_head(trigger, span));
  return steps;
}

void add_replacements(const std::vector<Head>& steps, bool inherited, const Schema& schema, std::set<Touch>& touched) {
  std::set<Touch> deletions;
  for (const Head& step : steps) {
    if (step.kind != StatementKind::insert && step.kind != StatementKind::update) continue;
    const Right right = step.kind == StatementKind::insert ? Right::insert : Right::update;
    const OnConflict policy = inherited ? OnConflict::replace : step.dml.on_conflict;
    const Table* const table = schema.find_table(step.dml.table);
    for (const Touch& write : touched) {
      if (write.right != right || !same_name(write.object, step.dml.table)) continue;
      if (policy == OnConflict::replace) deletions.insert(replacement_in(write.object, ReplacedBy::statement));
      if (table == nullptr) continue;
      if (policy == OnConflict::none && writes_replacing_key(write, *table))
        deletions.insert(replacement_in(write.object, ReplacedBy::key));
      if (right == Right::insert && is_text_command(step.dml, *table)) deletions.insert({Right::erase, write.object, {}});
    }
  }
  touched.merge(deletions);
}

bool passes_replace_on(const Touch& change, const std::set<Touch>& touched) {
  return touched.contains(replacement_in(change.object, ReplacedBy::statement)) ||
         (change.right == Right::erase && touched.contains(replacement_in(change.object, ReplacedBy::key)));
}

}  // namespace ddb::sql
