#include "sql/optimize/rewrite.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/parse/hidden_names.hpp"

namespace ddb::sql::optimize {

namespace {

std::string qualifier_of(const Source& source) { return source.label.empty() ? "" : quote_name(source.label) + "."; }

}  // namespace

Rewrite::Rewrite(std::string text, const Knowledge& knowledge)
    : sql{std::move(text)},
      s{sql},
      blocks{s, knowledge.names},
      resolver{s, blocks, knowledge.functions},
      estimator{s, blocks, resolver, knowledge.constants, knowledge.statistics},
      constants{knowledge.constants},
      functions{knowledge.functions},
      edits_{sql} {}

void Rewrite::replace(TokenSpan span, const std::string& text) {
  edits_.replace(s.tokens[span.first].offset, s.tokens[span.last - 1].end(), " " + text + " ");
}

void Rewrite::restrict(const Block& block, const std::string& condition) {
  if (block.where.empty()) return edits_.insert(s.tokens[block.from.last - 1].end(), " WHERE " + condition + " ");
  edits_.insert(s.tokens[block.where.first].offset, "(");
  edits_.insert(s.tokens[block.where.last - 1].end(), ") AND " + condition + " ");
}

std::vector<const Source*> Rewrite::starred(const Block& block, const ResultColumn& star) const {
  std::vector<const Source*> sources;
  for (const Source& source : block.sources)
    if (s.symbol(star.expression.first, "*") || same_name(source.label, s.name(star.expression.first)))
      sources.push_back(&source);
  return sources;
}

/// nullopt: some column has no name of its own.
std::optional<std::vector<std::string>> Rewrite::column_names(const Source& source) const {
  std::vector<std::string> names;
  if (source.table != nullptr) {
    for (const Column& column : source.table->columns) names.push_back(column.name);
    return names;
  }
  if (source.query == nullptr) return std::nullopt;
  for (const ResultColumn& result : source.query->results) {
    const auto sources =
        result.is_star && !source.query->merges_columns ? starred(*source.query, result) : std::vector<const Source*>{};
    if (sources.empty()) names.push_back(result.name);
    for (const Source* inner : sources) {
      const auto more = column_names(*inner);
      if (!more) return std::nullopt;
      names.insert(names.end(), more->begin(), more->end());
    }
  }
  std::set<std::string> taken{"", "true", "false"};  // SQLite gives such columns other names
  const auto is_new = [&](const std::string& name) { return taken.insert(to_lower(name)).second; };
  return std::ranges::all_of(names, is_new) ? std::optional{names} : std::nullopt;
}

bool Rewrite::spell_out_stars(const Block& block) {
  if (spelled_out_.contains(block.whole.first)) return true;
  std::vector<std::pair<TokenSpan, std::string>> lists;
  for (const ResultColumn& result : block.results) {
    if (!result.is_star) continue;
    std::string list;
    for (const Source* source : starred(block, result)) {
      const auto names = column_names(*source);
      if (!names) return false;
      for (const std::string& name : *names) list += fmt::format(", {0}{1} AS {1}", qualifier_of(*source), quote_name(name));
    }
    if (list.empty() || block.merges_columns) return false;
    lists.emplace_back(result.expression, list.substr(2));
  }
  for (const auto& [star, list] : lists) replace(star, list);
  spelled_out_.insert(block.whole.first);
  return true;
}

std::optional<std::string> Rewrite::expose(const Block& block, const Source& table, const std::string& quoted_column) {
  for (const Block* inner = table.block; inner != &block; inner = inner->reader->block)
    if (!spell_out_stars(*inner->reader->block)) return std::nullopt;
  std::string reference = qualifier_of(table) + quoted_column;
  for (const Block* inner = table.block; inner != &block; inner = inner->reader->block) {
    // The length tells the names of successive rewrites apart.
    const std::string name = quote_name(hidden_name(fmt::format("$e{}_{}", sql.size(), ++exposed_)));
    edits_.insert(s.tokens[inner->select_list.last].offset, fmt::format(", {} AS {} ", reference, name));
    reference = qualifier_of(*inner->reader) + name;
  }
  return reference;
}

}  // namespace ddb::sql::optimize
