// Names that stand for the arguments and variables of a function, or for the VALUE of a domain.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/tree/refusal.hpp"

namespace ddb::pg::queries {

/// Parses a text that a definition holds, and keeps the tree. nullptr: the grammar refuses it.
std::shared_ptr<const Tree> kept_tree(const std::string& text);

/// `bind` reads another text than the statement, so its errors point at `offset` instead.
template <class Bind>
auto placed_at_call(size_t offset, const Bind& bind) {
  try {
    return bind();
  } catch (Refusal& refusal) {
    refusal.error.position.reset();
    stop(std::move(refusal.error), offset);
  }
}

/// Values that are bound already: the arguments of an inlined function, or the VALUE of a domain.
class GivenValues final : public Variables {
 public:
  GivenValues(std::string_view label, std::vector<std::pair<std::string, Value>> values)
      : label_{label}, values_{std::move(values)} {}
  std::optional<Value> find(std::span<const std::string> names, size_t offset) override;

 private:
  std::string label_;
  std::vector<std::pair<std::string, Value>> values_;
};

/// nullopt: the node names none of binder.variables. 42702 if it may be a column too.
std::optional<Value> bind_variable(Binder& binder, const Node& node, Scope& scope);
/// Binds an expression of a definition, which sees only these values. Errors point at `offset` in the statement.
Value bind_with_values(Binder& binder, const Node& node, Variables& values, size_t offset);
/// Parses and binds such an expression, with these values for $1 and so on.
Value bind_words(Binder& binder, const std::string& words, std::vector<Value> values, size_t offset);

}  // namespace ddb::pg::queries
