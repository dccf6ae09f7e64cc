// Names that stand for the arguments and variables of a function, or for the VALUE of a domain.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

/// Parses a text that a definition holds, and keeps the tree. nullptr: the grammar refuses it.
std::shared_ptr<const Tree> kept_tree(const std::string& text);

/// What `write` refuses has no place in the statement: it reads another text.
template <class Write>
auto placed_at_call(size_t offset, const Write& write) {
  try {
    return write();
  } catch (Refusal& refusal) {
    refusal.error.position.reset();
    stop(std::move(refusal.error), offset);
  }
}

/// Values that are SQL already: the arguments of an inlined function, or the VALUE of a domain.
class GivenValues final : public Variables {
 public:
  GivenValues(std::string_view label, std::vector<std::pair<std::string, Value>> values)
      : label_{label}, values_{std::move(values)} {}

  std::optional<Value> find(std::span<const std::string> names, size_t offset) override;

 private:
  std::string label_;
  std::vector<std::pair<std::string, Value>> values_;
};

class VariableResolver {
 public:
  explicit VariableResolver(Writers& all);

  /// Resolves a ColumnRef or a ParamRef; there must be a current(). nullopt: it is no variable. 42702 if it may be a column too.
  std::optional<Value> variable(const Node& node, Scope& scope);
  /// Writes an expression of a definition, which sees only these values. Errors point at `offset` in the statement.
  Value with_values(const Node& node, Variables& values, size_t offset);
  /// The same for a text, with these values for $1 and so on.
  Value of_words(const std::string& words, std::vector<Value> values, size_t offset);
  /// nullptr: the statement is not within a function.
  Variables* current() const { return current_; }
  /// The rows that a trigger has under this name; nullopt: it has none.
  std::optional<Value> transition_table(std::string_view name) const {
    return current_ != nullptr ? current_->table(name) : std::nullopt;
  }

 private:
  const Context& context_;
  ExpressionWriter& expressions_;

  Variables* current_ = context_.variables;
};

}  // namespace ddb::pg::queries
