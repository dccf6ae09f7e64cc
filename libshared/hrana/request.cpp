#include "hrana/request.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <iterator>
#include <span>
#include <utility>

#include "codec/json.hpp"
#include "hrana/base64.hpp"

namespace ddb::hrana {

namespace {

// In the order of their enums.
constexpr std::array<std::string_view, 8> request_types{"close",    "execute",   "batch",     "sequence",
                                                        "describe", "store_sql", "close_sql", "get_autocommit"};
constexpr std::array<std::string_view, 6> condition_types{"ok", "error", "not", "and", "or", "is_autocommit"};
enum class ValueType : uint8_t { null, integer, real, text, blob };
constexpr std::array<std::string_view, 5> value_types{"null", "integer", "float", "text", "blob"};

/// Members may come in any order, and one that is null counts as absent.
class Decoder {
 public:
  explicit Decoder(std::string_view json) : size_{json.size()}, in_{json} {}

  Result<Body> body(Endpoint endpoint) {
    const std::string_view wanted = endpoint == Endpoint::pipeline ? "requests" : "batch";
    Body out;
    bool complete = false;
    object([&](std::string_view name) {
      if (name == "baton") out.baton = in_.string();
      else if (name != wanted) in_.skip();
      else if (endpoint == Endpoint::cursor) out.batch = batch();
      else in_.array([&] { out.requests.push_back(request()); });
      complete = complete || name == wanted;
    });
    require(complete, wanted);
    if (in_.ok() && in_.at_end()) return out;
    if (problem_.empty()) problem_ = "malformed JSON, or a value of the wrong type";
    return fail(Code::bad_data, problem_ + ", at byte " + std::to_string(size_ - in_.rest().size()), "see ddb-http(7)");
  }

 private:
  void refuse(std::string problem) {
    if (in_.ok()) problem_ = std::move(problem);
    in_.refuse();
  }

  void require(bool present, std::string_view member) {
    if (!present) refuse("\"" + std::string{member} + "\" is missing");
  }

  void object(const std::function<void(std::string_view name)>& member) {
    in_.object([&](std::string_view name) {
      if (!in_.null()) member(name);
    });
  }

  template <class Enum>
  Enum type(std::span<const std::string_view> names) {
    const auto found = std::ranges::find(names, in_.string());
    if (found != names.end()) return static_cast<Enum>(found - names.begin());
    std::string known;
    for (const std::string_view name : names) known.append(known.empty() ? "" : ", ").append(name);
    refuse("\"type\" must be one of " + known);
    return {};
  }

  /// The text of a number or a boolean.
  std::string_view literal() {
    if (std::string_view{"{[\""}.contains(in_.peek())) in_.refuse();
    const std::string_view before = in_.rest();
    in_.skip();
    return before.substr(0, before.size() - in_.rest().size());
  }

  bool boolean() {
    const std::string_view word = literal();
    if (word != "true" && word != "false") in_.refuse();
    return word == "true";
  }

  int32_t sql_id() {
    const int64_t id = in_.integer();
    if (!std::in_range<int32_t>(id)) refuse("\"sql_id\" must have 32 bits");
    return static_cast<int32_t>(id);
  }

  sql::Value value() {
    std::optional<ValueType> kind;
    std::optional<std::string> text, base64;
    bool quoted = false;
    object([&](std::string_view name) {
      if (name == "type") kind = type<ValueType>(value_types);
      else if (name == "base64") base64 = in_.string();
      else if (name != "value") in_.skip();
      else if (quoted = in_.peek() == '"'; quoted) text = in_.string();
      else text = literal();
    });
    require(kind.has_value(), "type");
    if (kind == ValueType::blob) return blob(base64);
    if (!kind || kind == ValueType::null) return {};
    require(text.has_value(), "value");
    if (!text) return {};
    if (kind == ValueType::integer) return integer(*text);
    if (quoted != (kind == ValueType::text)) refuse(quoted ? "a float must be a number" : "a text must be a string");
    if (kind == ValueType::real) return real(*text);
    return *std::move(text);
  }

  int64_t integer(const std::string& text) {
    int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc{} || end != text.data() + text.size()) refuse("an integer must be a whole number of 64 bits");
    return number;
  }

  /// strtod(), because 9e999 is infinity.
  double real(const std::string& text) {
    char* end = nullptr;
    const double number = std::strtod(text.c_str(), &end);
    if (end != text.data() + text.size()) refuse("a float must be a number");
    return number;
  }

