// The variables of one call, and statements that have been read with them.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/block.hpp"
#include "pg/routine/array_elements.hpp"
#include "pg/routine/values.hpp"

namespace ddb::pg::routines {

struct Variable {
  std::string name;
  std::string_view label = {};  // of its block or loop; of an argument, the function's name
  Kind type = {};
  mutable Datum datum = {};  // of an array, Scope brings it up to date
  const Block::Variable* declaration = nullptr;
  std::optional<size_t> alias = {};  // the slot of the variable that it stands for
  mutable ArrayElements elements = {};
};

/// A variable, or one field of it.
struct Slot {
  size_t variable = 0;
  std::optional<size_t> field = {};
};

/// Inner ones last. Wherever a step runs, the same names have the same slots.
class Scope {
 public:
  size_t size() const { return all_.size(); }
  size_t add(Variable variable) { return all_.push_back(std::move(variable)), all_.size() - 1; }
  void cut_to(size_t size) { all_.resize(size); }
  /// Both print an array whose elements have changed, and the first also forgets its elements.
  Variable& operator[](size_t slot);
  const Variable& operator[](size_t slot) const;
  /// Of an array with one dimension that counts from 1; nullptr: the variable has another value.
  const Array* elements(size_t slot) const { return all_[slot].elements.of(all_[slot].datum.value); }
  /// `place`: from 0, of one of elements() or just behind them.
  void set_element(size_t slot, size_t place, Array::value_type element) { all_[slot].elements.set(place, std::move(element)); }
  // These tell of the declaration, and print no array.
  bool is_constant(size_t slot) const { return all_[slot].declaration != nullptr && all_[slot].declaration->constant; }
  const Kind& type_at(size_t slot) const { return all_[slot].type; }

  /// Adds a trigger's transition table. `rows`: the handle of their LentRows.
  void add_table(const NamedKind& table, Value rows);
  /// Adds those of another scope.
  void add_tables(const Scope& other);
  /// The names of the transition tables, with the kinds of their rows.
  const std::vector<NamedKind>& tables() const { return tables_; }
  /// The slot with the rows of one of tables().
  Slot rows_of(const NamedKind& table) const;

  /// [label.]variable[.field]. nullopt: there is no such variable. It throws 42703 and 55000 about the field.
  std::optional<Slot> find(std::span<const std::string> names) const;
  /// The same of names with points between them. It throws 42601 if there is none.
  Slot named(std::string_view dotted) const;
  const Kind& kind_at(Slot slot) const;
  const Value& value_at(Slot slot) const;

 private:
  std::optional<size_t> last(std::string_view label, std::string_view name) const;

  std::vector<Variable> all_;
  std::vector<NamedKind> tables_;
};

/// What a statement needs of an array, which may be long. The other parameters have their variable's whole value.
struct ArrayUse {
  enum class Part : uint8_t {
    nothing,      // other parameters have all that is needed
    element,      // an array that has only the element at `subscript`
    length,       // array_length(a, 1)
    upper_bound,  // array_upper(a, 1)
    cardinality,
    changed,  // the result is the array with an element appended, or set at `subscript`
  };
  Part part = Part::nothing;
  std::optional<queries::Value> subscript = {};
};

/// A statement or an expression, read for the types that its variables had then.
struct Compiled {
  struct Options {
    std::string_view space;  // as Values::reading()
    Conflicts conflicts = {};
    size_t rows_max = 0;
    bool is_expression = false;
    const Routine* routine = nullptr;   // that it belongs to
    std::optional<size_t> target = {};  // the variable that the expression is assigned to
  };
  /// It throws Refusals.
  static std::shared_ptr<const Compiled> of(std::string_view text, const Scope& scope, const Options& options, Values& values,
                                            Host& host);

  bool fits(const Scope& scope) const;
  /// `changed`: if it is given, and the expression only changes an element of its target, it gets that element's place from 0.
  /// The result will then be an array of that one element.
  std::vector<sql::Parameter> parameters(const Scope& scope, std::optional<size_t>* changed = nullptr) const;

  struct Guard {
    size_t variable;
    Kind kind;
    std::optional<bool> is_null;  // of a row that is used as a whole
  };
  std::optional<Slot> sole = {};  // an expression that is only this: it has no statement
  std::shared_ptr<Statement> statement = {};
  bool may_use_rows = true;  // false: an expression that reads no relation, and calls nothing that could
  Columns columns = {};
  std::vector<Slot> slots = {};                // by parameter
  std::map<size_t, ArrayUse> array_uses = {};  // by the parameter's place in `slots`
  std::vector<Guard> guards = {};
  std::vector<NamedKind> tables = {};     // of its scope
  std::vector<std::string> outputs = {};  // as queries::Variables has them
};

}  // namespace ddb::pg::routines
