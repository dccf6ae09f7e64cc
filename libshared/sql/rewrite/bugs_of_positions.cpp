// SQLite's bugs with positions, of which only the lower 32 bits would count.
#include <sqlite3.h>

#include "sql/parse/sqlite_error.hpp"
#include "sql/rewrite/bug_site.hpp"

namespace ddb::sql::bugs {

namespace {

constexpr int64_t position_max = 1'000'000'000;  // no text or array is longer
constexpr size_t position_digits = 10;

/// The JSON path with position_max in the place of each larger index.
std::string with_short_indexes(std::string_view path) {
  std::string out;
  const bool digits_are_index = sqlite3_libversion_number() < 3'045'000;  // behind ->; later they may be a label
  bool is_in_label = false;
  for (size_t at = 0; at < path.size(); ++at) {
    is_in_label = is_in_label != (path[at] == '"');
    const bool begins_index = !is_in_label && ((at == 0 && digits_are_index) || out.ends_with('[') || out.ends_with("[#-"));
    const size_t end = begins_index ? std::min(path.find_first_not_of("0123456789", at), path.size()) : at;
    const bool is_long = end > at && end - std::min(path.find_first_not_of('0', at), end) >= position_digits;
    if (is_long) out += std::to_string(position_max), at = end - 1;
    else out += path[at];
  }
  return out;
}

void give_position(sqlite3_context* context, int, sqlite3_value** arguments) {
  if (sqlite3_value_type(arguments[0]) == SQLITE_NULL) return;
  sqlite3_result_int64(context, std::clamp<int64_t>(sqlite3_value_int64(arguments[0]), -position_max, position_max));
}

/// With a length, a start far outside of the text may still reach into it.
void give_start(sqlite3_context* context, int count, sqlite3_value** arguments) {
  const int64_t start = sqlite3_value_int64(arguments[0]);
  if (start >= INT32_MIN && start <= INT32_MAX) return give_position(context, count, arguments);
  set_error(context, {SqlState::feature_not_supported, wrong_answer_to("substr() from a position beyond 32 bits")});
}

void give_path(sqlite3_context* context, int count, sqlite3_value** arguments) {
  if (sqlite3_value_type(arguments[0]) == SQLITE_INTEGER) return give_position(context, count, arguments);
  if (sqlite3_value_type(arguments[0]) != SQLITE_TEXT) return sqlite3_result_value(context, arguments[0]);
  const std::string path = with_short_indexes(reinterpret_cast<const char*>(sqlite3_value_text(arguments[0])));
  sqlite3_result_text64(context, path.data(), path.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

bool is_short_position(const BugSite& at, const SyntaxNode& position) {
  const SyntaxNode& value = position.unwrapped();
  if (value.is(NodeKind::literal)) {
    const Token& token = at.s.tokens[value.token];
    if (token.kind != TokenKind::string) return token.kind == TokenKind::integer && token.size < position_digits;
    return with_short_indexes(at.s.name(value.token)) == at.s.name(value.token);
  }
  const bool adds = (value.is(NodeKind::unary) || value.is(NodeKind::binary)) && at.s.is_any(value.token, {"+", "-"});
  if (!adds) return at.calls(value, {"instr", "length"});
  return std::ranges::all_of(value.children, [&](const SyntaxNode* one) { return is_short_position(at, *one); });
}

/// The function that has to bound this operand of the node; empty: it needs none.
std::string_view bound_of_operand(const BugSite& at, size_t place) {
  const auto is = [&](std::initializer_list<std::string_view> names) { return at.s.is_any(at.node.token, names); };
  std::string_view function;
  if (is({"substr", "substring", "round"})) function = place == 1 && at.node.children.size() == 3 ? "$start" : "$position";
  if (is({"->", "->>", "json_extract", "json_remove", "json_type", "json_array_length", "json_each", "json_tree", "jsonb_extract",
          "jsonb_remove"}) ||
      (place % 2 == 1 && is({"json_set", "json_insert", "json_replace", "jsonb_set", "jsonb_insert", "jsonb_replace"})))
    function = "$path";
  const SyntaxNode& operand = at.node[place];
  return function.empty() || !operand.is_expression() || is_short_position(at, operand) ? "" : function;
}

/// It only names an index, by the same words.
bool is_in_conflict_target(const BugSite& at) {
  const SyntaxNode& clause = at.node.clause();
  if (clause.is(NodeKind::where)) return at.s.is(clause.span.last, "DO");
  return clause.is(NodeKind::sort_term) && at.s.is(clause.parent->span.first - 2, "CONFLICT");
}

bool may_take_huge_position(const BugSite& at) {
  for (size_t place = 1; !at.is_translated && place < at.node.children.size(); ++place)
    if (!bound_of_operand(at, place).empty()) return !is_in_conflict_target(at);
  return false;
}

bool may_round_to_huge_position(const BugSite& at) { return at.calls(at.node, {"round"}) && may_take_huge_position(at); }

void bound_positions(const BugSite& at, Replacements& changes) {
  for (size_t place = 1; place < at.node.children.size(); ++place) {
    const std::string_view function = bound_of_operand(at, place);
    if (!function.empty()) changes.wrap(at.node[place], [function](const Subtree& own) { return build::call(function, {own}); });
  }
}

constexpr SqliteBug table_of_positions[] = {
    {"a position has 32 bits", 40, 54, 0, NodeKind::call, may_take_huge_position, bound_positions},
    {"a position has 32 bits", 40, 54, 0, NodeKind::binary, may_take_huge_position, bound_positions},
    {"a position has 32 bits", 40, 54, 0, NodeKind::table_call, may_take_huge_position, bound_positions},
    {"a position has 32 bits", 54, any_minor, 0, NodeKind::call, may_round_to_huge_position, bound_positions},
};

}  // namespace

constinit const std::span<const SqliteBug> of_positions{table_of_positions};

}  // namespace ddb::sql::bugs

namespace ddb::sql {

void add_remedy_functions(sqlite3* db) {
  const auto add = [&](const char* name, void (*function)(sqlite3_context*, int, sqlite3_value**)) {
    constexpr int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
    sqlite3_create_function_v2(db, name, 1, flags, nullptr, function, nullptr, nullptr, nullptr);
  };
  add("$position", bugs::give_position);
  add("$start", bugs::give_start);
  add("$path", bugs::give_path);
}

}  // namespace ddb::sql
