#include "pg/translate/locking_query.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/parse/scan.hpp"
#include "sql/catalog/row_security.hpp"

namespace ddb::pg {

namespace {

using sql::TokenKind;

/// A statement's tokens, in which parentheses are one step.
class LockingWords {
 public:
  explicit LockingWords(std::string_view text) : text_{text}, tokens_{scan(text)}, matches_(tokens_.size(), tokens_.size() - 1) {
    std::vector<size_t> open;
    for (size_t i = 0; i < last(); ++i) {
      if (symbol(i, "(")) open.push_back(i);
      if (!symbol(i, ")") || open.empty()) continue;
      matches_[i] = open.back();
      matches_[open.back()] = i;
      open.pop_back();
    }
  }

  size_t last() const { return tokens_.size() - 1; }
  std::string_view at(size_t i) const { return text_.substr(tokens_[i].offset, tokens_[i].size); }
  bool is(size_t i, std::string_view word) const {
    return i < last() && tokens_[i].kind == TokenKind::word && sql::equal_nocase(at(i), word);
  }
  template <size_t count>
  bool is(size_t i, const std::array<std::string_view, count>& words) const {
    return std::ranges::any_of(words, [&](std::string_view word) { return is(i, word); });
  }
  bool symbol(size_t i, std::string_view text) const {
    return i < last() && tokens_[i].kind == TokenKind::symbol && at(i) == text;
  }
  bool is_name(size_t i) const {
    return i < last() && (tokens_[i].kind == TokenKind::word || tokens_[i].kind == TokenKind::quoted);
  }
  size_t match(size_t i) const { return matches_[i]; }
  size_t next(size_t i) const { return symbol(i, "(") && match(i) != last() ? match(i) + 1 : i + 1; }
  /// The first of these from token i on, before `end`, outside parentheses; else `end`.
  template <size_t count>
  size_t find(size_t i, size_t end, const std::array<std::string_view, count>& words) const {
    while (i < end && !is(i, words)) i = next(i);
    return std::min(i, end);
  }
  std::string cut(size_t first, size_t end) const {
    return first >= end ? std::string{}
                        : std::string{text_.substr(tokens_[first].offset, tokens_[end - 1].end() - tokens_[first].offset)};
  }
  size_t offset(size_t i) const { return tokens_[i].offset; }
  size_t end_of(size_t i) const { return tokens_[i].end(); }

