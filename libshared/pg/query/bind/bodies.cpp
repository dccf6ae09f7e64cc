#include "pg/query/bind/bodies.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "pg/parse/block.hpp"
#include "pg/parse/scan.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/type/definitions.hpp"

namespace ddb::pg::queries {

namespace {

/// Of one function alone.
struct BodyFacts : BodyEffects {
  std::vector<std::string> calls = {};  // the names of functions, as SQL spells them
  std::set<std::string> names = {};     // of variables and columns, in lower case
};

class BodyReader {
 public:
  BodyFacts of(const Callee& callee) {
    const auto body =
        callee.language == "plpgsql" ? block_of(callee.body).value_or(nullptr) : block_of_statements(callee.body, false);
    if (body != nullptr) read(*body);
    return out_;
  }

 private:
  void read(const Block& block) {
    for (const Block::Variable& variable : block.variables) read(variable.value), read(variable.query), read(variable.alias);
    read(block.steps);
    for (const Block::Handler& handler : block.handlers) read(handler.steps);
  }

  void read(const std::vector<BlockStep>& steps) {
    for (const BlockStep& step : steps) {
      out_.is_opaque |= step.dynamic;
      out_.defines |= step.kind == BlockStep::Kind::statement && begins_definition(step.text);
      if (step.kind != BlockStep::Kind::raise) read(step.text);
      for (const std::string& argument : step.arguments) read(argument);
      for (const auto& [name, value] : step.options) read(value);
      for (const Branch& branch : step.branches) read(branch.condition), read(branch.steps);
      if (step.block) read(*step.block);
    }
  }

  /// A statement or an expression.
  void read(const std::string& text) {
    if (text.empty()) return;
    auto tree = Tree::of(text);
    if (!tree) tree = Tree::of("SELECT " + text);
    if (tree) read(tree->root());
    else
      for (const std::string_view name : called_names(text)) out_.calls.emplace_back(name);  // SQLite's dialect
    for (auto& [offset, name] : std::exchange(calls_, {})) out_.calls.push_back(std::move(name));
    out_.may_commit |= tree && (tree->root().is("TransactionStmt") || tree->root().is("DoStmt"));
    out_.is_opaque |= !tree || tree->root().is("DoStmt") || tree->root().is("ExecuteStmt");
  }

  void read(const Node& node) {
    if (node.member() == "relname") out_.relations.insert(sql::to_lower(node.text()));
    if (node.is("ColumnRef")) out_.names.insert(sql::to_lower(node["fields"].back().text()));
    if (const Node& names = node["funcname"]) {
      out_.uses_sequence |= names_relation_first(names.back().text()) || names.back().text() == "lastval";
      const std::string space = names.size() > 1 ? sql::quote_name(names.at(names.size() - 2).text()) + "." : "";
      calls_.emplace(node.offset(), space + sql::quote_name(names.back().text()));
    }
    if (node.is("A_Const")) out_.defines |= begins_definition(node["sval"].text());
    for (const Node& child : node) read(child);
  }

  BodyFacts out_;
  std::multimap<size_t, std::string> calls_;  // of the present text, by their offsets
};

std::shared_ptr<const BodyFacts> facts_of_body(const Callee& callee) {
  return decoded(callee.definition, [&] { return std::make_shared<const BodyFacts>(BodyReader{}.of(callee)); });
}

}  // namespace

BodyEffects& BodyEffects::operator|=(const BodyEffects& other) {
  defines |= other.defines, is_opaque |= other.is_opaque, uses_sequence |= other.uses_sequence, may_commit |= other.may_commit;
  relations.insert(other.relations.begin(), other.relations.end());
  return *this;
}

std::vector<Callee> with_callees(const Context& context, Callee callee) {
  std::vector all{std::move(callee)};
  std::set<std::string> seen;
  for (std::vector waiting{facts_of_body(all.front())}; !waiting.empty();) {
    const auto facts = std::move(waiting.back());
    waiting.pop_back();
    for (const std::string& name : facts->calls) {
      const auto tree = seen.insert(name).second ? kept_tree("CALL " + name + "()") : nullptr;
      if (tree == nullptr) continue;
      for (Callee& other : context.routines(tree->root()["funccall"]["funcname"]))
        if (std::ranges::count(all, other.definition, &Callee::definition) == 0)
          waiting.push_back(facts_of_body(all.emplace_back(std::move(other))));
    }
  }
  return all;
}

bool may_read_variable(const Callee& callee, const std::string& name) {
  const auto facts = facts_of_body(callee);
  return facts->is_opaque || facts->names.contains(name);
}

BodyEffects body_effects(const Context& context, const Callee& callee) {
  BodyEffects out;
  for (const Callee& one : with_callees(context, callee)) out |= *facts_of_body(one);
  return out;
}

}  // namespace ddb::pg::queries
