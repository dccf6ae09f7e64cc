// A tsvector is sent as a count, then each lexeme with a count of its positions, which have the weight in their top two bits.
// A tsquery is sent as a count, then its nodes from the last to the first.
#include "pg/type/search.hpp"

#include <algorithm>
#include <array>

#include "pg/type/types.hpp"
#include "pg/type/values.hpp"
#include "sql/tsearch/query.hpp"

namespace ddb::pg {

namespace {

namespace ts = sql::tsearch;

constexpr int weight_shift = 14;
constexpr char lexeme_node = 1, operator_node = 2;
constexpr std::array operators_from_one{ts::Op::negation, ts::Op::both, ts::Op::either, ts::Op::phrase};

std::unexpected<SqlError> search_error(const Error& error) {
  return refuse(std::string{sqlstate_of(error.message)}, error.message, error.hint);
}

template <int size>
void put_unsigned(Bytes& out, size_t number) {
  for (int shift = 8 * (size - 1); shift >= 0; shift -= 8) out += static_cast<char>(number >> shift);
}

Bytes bytes_of_vector(const ts::Vector& vector) {
  Bytes out;
  put_unsigned<4>(out, vector.entries().size());
  for (const auto& [lexeme, positions] : vector.entries()) {
    out.append(lexeme) += '\0';
    put_unsigned<2>(out, positions.size());
    for (const auto& [at, weight] : positions) put_unsigned<2>(out, size_t{weight} << weight_shift | at);
  }
  return out;
}

Bytes bytes_of_query(const ts::Query& query) {
  Bytes out;
  put_unsigned<4>(out, query.nodes.size());
  for (auto node = query.nodes.rbegin(); node != query.nodes.rend(); ++node) {
    if (node->op == ts::Op::lexeme) {
      out.append({lexeme_node, static_cast<char>(node->weights), static_cast<char>(node->prefix)}).append(node->lexeme) += '\0';
      continue;
    }
    out.append(
        {operator_node, static_cast<char>(std::ranges::find(operators_from_one, node->op) - operators_from_one.begin() + 1)});
    if (node->op == ts::Op::phrase) put_unsigned<2>(out, static_cast<size_t>(node->distance));
  }
  return out;
}

/// Once something is wrong, it gives zeros and empty texts.
class SearchReader {
 public:
  explicit SearchReader(BytesView bytes) : rest_{bytes} {}

  bool ok() const { return ok_; }
  bool at_end() const { return ok_ && rest_.empty(); }
  void expect(bool holds) { ok_ = ok_ && holds; }

  uint32_t number(size_t size) {
    expect(rest_.size() >= size);
    if (!ok_) return 0;
    uint32_t out = 0;
    for (const char byte : rest_.substr(0, size)) out = out << 8 | static_cast<uint8_t>(byte);
    rest_.remove_prefix(size);
    return out;
  }

  std::string lexeme() {
    const size_t size = rest_.find('\0');
    expect(size > 0 && size <= ts::lexeme_bytes_max && check_utf8(rest_.substr(0, size)));
    if (!ok_) return {};
    std::string out{rest_.substr(0, size)};
    rest_.remove_prefix(size + 1);
    return out;
  }

 private:
  BytesView rest_;
  bool ok_ = true;
};

Result<ts::Vector> read_vector(SearchReader& in) {
  constexpr uint32_t entries_max = 1 << 20;
  const uint32_t count = in.number(4);
  in.expect(count < entries_max);
  std::vector<ts::Entry> entries;
  while (in.ok() && entries.size() < count) {
    entries.push_back({in.lexeme()});
    for (uint32_t left = in.number(2); left > 0 && in.ok(); --left) {
      const uint32_t both = in.number(2);
      const ts::Position position{static_cast<uint16_t>(both & ts::position_max), static_cast<ts::Weight>(both >> weight_shift)};
      in.expect(position.at > 0);
      entries.back().positions.push_back(position);
    }
  }
  return ts::Vector::of(std::move(entries));
}

ts::Node read_query_node(SearchReader& in) {
  const uint32_t kind = in.number(1), detail = in.number(1);
  if (kind == lexeme_node) {
    in.expect(detail < 16);
    const bool prefix = in.number(1) != 0;
    return {.lexeme = in.lexeme(), .prefix = prefix, .weights = static_cast<uint8_t>(detail)};
  }
  in.expect(kind == operator_node && detail >= 1 && detail <= operators_from_one.size());
  if (!in.ok()) return {};
  ts::Node node{.op = operators_from_one.at(detail - 1)};
  if (node.op == ts::Op::phrase) node.distance = static_cast<int>(in.number(2));
  in.expect(node.distance <= ts::distance_max);
  return node;
}

ts::Query read_query(SearchReader& in) {
  const uint32_t count = in.number(4);
  in.expect(count <= ts::nodes_max);
  ts::Query query;
  int missing = count > 0 ? 1 : 0;  // operands
  while (in.ok() && query.nodes.size() < count) {
    in.expect(missing > 0);
    const ts::Op op = query.nodes.emplace_back(read_query_node(in)).op;
    missing += op == ts::Op::lexeme ? -1 : op == ts::Op::negation ? 0 : 1;
  }
  in.expect(missing == 0);
  std::ranges::reverse(query.nodes);
  return in.ok() ? query : ts::Query{};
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
  put_unsigned<4>(out, config->oid);
  return out;
}

SqlResult<std::string> search_text_of_bytes(BytesView bytes, uint32_t type) {
  SearchReader in{bytes};
  auto text = type == oid::tsvector  ? text_of_search(read_vector(in))
              : type == oid::tsquery ? read_query(in).text()
                                     : search_text(std::to_string(in.number(4)), type);
  return in.at_end() ? text : refuse("22P03", "incorrect binary data format: no " + std::string{type_of(type).words});
}

}  // namespace ddb::pg
