#include "pg/query/tree/walk.hpp"

#include <algorithm>
#include <concepts>
#include <map>
#include <tuple>
#include <utility>
#include <variant>

#include "pg/query/tree/callee.hpp"
#include "pg/query/tree/change.hpp"

namespace ddb::pg::queries {

namespace {

template <class T, class... Types>
concept OneOf = (std::same_as<std::remove_const_t<T>, Types> || ...);

/// Passes `visit` each Value, From and Select directly below a node, sources before their users. If the node is not const, what it shares
/// is copied first, so that `visit` may replace them.
template <class Visit>
struct Children {
  const Visit& visit;

  void of(OneOf<Value> auto& x) { all(x.query, x.operands, x.clauses); }
  void of(OneOf<From> auto& x) { all(x.query, x.arguments, x.left, x.right, x.on); }
  void of(OneOf<Select> auto& x) {
    all(x.with, x.from, x.terms, x.rows, x.change, x.where, x.group, x.having, x.order, x.limit, x.offset);
    if (x.shape == Select::Shape::plain || x.shape == Select::Shape::change) one(x.targets);
  }

  void all(auto&... parts) { (one(parts), ...); }
  template <class T>
  void one(T& x) {
    if constexpr (OneOf<T, Value, From, Select>) {
      visit(x);
    } else if constexpr (OneOf<T, Target, SortKey, Assignment>) {
      one(x.value);
    } else if constexpr (OneOf<T, Common, Term>) {
      one(x.query);
    } else if constexpr (OneOf<T, Clauses>) {
      all(x.order, x.filter, x.window);
    } else if constexpr (OneOf<T, Window>) {
      all(x.partition, x.order, x.start.offset, x.end.offset);
    } else if constexpr (OneOf<T, Change>) {
      all(x.rows, x.assignments, x.upsert, x.check);
    } else if constexpr (OneOf<T, Upsert>) {
      all(x.assignments, x.where);
    } else if constexpr (std::same_as<T, Operands>) {
      std::vector<Value> copy = x.copy();
      one(copy);
      x = std::move(copy);
    } else if constexpr (requires { x.begin(); }) {
      for (auto& item : x) one(item);
    } else if constexpr (!std::is_const_v<T> && requires { x.use_count(); }) {
      if (!x) return;
      auto copy = std::make_shared<std::remove_const_t<typename T::element_type>>(*x);
      one(*copy);
      x = std::move(copy);
    } else if (x) {
      one(*x);
    }
  }
};

template <class Visit>
void each_child(auto& node, const Visit& visit) {
  Children<Visit>{visit}.of(node);
}

/// Adds the effects of children.
struct Inheritor {
  Effects& sum;

  void operator()(const Value& value) const { sum |= value.effects; }
  void operator()(const From& from) const { sum |= effects_of(from); }
  void operator()(const Select& select) const { (sum |= effects_of(select)) |= Trait::subquery; }
};

struct Walker {
  const Visitor& visitor;

  void operator()(const Value& value) const {
    if (!visitor.value || visitor.value(value)) each_child(value, *this);
  }
  void operator()(const From& from) const {
    if (!visitor.from || visitor.from(from)) each_child(from, *this);
  }
  void operator()(const Select& select) const {
    if (!visitor.select || visitor.select(select)) each_child(select, *this);
  }
};

struct Replacer {
  const Mapper& mapper;

  void operator()(Value& value) const { value = mapper.value ? mapper.value(value) : mapped(std::move(value), mapper); }
  void operator()(From& from) const { from = mapper.from ? mapper.from(from) : mapped(std::move(from), mapper); }
  void operator()(Select& select) const { select = mapper.select ? mapper.select(select) : mapped(std::move(select), mapper); }
};

bool same_directions(const std::vector<SortKey>& a, const std::vector<SortKey>& b) {
  const auto facts = [](const SortKey& key) { return std::pair{key.descending, key.nulls_first}; };
  return std::ranges::equal(a, b, {}, facts, facts);
}

bool same_clauses(const Clauses& a, const Clauses& b) {
  const auto facts = [](const Clauses& x) { return std::tuple{x.distinct, x.filter.has_value(), x.window.has_value()}; };
  const auto frame = [](const Window& x) {
    return std::tuple{x.partition.size(), x.unit, x.start.side, x.start.offset.has_value(), x.end.side, x.exclusion};
  };
  return facts(a) == facts(b) && same_directions(a.order, b.order) &&
         (!a.window || (frame(*a.window) == frame(*b.window) && same_directions(a.window->order, b.window->order)));
}

/// The cast that gives a parameter its type stays in the tree. Later uses of the parameter have that type, and need none.
bool is_first_use_of(const Value& cast, const Value& parameter) {
  return cast.op == Op::conversion && parameter.op == Op::parameter && cast.operands[0].op == Op::parameter &&
         cast.operands[0].type() == oid::unknown && cast.operands[0].number == parameter.number &&
         cast.type() == parameter.type() && cast.kind.modifier < 0 && cast.kind.collation.empty();
}

/// Compares two trees, and pairs the sources that they define.
class Comparer {
 public:
  bool equal(const Value& a, const Value& b) {
    if (a.op != b.op) return is_first_use_of(a, b) || is_first_use_of(b, a);
    const auto facts = [](const Value& x) { return std::tie(x.op, x.symbol, x.name, x.signature); };
    const auto type = [](const Value& x) { return std::tie(x.kind.type, x.kind.modifier, x.kind.collation); };
    if (facts(a) != facts(b) || partner(a.source) != b.source || a.operands.size() != b.operands.size()) return false;
    const bool ignores_number =
        a.op == Op::user_call || a.op == Op::among || (a.op == Op::column && (a.is_hidden() || b.is_hidden()));
    if (a.number != b.number && !ignores_number) return false;
    if ((a.operands.empty() && a.literal != b.literal) || (a.op >= Op::comparison && type(a) != type(b))) return false;
    if (a.callee != b.callee && (!a.callee || !b.callee || a.callee->stored_name() != b.callee->stored_name())) return false;
    if (a.clauses != b.clauses && (!a.clauses || !b.clauses || !same_clauses(*a.clauses, *b.clauses))) return false;
    return equal_children(a, b);
  }

