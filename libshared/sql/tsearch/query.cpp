#include "sql/tsearch/query.hpp"

#include <utility>

namespace ddb::sql::tsearch {

namespace {

std::string lexeme_text(const Node& node) {
  std::string out;
  put_lexeme(out, node.lexeme);
  if (node.prefix || node.weights != 0) out += node.prefix ? ":*" : ":";
  for (const Weight weight : {Weight{3}, Weight{2}, Weight{1}, Weight{0}})
    if (node.weights != 0 && node.takes(weight)) out += letter_of(weight);
  return out;
}

std::string operator_text(const Node& node) {
  if (node.op != Op::phrase) return node.op == Op::both ? " & " : " | ";
  return node.distance == 1 ? " <-> " : " <" + std::to_string(node.distance) + "> ";
}

/// By node: where the operand begins that ends with it.
std::vector<size_t> first_nodes(const std::vector<Node>& nodes) {
  std::vector<size_t> first(nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i)
    first[i] = nodes[i].op == Op::lexeme ? i : nodes[i].op == Op::negation ? first[i - 1] : first[first[i - 1] - 1];
  return first;
}

}  // namespace

std::unexpected<Error> query_too_large() {
  return fail(Code::too_long, "tsquery is too large", "use at most " + std::to_string(nodes_max) + " lexemes and operators");
}

std::unexpected<Error> bad_distance() {
  return fail(SqlState::invalid_parameter_value,
              "distance in phrase operator must be an integer value between zero and 16384 inclusive");
}

std::string Query::text() const {
  const std::vector<size_t> first = first_nodes(nodes);
  // By lexeme: what stands before it, in reverse, and what behind it.
  std::vector<std::string> openers(nodes.size()), closers(nodes.size());
  std::vector<size_t> last(nodes.size());  // by node: the last lexeme of its operand
  const auto enclose = [&](size_t operand) {
    openers[first[operand]] += " (";
    closers[last[operand]] += " )";
  };
  for (size_t i = 0; i < nodes.size(); ++i) {
    const Op op = nodes[i].op;
    last[i] = op == Op::lexeme ? i : last[i - 1];
    if (op == Op::lexeme) continue;
    if (nodes[i - 1].op < op || (op == Op::phrase && nodes[i - 1].op == op)) enclose(i - 1);
    if (op == Op::negation) {
      openers[first[i]] += '!';
      continue;
    }
    const size_t left = first[i - 1] - 1;
    if (nodes[left].op < op) enclose(left);
    closers[last[left]] += operator_text(nodes[i]);
  }
  std::string out;
  for (size_t i = 0; i < nodes.size(); ++i)
    if (nodes[i].op == Op::lexeme)
      out.append(openers[i].rbegin(), openers[i].rend()).append(lexeme_text(nodes[i])).append(closers[i]);
  return out;
}

Result<Query> Query::joined(Op op, const Query& right, int64_t distance) const {
  if (distance < 0 || distance > distance_max) return bad_distance();
  if (nodes.empty() || right.nodes.empty()) return nodes.empty() ? right : *this;
  if (nodes.size() + right.nodes.size() >= nodes_max) return query_too_large();
  Query out = *this;
  out.nodes.insert(out.nodes.end(), right.nodes.begin(), right.nodes.end());
  out.nodes.push_back({.op = op, .distance = static_cast<int>(distance)});
  return out;
}

Result<Query> Query::negated() const {
  if (nodes.size() >= nodes_max) return query_too_large();
  Query out = *this;
  if (!nodes.empty()) out.nodes.push_back({.op = Op::negation});
  return out;
}

}  // namespace ddb::sql::tsearch