 private:
  std::string_view text_;
  Tokens tokens_;
  std::vector<size_t> matches_;
};

constexpr std::array<std::string_view, 4> after_order{"LIMIT", "OFFSET", "FETCH", "FOR"};

/// FOR UPDATE [OF a] SKIP LOCKED.
struct LockingClause {
  size_t first;
  size_t end;
  bool skips = false;
  bool shares = false;
  std::vector<std::string> of = {};
};

std::optional<LockingClause> clause_at(const LockingWords& w, size_t i, bool plain) {
  if (!w.is(i, "FOR")) return std::nullopt;
  LockingClause found{.first = i, .end = i + 1};
  found.shares = w.is(i + 1, "SHARE") || (w.is(i + 1, "KEY") && w.is(i + 2, "SHARE"));
  while (w.is(found.end, std::array<std::string_view, 5>{"NO", "KEY", "UPDATE", "SHARE", "OF"})) ++found.end;
  for (; w.is_name(found.end) && !w.is(found.end, std::array<std::string_view, 5>{"NOWAIT", "SKIP", "LIMIT", "OFFSET", "FOR"});
       ++found.end) {
    found.of.push_back(sql::unquote(w.at(found.end)));
    if (w.symbol(found.end + 1, ",")) ++found.end;
  }
  found.skips = w.is(found.end, "SKIP") && w.is(found.end + 1, "LOCKED");
  const bool minds = found.skips || w.is(found.end, "NOWAIT");
  if (minds == plain) return std::nullopt;
  found.end += found.skips ? 2 : minds ? 1 : 0;
  return found;
}

struct LockedSource {
  std::string table;
  std::string label;  // as columns are qualified by
};

/// The tables of a FROM, and an empty one for each other source.
std::vector<LockedSource> sources_of(const LockingWords& w, size_t first, size_t end) {
  static constexpr std::array<std::string_view, 9> no_alias{"JOIN",  "INNER",   "LEFT", "RIGHT", "FULL",
                                                            "CROSS", "NATURAL", "ON",   "USING"};
  std::vector<LockedSource> found;
  for (size_t i = first; i < end; i = w.next(i)) {
    if (i > first && !w.is(i - 1, "JOIN") && !w.symbol(i - 1, ",")) continue;
    size_t name = w.is(i, "ONLY") ? i + 1 : i;
    while (w.symbol(name + 1, ".")) name += 2;
    if (!w.is_name(name) || w.symbol(name + 1, "(")) {
      found.push_back({});
      continue;
    }
    const size_t alias = w.is(name + 1, "AS") ? name + 2 : name + 1;
    const bool named = alias < end && w.is_name(alias) && !w.is(alias, no_alias);
    found.push_back({sql::unquote(w.at(name)), std::string{w.at(named ? alias : name)}});
  }
  return found;
}

/// Those parts of the statement's WITH that the query may read.
SqlResult<std::string> with_before(const LockingWords& w, size_t query) {
  if (!w.is(0, "WITH")) return "";
  const size_t first = w.is(1, "RECURSIVE") ? 2 : 1;
  size_t end = first - 1;  // of them
  size_t i = first;
  for (bool body = false; i < query && !body; i = body ? i : w.next(i)) {
    body = w.is(i, std::array<std::string_view, 4>{"SELECT", "INSERT", "UPDATE", "DELETE"});
    if (body || w.symbol(i, ",")) end = i;
  }
  if (i == query) end = query;  // which is no part
  if (end < first) return "";
  for (size_t at = first; at < end; ++at)
    if (w.symbol(at, "(") && w.is(at + 1, std::array<std::string_view, 3>{"INSERT", "UPDATE", "DELETE"}))
      return refuse("0A000", "SKIP LOCKED and NOWAIT after a part of WITH that changes rows are not supported",
                    "lock the rows first");
  return w.cut(0, end) + " ";
}

}  // namespace

SqlResult<std::optional<LockingQuery>> LockingQuery::of(std::string_view statement, const sql::Schema& schema, bool plain) {
  const LockingWords w{statement};
  std::optional<LockingClause> clause;
  for (size_t i = 0; i < w.last() && !clause; ++i) clause = clause_at(w, i, plain);
  if (!clause) return std::nullopt;
  const std::string_view how = clause->skips ? "SKIP LOCKED" : "NOWAIT";
  const auto unsupported = [&](const std::string& what, const std::string& hint) {
    return refuse("0A000", fmt::format("{} {} is not supported", what, how), hint);
  };
  if (clause->shares && plain) return std::nullopt;

  size_t select = clause->first;
  while (select > 0 && !w.is(select, "SELECT")) {
    --select;
    if (w.symbol(select, ")") && w.match(select) > select) return refuse("42601", "syntax error at or near \")\"");
    if (w.symbol(select, ")")) select = w.match(select);
    else if (w.symbol(select, "(")) return refuse("42601", "syntax error: FOR UPDATE belongs to a SELECT");
  }
  size_t end = clause->end;
  while (end < w.last() && !w.symbol(end, ")")) end = w.next(end);
  if (w.find(select, end, std::array<std::string_view, 6>{"GROUP", "HAVING", "UNION", "EXCEPT", "INTERSECT", "WINDOW"}) < end ||
      w.is(select + 1, "DISTINCT"))
    return refuse("0A000", "FOR UPDATE is not allowed with GROUP BY, DISTINCT and UNION");

  LockingQuery out;
  out.skips_ = clause->skips;
  out.waits_ = plain;
  const size_t from = w.find(select, end, std::array<std::string_view, 1>{"FROM"});
  const size_t tail = w.find(from, end, after_order);
  const size_t order = w.find(from, tail, std::array<std::string_view, 1>{"ORDER"});
  const size_t where = w.find(from, order, std::array<std::string_view, 1>{"WHERE"});
  if (from + 1 >= where) return refuse("42601", "syntax error: FOR UPDATE wants rows of a table");

  std::vector<LockedSource> sources = sources_of(w, from + 1, where);
  if (!clause->of.empty())
    std::erase_if(sources, [&](const LockedSource& one) {
      return std::ranges::none_of(clause->of,
                                  [&](const std::string& name) { return sql::same_name(name, sql::unquote(one.label)); });
    });
  if (sources.size() != 1)
    return unsupported(sources.empty() ? "FOR UPDATE of what is not in FROM with" : "locking rows of several tables with",
                       "name one of them: FOR UPDATE OF t " + std::string{how});
  out.table_ = schema.find_table(sources.front().table);
  if (out.table_ == nullptr)
    return unsupported("locking rows of what is no table with", "name the table: FOR UPDATE OF t " + std::string{how});
  if (out.table_->prepends_tenant())
    out.tenant_ = sources.front().label + "." + sql::quote_name(out.table_->column(out.table_->group->tenant)->name);
  for (const sql::KeyColumn& key : out.table_->declared_key()) {
    const sql::Column* column = out.table_->column(key.column);
    out.keys_.push_back(sources.front().label + "." + (column == nullptr ? "rowid" : sql::quote_name(column->name)));
  }

  if (sql::RowSecurity::of(schema, out.table_->name).enabled) out.for_policies_ = " FOR UPDATE OF " + sources.front().label;

  auto with = with_before(w, select);
  if (!with) return std::unexpected(with.error());
  out.with_ = *std::move(with);
  out.items_ = w.cut(select + 1, from);
  out.from_ = w.cut(from, where);
  out.where_ = w.cut(where + 1, order);
  out.order_ = w.cut(order, tail);
  const auto amount = [&](size_t at, size_t behind) {
    return w.is(at, "ALL") ? std::string{"NULL"} : at >= behind ? std::string{"1"} : w.cut(at, behind);
  };
  for (size_t at = tail; at < end;) {
    const size_t next = std::min(w.find(at + 1, end, after_order), end);
    if (w.is(at, "LIMIT")) out.limit_ = amount(at + 1, next);
    if (w.is(at, "FETCH")) out.limit_ = amount(at + 2, w.find(at + 2, next, std::array<std::string_view, 2>{"ROW", "ROWS"}));
    if (w.is(at, "OFFSET")) out.offset_ = amount(at + 1, w.find(at + 1, next, std::array<std::string_view, 2>{"ROW", "ROWS"}));
    at = next;
  }
  out.before_ = statement.substr(0, w.end_of(where - 1));
  const size_t lock = clause->end - (clause->skips ? 2 : plain ? 0 : 1);  // SKIP LOCKED itself goes
  out.behind_ = std::string{order < lock ? statement.substr(w.offset(order), w.end_of(lock - 1) - w.offset(order)) : ""} +
                std::string{statement.substr(w.end_of(clause->end - 1))};
  return out;
}

bool LockingQuery::by_key() const {
  const LockingWords w{where_};
  return std::ranges::all_of(keys_, [&](const std::string& key) {
    const std::string name = sql::unquote(key.substr(key.rfind('.') + 1));
    for (size_t i = 0; i < w.last(); ++i)
      if (w.is_name(i) && w.symbol(i + 1, "=") && sql::same_name(sql::unquote(w.at(i)), name)) return true;
    return false;
  });
}

std::string LockingQuery::condition(size_t rows, size_t parameter) const {
  if (rows == 0) return "false";
  std::string out;
  if (keys_.size() == 1) {
    for (size_t row = 0; row < rows; ++row) out += fmt::format("{}${}", row == 0 ? "" : ", ", parameter + row);
    return rows == 1 ? fmt::format("{} = {}", keys_.front(), out) : fmt::format("{} IN ({})", keys_.front(), out);
  }
  for (size_t row = 0; row < rows; ++row) {
    out += row == 0 ? "" : " OR ";
    for (size_t i = 0; i < keys_.size(); ++i)
      out += fmt::format("{}{} = ${}", i == 0 ? "(" : " AND ", keys_[i], parameter + row * keys_.size() + i);
    out += ")";
  }
  return out;
}

std::string LockingQuery::candidates() const {
  std::string out = with_ + "SELECT " + (order_.empty() ? "" : items_ + ", ");
  if (!tenant_.empty()) out += tenant_ + " AS pg_tenant, ";
  for (size_t i = 0; i < keys_.size(); ++i) out += fmt::format("{} AS pg_key{}, ", keys_[i], i);
  return out + fmt::format("({})::bigint AS pg_limit, ({})::bigint AS pg_offset {}{}{} {}{}", limit_, offset_, from_,
                           where_.empty() ? "" : " WHERE ", where_, order_, for_policies_);
}

std::string LockingQuery::check(size_t parameter) const {
  return fmt::format("{}SELECT 1 {} WHERE {}{}{}", with_, from_, where_.empty() ? "" : "(" + where_ + ") AND ",
                     condition(1, parameter), for_policies_);
}

std::string LockingQuery::about(size_t rows, size_t parameter) const {
  return fmt::format("{} WHERE {}({}) {}", before_, where_.empty() ? "" : "(" + where_ + ") AND ", condition(rows, parameter),
                     behind_);
}

}  // namespace ddb::pg