  bool equal(const From& a, const From& b) {
    const auto facts = [](const From& x) { return std::tie(x.shape, x.space, x.join, x.merged, x.natural); };
    const std::string& name = a.shape == From::Shape::common && commons_.contains(a.name) ? commons_[a.name] : a.name;
    if (!a.id.empty()) sources_[a.id] = b.id;
    return facts(a) == facts(b) && name == b.name && equal_children(a, b);
  }

  bool equal(const Select& a, const Select& b) {
    const auto facts = [](const Select& x) {
      return std::tuple{x.shape,        x.distinct,           x.with.size(),       x.targets.size(), x.where.has_value(),
                        x.group.size(), x.having.has_value(), x.limit.has_value(), x.distinct_keys,  x.with_ties,
                        x.locks.size()};
    };
    const auto operation = [](const Term& term) { return std::pair{term.operation, term.all}; };
    if (facts(a) != facts(b) || a.change != b.change || a.sets != b.sets || !same_directions(a.order, b.order)) return false;
    for (size_t i = 0; i < a.with.size(); ++i) commons_[a.with[i].id] = b.with[i].id;
    return std::ranges::equal(a.terms, b.terms, {}, operation, operation) && equal_children(a, b);
  }

 private:
  const SourceId& partner(const SourceId& id) const {
    const auto found = sources_.find(id);
    return found == sources_.end() ? id : found->second;
  }

  template <class Parent>
  bool equal_children(const Parent& a, const Parent& b) {
    std::vector<std::variant<const Value*, const From*, const Select*>> others;
    each_child(b, [&](const auto& child) { others.emplace_back(&child); });
    size_t count = 0;
    bool holds = true;
    each_child(a, [&]<class Child>(const Child& child) {
      const auto* const other = holds && count < others.size() ? std::get_if<const Child*>(&others[count++]) : nullptr;
      holds = other != nullptr && this->equal(child, **other);
    });
    return holds && count == others.size();
  }

  std::map<std::string, std::string> sources_, commons_;
};

bool has_node(const auto& tree, const ValueTest& test) {
  bool found = false;
  walk(tree, {.value = [&](const Value& value) { return !(found = found || test(value)); }});
  return found;
}

}  // namespace

Value completed(Value value) {
  Effects sum = value.own;
  sum.size = static_cast<uint32_t>(2 + value.name.size() + (value.operands.empty() ? value.literal.size() : 0));
  if (value.op == Op::collate) sum |= Trait::collate;
  each_child(std::as_const(value), Inheritor{sum});
  value.effects = sum;
  return value;
}

Effects effects_of(const Select& select) {
  Effects sum{.size = 8};
  each_child(select, Inheritor{sum});
  for (const Trait own : {Trait::aggregate, Trait::window, Trait::row_call}) sum.traits &= ~static_cast<uint16_t>(own);
  return sum;
}

Effects effects_of(const From& from) {
  Effects sum = from.own;
  sum.size = static_cast<uint32_t>(1 + from.name.size() + from.id.size());
  each_child(from, Inheritor{sum});
  return sum;
}

bool same(const Value& a, const Value& b) { return Comparer{}.equal(a, b); }

void walk(const Value& value, const Visitor& visitor) { Walker{visitor}(value); }

void walk(const From& from, const Visitor& visitor) { Walker{visitor}(from); }

void walk(const Select& select, const Visitor& visitor) { Walker{visitor}(select); }

bool any_node(const Value& value, const ValueTest& test) { return has_node(value, test); }

bool any_node(const Select& select, const ValueTest& test) { return has_node(select, test); }

Value mapped(Value value, const Mapper& mapper) {
  each_child(value, Replacer{mapper});
  return completed(std::move(value));
}

From mapped(From from, const Mapper& mapper) {
  each_child(from, Replacer{mapper});
  return from;
}

Select mapped(Select select, const Mapper& mapper) {
  each_child(select, Replacer{mapper});
  return select;
}

}  // namespace ddb::pg::queries
