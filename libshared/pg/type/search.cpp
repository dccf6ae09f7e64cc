// A tsvector is sent as a count, then each lexeme with a count of its positions, which have the weight in their top two bits.
// A tsquery is sent as a count, then its nodes from the last to the first.
#include "pg/type/search.hpp"

#include <algorithm>
#include <array>

#include "pg/type/cut.hpp"
#include "pg/type/types.hpp"
#include "pg/type/values.hpp"
#include "sql/tsearch/query.hpp"

namespace ddb::pg {

namespace {

namespace ts = sql::tsearch;

constexpr int weight_shift = 14;
constexpr char lexeme_node = 1, operator_node = 2;
constexpr std::array operators_from_one{ts::Op::negation, ts::Op::both, ts::Op::either, ts::Op::phrase};

std::unexpected<SqlError> search_error(const Error& error) { return refuse(sql::sqlstate(error), error.message, error.hint); }

Bytes bytes_of_vector(const ts::Vector& vector) {
  Bytes out;
  put_big_endian(out, vector.entries().size());
  for (const auto& [lexeme, positions] : vector.entries()) {
    out.append(lexeme) += '\0';
    put_big_endian(out, positions.size(), 2);
    for (const auto& [at, weight] : positions) put_big_endian(out, size_t{weight} << weight_shift | at, 2);
  }
  return out;
}

Bytes bytes_of_query(const ts::Query& query) {
  Bytes out;
  put_big_endian(out, query.nodes.size());
  for (auto node = query.nodes.rbegin(); node != query.nodes.rend(); ++node) {
    if (node->op == ts::Op::lexeme) {
      out.append({lexeme_node, static_cast<char>(node->weights), static_cast<char>(node->prefix)}).append(node->lexeme) += '\0';
      continue;
    }
    out.append(
        {operator_node, static_cast<char>(std::ranges::find(operators_from_one, node->op) - operators_from_one.begin() + 1)});
    if (node->op == ts::Op::phrase) put_big_endian(out, node->distance, 2);
  }
  return out;
}

std::string take_lexeme(Cut& in) {
  const size_t size = in.rest().find('\0');
  in.expect(size > 0 && size <= ts::lexeme_bytes_max && check_utf8(in.rest().substr(0, size)));
  return std::string{in.take(size + 1).substr(0, size)};
}

Result<ts::Vector> read_vector(Cut& in) {
  constexpr uint32_t entries_max = 1 << 20;
  const uint32_t count = in.number(4);
  in.expect(count < entries_max);
  std::vector<ts::Entry> entries;
  while (in.good() && entries.size() < count) {
    entries.push_back({take_lexeme(in)});
    for (uint32_t left = in.number(2); left > 0 && in.good(); --left) {
      const uint32_t both = in.number(2);
      const ts::Position position{static_cast<uint16_t>(both & ts::position_max), static_cast<ts::Weight>(both >> weight_shift)};
      in.expect(position.at > 0);
      entries.back().positions.push_back(position);
    }
  }
  return ts::Vector::of(std::move(entries));
}

ts::Node read_query_node(Cut& in) {
  const uint32_t kind = in.number(1), detail = in.number(1);
  if (kind == lexeme_node) {
    in.expect(detail < 16);
    const bool prefix = in.number(1) != 0;
    return {.lexeme = take_lexeme(in), .prefix = prefix, .weights = static_cast<uint8_t>(detail)};
  }
  in.expect(kind == operator_node && detail >= 1 && detail <= operators_from_one.size());
  if (!in.good()) return {};
  ts::Node node{.op = operators_from_one.at(detail - 1)};
  if (node.op == ts::Op::phrase) node.distance = static_cast<int>(in.number(2));
  in.expect(node.distance <= ts::distance_max);
  return node;
}

ts::Query read_query(Cut& in) {
  const uint32_t count = in.number(4);
  in.expect(count <= ts::nodes_max);
  ts::Query query;
  int missing = count > 0 ? 1 : 0;  // operands
  while (in.good() && query.nodes.size() < count) {
    in.expect(missing > 0);
    const ts::Op op = query.nodes.emplace_back(read_query_node(in)).op;
    missing += op == ts::Op::lexeme ? -1 : op == ts::Op::negation ? 0 : 1;
  }
  in.expect(missing == 0);
  std::ranges::reverse(query.nodes);
  return in.good() ? query : ts::Query{};
}

template <class Value>
SqlResult<std::string> text_of_search(const Result<Value>& value) {
  if (!value) return search_error(value.error());
  return value->text();
}

}  // namespace

SqlResult<std::string> search_text(std::string_view written, uint32_t type) {
  if (type == oid::regconfig) return text_of_search(ts::config_named(written));
  return type == oid::tsvector ? text_of_search(ts::Vector::parse(written)) : text_of_search(ts::Query::parse(written));
}

SqlResult<Bytes> search_bytes(std::string_view text, uint32_t type) {
  if (type == oid::tsvector) {
    const auto vector = ts::Vector::parse(text);
    return vector ? SqlResult<Bytes>{bytes_of_vector(*vector)} : search_error(vector.error());
  }
  if (type == oid::tsquery) {
    const auto query = ts::Query::parse(text);
    return query ? SqlResult<Bytes>{bytes_of_query(*query)} : search_error(query.error());
  }
  const auto config = ts::config_named(text);
  if (!config) return search_error(config.error());
  Bytes out;
  put_big_endian(out, config->oid);
  return out;
}

SqlResult<std::string> search_text_of_bytes(BytesView bytes, uint32_t type) {
  Cut in{bytes};
  auto text = type == oid::tsvector  ? text_of_search(read_vector(in))
              : type == oid::tsquery ? read_query(in).text()
                                     : search_text(std::to_string(in.number(4)), type);
  return in.done() ? text : refuse("22P03", "incorrect binary data format: no " + std::string{type_of(type).words});
}

}  // namespace ddb::pg
