#include "pg/query/bind/bodies.hpp"

#include "pg/parse/block.hpp"
#include "pg/query/bind/user_calls.hpp"
#include "pg/type/definitions.hpp"

namespace ddb::pg::queries {

namespace {

class BodyReader {
 public:
  BodyEffects of(const Callee& callee) {
    const auto body =
        callee.language == "plpgsql" ? block_of(callee.body).value_or(nullptr) : block_of_statements(callee.body, false);
    if (body != nullptr) read(*body);
    return out_;
  }

 private:
  void read(const Block& block) {
    for (const Block::Variable& variable : block.variables) read(variable.value), read(variable.query);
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
    out_.is_opaque |= !tree || tree->root().is("DoStmt") || tree->root().is("ExecuteStmt");
  }

  void read(const Node& node) {
    if (node.member() == "relname") out_.relations.insert(sql::to_lower(node.text()));
    if (node.member() == "funcname")
      out_.uses_sequence |= names_relation_first(node.back().text()) || node.back().text() == "lastval";
    if (node.is("A_Const")) out_.defines |= begins_definition(node["sval"].text());
    for (const Node& child : node) read(child);
  }

  BodyEffects out_;
};

}  // namespace

BodyEffects& BodyEffects::operator|=(const BodyEffects& other) {
  defines |= other.defines, is_opaque |= other.is_opaque, uses_sequence |= other.uses_sequence;
  relations.insert(other.relations.begin(), other.relations.end());
  return *this;
}

BodyEffects body_effects(const Context& context, const Callee& callee) {
  BodyEffects out;
  for (const Callee& one : with_callees(context, callee)) out |= decoded(one.definition, [&] { return BodyReader{}.of(one); });
  return out;
}

}  // namespace ddb::pg::queries
