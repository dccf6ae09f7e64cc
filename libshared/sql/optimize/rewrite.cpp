#include "sql/optimize/rewrite.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/parse/hidden_names.hpp"

namespace ddb::sql::optimize {

Rewrite::Rewrite(StatementPtr tree, const Knowledge& knowledge)
    : statement{std::move(tree)},
      s{*statement},
      names{s, knowledge.names},
      blocks{names.blocks()},
      facts{names, knowledge.functions},
      stored{names, facts},
      estimator{names, facts, stored, knowledge.constants, knowledge.statistics},
      constants{knowledge.constants},
      functions{knowledge.functions},
      of_change{knowledge.of_change},
      stage_rows{knowledge.stage_rows},
      changes{s} {}

build::Select Rewrite::over_rows_of(const Block& block, build::Subtrees results) const {
  return {.results = std::move(results),
          .from = subtree(block.from),
          .where = block.where != nullptr ? std::optional{subtree(block.where)} : std::nullopt};
}

bool Rewrite::spell_out_stars(const Block& block) {
  if (spelled_out_.contains(&block)) return true;
  std::vector<std::pair<const SyntaxNode*, build::Subtrees>> lists;
  for (const SyntaxNode* const star : block.results().children) {
    if (!star->is(NodeKind::star)) continue;
    const auto columns = names.expand(*star);
    if (!columns || block.merges_columns || std::ranges::any_of(*columns, &std::string::empty, &SourceColumn::name)) return false;
    build::Subtrees& list = lists.emplace_back(star, build::Subtrees{}).second;
    for (const SourceColumn& column : *columns)
      list.push_back(build::result(build::column(column.source->label, column.name), column.name));
  }
  for (auto& [star, list] : lists) changes.replace_by_list(*star, std::move(list));
  spelled_out_.insert(&block);
  return true;
}

std::optional<Subtree> Rewrite::expose(const Block& block, const Source& table, const std::string& hidden) {
  for (const Block* inner = table.block; inner != &block; inner = inner->reader->block)
    if (!spell_out_stars(*inner->reader->block)) return std::nullopt;
  Subtree reference = build::column(table.label, hidden);
  for (const Block* inner = table.block; inner != &block; inner = inner->reader->block) {
    // The length tells the names of successive rewrites apart.
    const std::string name = hidden_name(fmt::format("$e{}_{}", s.text.size(), ++exposed_));
    changes.add_behind(*inner->results().children.back(), build::result(reference, name));
    reference = build::column(inner->reader->label, name);
  }
  return reference;
}

bool RulePipeline::apply(Rule& rule, bool nested) {
  const ParsedStatement& s = rewrite_->s;
  if (s.text.size() > rewritten_bytes_max) return false;
  for (const Block& block : rewrite_->blocks.selects())
    if (nested || block.whole.last == s.tokens.size()) rule(*rewrite_, block);
  if (rewrite_->changes.empty()) return false;
  rewrite_.emplace(rewrite_->changes.statement(), knowledge_);
  return true;
}

void RulePipeline::apply_to_change(Rule& rule) {
  rule(*rewrite_, rewrite_->blocks.of(*rewrite_->s.tree().root()));
  if (!rewrite_->changes.empty()) rewrite_.emplace(rewrite_->changes.statement(), knowledge_);
}

}  // namespace ddb::sql::optimize