  codec::Blob blob(const std::optional<std::string>& base64) {
    auto bytes = base64 ? from_base64(*base64) : std::nullopt;
    if (!bytes) refuse("a blob needs \"base64\", in that encoding");
    return {std::move(bytes).value_or("")};
  }

  sql::Parameter named_argument() {
    std::string name;
    std::optional<sql::Value> given;
    object([&](std::string_view member) {
      if (member == "name") name = in_.string();
      else if (member == "value") given = value();
      else in_.skip();
    });
    require(!name.empty(), "name");
    require(given.has_value(), "value");
    return {std::move(name), std::move(given).value_or(sql::Value{})};
  }

  void source_member(std::string_view name, SqlSource& source) {
    if (name == "sql") source.text = in_.string();
    else if (name == "sql_id") source.id = sql_id();
    else in_.skip();
  }

  Statement statement() {
    Statement out;
    std::vector<sql::Parameter> named;
    object([&](std::string_view name) {
      if (name == "args") in_.array([&] { out.arguments.push_back({"", value()}); });
      else if (name == "named_args") in_.array([&] { named.push_back(named_argument()); });
      else if (name == "want_rows") out.wants_rows = boolean();
      else source_member(name, out.sql);
    });
    std::ranges::move(named, std::back_inserter(out.arguments));
    return out;
  }

  /// `own_step`: the index of the step that has it.
  Condition condition(size_t own_step) {
    using Kind = Condition::Kind;
    std::optional<Kind> kind;
    std::optional<std::vector<Condition>> negated, listed;
    int64_t step_named = -1;
    object([&](std::string_view name) {
      if (name == "type") kind = type<Kind>(condition_types);
      else if (name == "step") step_named = in_.integer();
      else if (name == "cond") negated.emplace().push_back(condition(own_step));
      else if (name == "conds") in_.array([&, &all = listed.emplace()] { all.push_back(condition(own_step)); });
      else in_.skip();
    });
    require(kind.has_value(), "type");
    if (!kind || kind == Kind::is_autocommit) return {Kind::is_autocommit, 0, {}};
    if (kind == Kind::ok || kind == Kind::error) {
      if (step_named < 0 || std::cmp_greater_equal(step_named, own_step)) refuse("\"step\" must name an earlier step");
      return {*kind, static_cast<size_t>(step_named), {}};
    }
    auto& operands = kind == Kind::negation ? negated : listed;
    require(operands.has_value(), kind == Kind::negation ? "cond" : "conds");
    return {*kind, 0, std::move(operands).value_or(std::vector<Condition>{})};
  }

  Step step(size_t index) {
    Step out;
    bool complete = false;
    object([&](std::string_view name) {
      if (name == "condition") out.condition = condition(index);
      else if (name == "stmt") out.statement = statement(), complete = true;
      else in_.skip();
    });
    require(complete, "stmt");
    return out;
  }

  Batch batch() {
    Batch out;
    bool complete = false;
    object([&](std::string_view name) {
      if (name != "steps") return in_.skip();
      in_.array([&] { out.push_back(step(out.size())); });
      complete = true;
    });
    require(complete, "steps");
    return out;
  }

  Request request() {
    using Kind = Request::Kind;
    Request out;
    SqlSource source;
    bool has_type = false, has_statement = false, has_batch = false;
    object([&](std::string_view name) {
      if (name == "type") out.kind = type<Kind>(request_types), has_type = true;
      else if (name == "stmt") out.statement = statement(), has_statement = true;
      else if (name == "batch") out.batch = batch(), has_batch = true;
      else source_member(name, source);
    });
    require(has_type, "type");
    require(has_statement || out.kind != Kind::execute, "stmt");
    require(has_batch || out.kind != Kind::batch, "batch");
    require(source.text || out.kind != Kind::store_sql, "sql");
    require(source.id || (out.kind != Kind::store_sql && out.kind != Kind::close_sql), "sql_id");
    if (out.kind != Kind::execute) out.statement.sql = std::move(source);
    return out;
  }

  const size_t size_;
  codec::JsonReader in_;
  std::string problem_;  // the first one; empty: the reader found it
};

}  // namespace

std::string_view name_of(Request::Kind kind) { return request_types.at(static_cast<size_t>(kind)); }

Result<Body> decode_body(std::string_view json, Endpoint endpoint) { return Decoder{json}.body(endpoint); }

}  // namespace ddb::hrana
