// Queries: where columns come from, what becomes of results, and in which order NULLs stand.
#include <algorithm>
#include <array>
#include <utility>

#include "pg/query/lateral.hpp"
#include "pg/query/type_rules.hpp"
#include "pg/translate/translate.hpp"
#include "pg/translate/translator.hpp"
#include "pg/translate/typing.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/system_relations.hpp"
#include "pg/type/values.hpp"

namespace ddb::pg {

using sql::TokenKind;

namespace {

constexpr std::array<std::string_view, 34> no_alias{
    "FROM",  "WHERE",  "GROUP",     "HAVING", "ORDER",       "LIMIT", "OFFSET", "FETCH",  "FOR",
    "UNION", "EXCEPT", "INTERSECT", "WINDOW", "RETURNING",   "ON",    "USING",  "JOIN",   "LEFT",
    "RIGHT", "FULL",   "INNER",     "CROSS",  "NATURAL",     "SET",   "VALUES", "SELECT", "WITH",
    "AS",    "INTO",   "INDEXED",   "NOT",    "TABLESAMPLE", "DO",    "AND"};

/// None: there is no such catalog, or it has another name to SQL here.
std::vector<NamedKind> columns_of_catalog(std::string_view name) {
  std::vector<NamedKind> out;
  if (const SystemRelation* const found = find_system_relation(sql::to_lower(name)))
    for (const auto& [column, type] : found->columns) out.push_back({std::string{column}, {.type = type, .derived = true}});
  return out;
}

}  // namespace

SqlResult<bool> Typing::read() {
  statement();
  if (error_) return std::unexpected(*std::move(error_));
  if (t_.is(0, "EXPLAIN")) columns_.clear();  // a plan has its own
  // indisunique = 'f' and its like Translator::label() writes, in any statement: each token gives way once.
  std::erase_if(changes_, [this](const Change& change) {
    const bool letter = t_.at(change.first) == "'f'" || t_.at(change.first) == "'t'";
    return letter && change.first > 1 && t_.symbol(change.first - 1, "=") &&
           std::ranges::any_of(std::array{"indisprimary", "indisunique", "attisdropped"},
                               [&](const char* flag) { return t_.named(change.first - 2, flag); });
  });
  return ok_ && at_ == t_.last();
}

void Typing::statement() {
  Use use = Use::shown;
  if (accept("EXPLAIN")) {
    if (symbol("(") && !t_.begins_query(at_ + 1)) at_ = t_.match(at_) + 1;
    while (accept("ANALYZE") || accept("VERBOSE") || accept("QUERY") || accept("PLAN") || accept("ROUTE")) {
    }
  }
  if (word("DECLARE")) {
    while (at_ < t_.last() && !word("FOR")) ++at_;
    ++at_;
  } else if (word("COPY") && t_.symbol(1, "(")) {
    at_ = 2;
    Query found = query(Use::shown, nullptr);
    expect(symbol(")"));
    at_ = t_.last();
    if (found.known) columns_ = std::move(found.columns);
    return;
  } else if (word("CREATE")) {
    const size_t as = t_.find_word(0, "AS");
    bool view = false;
    for (size_t i = 0; i < as; ++i) view = view || t_.is(i, "VIEW");
    if (t_.is(as + 1, "MATERIALIZED")) expect(false);
    use = view ? Use::inner : Use::plain;
    at_ = as + 1;
  }
  with(nullptr);
  if (word("INSERT") || word("REPLACE")) return insert();
  if (word("UPDATE")) return update();
  if (word("DELETE")) return erase();
  expect(word("SELECT") || word("VALUES") || symbol("(") || word("TABLE"));
  Query found = query(use, nullptr);
  if (found.known && use == Use::shown) columns_ = std::move(found.columns);
}

/// WITH [RECURSIVE] a [(b, c)] AS [[NOT] MATERIALIZED] (...), ...
void Typing::with(const Scope* outer) {
  if (!accept("WITH")) return;
  const bool recursive = accept("RECURSIVE");
  do {
    Source source{.name = name(), .columns = {}};
    std::vector<std::string> names;
    if (accept_symbol("(")) {
      do names.push_back(name());
      while (accept_symbol(","));
      expect(accept_symbol(")"));
    }
    expect(accept("AS"));
    accept("NOT"), accept("MATERIALIZED");
    expect(accept_symbol("("));
    if (word("INSERT") || word("UPDATE") || word("DELETE")) {
      returned_ = Query{};
      word("INSERT") ? insert() : word("UPDATE") ? update() : erase();
      expect(accept_symbol(")"));
      for (size_t i = 0; i < names.size() && i < returned_->columns.size(); ++i) returned_->columns[i].name = names[i];
      source.columns = std::move(returned_->columns);
      source.known = returned_->known;
      returned_.reset();
      common_.push_back(std::move(source));
      continue;
    }
    expect(word("SELECT") || word("VALUES") || word("WITH") || symbol("("));
    if (recursive) {
      for (const auto& one : names) source.columns.push_back({one, {}});
      source.known = false;
      common_.push_back(source);
      const size_t begin = at_;  // what it begins with tells the types of its own columns
      ++silent_;
      Query first = query(Use::plain, outer);
      --silent_;
      at_ = begin;
      for (size_t i = 0; i < names.size() && i < first.columns.size(); ++i) first.columns[i].name = names[i];
      common_.back().columns = std::move(first.columns);
      common_.back().known = first.known;
    }
    Query found = query(recursive ? Use::plain : Use::inner, outer);
    expect(accept_symbol(")"));
    for (size_t i = 0; i < names.size() && i < found.columns.size(); ++i) found.columns[i].name = names[i];
    if (recursive) common_.pop_back();
    source.columns = std::move(found.columns);
    source.known = found.known;
    common_.push_back(std::move(source));
  } while (ok_ && accept_symbol(","));
}

/// A SELECT, or several that are combined, with their order and limits.
Typing::Query Typing::query(Use use, const Scope* outer, const Target& target) {
  if (depth_ == 100) return ok_ = false, Query{};  // within each other: the stack is small
  ++depth_;
  const size_t known = common_.size();
  with(outer);
  const auto combines = [&](size_t i) { return word(i, "UNION") || word(i, "EXCEPT") || word(i, "INTERSECT"); };
  bool several = false;
  bool unites = false;  // rows that differ: SQLite sorts them so, with NULL before all else
  for (size_t i = at_; i < t_.last() && !t_.symbol(i, ")") && t_.tokens_[i].kind != TokenKind::semicolon; ++i) {
    several = several || combines(i);
    unites = unites || (word(i, "UNION") && !word(i + 1, "ALL"));
    if (t_.symbol(i, "(")) i = t_.match(i);
  }
  // Of several each has to know what the others are.
  std::vector<Merged> merged;
  if (several && (use == Use::shown || use == Use::inner)) {
    const size_t begin = at_;
    ++silent_;
    const Query found = branches(Use::plain, outer, target);
    --silent_;
    at_ = begin;
    for (const auto& [name, kind] : found.columns) {
      const bool padded = use == Use::shown && kind.type == oid::bpchar && kind.modifier < 0;  // each by its own length
      merged.push_back(!found.known                    ? Merged::plain
                       : kind.type == oid::numeric     ? Merged::exact
                       : padded                        ? Merged::padded
                       : kind.type == oid::timestamp   ? Merged::timestamp
                       : kind.type == oid::timestamptz ? Merged::timestamptz
                                                       : Merged::plain);
    }
  }
  std::vector<Merged> of_outer = std::exchange(merged_, merged);
  Query out = branches(several && use != Use::stored ? Use::plain : use, outer, target);
  merged_ = std::move(of_outer);
  for (size_t i = 0; i < merged.size() && i < out.columns.size(); ++i) out.columns[i].kind.exact = merged[i] == Merged::exact;
  Scope results{.sources = {}, .outer = outer, .results = &out.columns};
  results.sources.push_back({.name = "", .columns = out.columns, .known = false});
  if (several && use == Use::shown && unites && !word("ORDER")) nulls_last(out);
  if (several && word("ORDER")) order_by(results);
  for (bool next = true; ok_ && next;) {
    next = accept("LIMIT") || accept("OFFSET");
    if (next && !accept("ALL")) {
      Part amount = expression(results);
      note(amount, oid::int8);
    }
    next = next || accept("ROW") || accept("ROWS") || accept_symbol(",");
    if (next && t_.symbol(at_ - 1, ",")) (void)expression(results);
    if (accept("FETCH")) {
      next = accept("FIRST") || accept("NEXT");
      if (!word("ROW") && !word("ROWS")) (void)expression(results);
      if (!accept("ROW")) accept("ROWS");
      expect(accept("ONLY"));
    }
    if (accept("FOR")) {
      while (at_ < t_.last() && !symbol(")") && !word("LIMIT") && !word("OFFSET")) ++at_;
      next = true;
    }
  }
  common_.resize(known);
  --depth_;
  return out;
}

/// SQLite takes the first row of several where a query stands for a value. Of a column of the query's own tables, which nothing has put
/// together, tokens [first, from) are all that it gives.
void Typing::one_row_alone(const Scope& scope, size_t first, size_t from) {
  static constexpr std::array<std::string_view, 9> sure{"GROUP",  "HAVING",    "LIMIT",  "FETCH", "UNION",
                                                        "EXCEPT", "INTERSECT", "OFFSET", "ORDER"};
  const size_t behind = word(from - 2, "AS") ? from - 2 : from;
  const bool qualified = behind == first + 3 && t_.symbol(first + 1, ".");
  if (t_.is(0, "CREATE") || word(first - 1, "DISTINCT") || (behind != first + 1 && !qualified) || !t_.is_name(behind - 1)) return;
  for (size_t i = from; i < t_.last() && !t_.symbol(i, ")"); i = t_.symbol(i, "(") ? t_.match(i) + 1 : i + 1)
    if (std::ranges::any_of(sure, [&](auto one) { return word(i, one); })) return;
  const std::string table = qualified ? sql::unquote(t_.at(first)) : std::string{}, column = sql::unquote(t_.at(behind - 1));
  const bool own = std::ranges::any_of(scope.sources, [&](const Source& source) {
    return (table.empty() || sql::same_name(source.name, table)) &&
           std::ranges::any_of(source.columns, [&](const NamedKind& one) { return sql::same_name(one.name, column); });
  });
  if (own) wrap({.first = first, .last = behind}, "pg_sole(", ")");
}

/// Behind the last branch of a UNION that says no order.
void Typing::nulls_last(const Query& found) {
  std::string keys;
  for (size_t i = 0; i < found.columns.size(); ++i)
    keys += (i == 0 ? " ORDER BY " : ", ") + std::to_string(i + 1) + " NULLS LAST";
  const bool nullable = std::ranges::any_of(found.columns, [](const NamedKind& one) { return one.kind.nullable; });
  if (found.known && nullable) wrap({.first = at_ - 1, .last = at_}, "", keys);
}

/// SELECT ... UNION SELECT ...
Typing::Query Typing::branches(Use use, const Scope* outer, const Target& target) {
  const std::vector<Merged> merged = merged_;
  Query out = select(use, outer, target);
  while (ok_ && (accept("UNION") || accept("EXCEPT") || accept("INTERSECT"))) {
    if (!accept("ALL")) accept("DISTINCT");
    merged_ = merged;
    const Query next = select(use, outer, target, true);
    out.known = out.known && next.known && next.columns.size() == out.columns.size();
    for (size_t i = 0; out.known && i < out.columns.size(); ++i) {
      Kind& kind = out.columns[i].kind;
      const Kind& more = next.columns[i].kind;
      kind = {.type = common_type(kind.type, more.type),
              .modifier = kind.type == more.type && kind.modifier == more.modifier ? kind.modifier : -1,
              .nullable = kind.nullable || more.nullable};
    }
  }
  return out;
}

size_t Typing::find_from() const {
  static constexpr std::array<std::string_view, 12> ends{"WHERE", "GROUP", "HAVING", "ORDER",     "LIMIT",  "OFFSET",
                                                         "FETCH", "UNION", "EXCEPT", "INTERSECT", "WINDOW", "RETURNING"};
  for (size_t i = at_; i < t_.last() && !t_.symbol(i, ")"); ++i) {
    if (t_.symbol(i, "(") || t_.symbol(i, "[")) i = t_.match(i);
    else if (word(i, "FROM") && !word(i - 1, "DISTINCT")) return i;
    else if (std::ranges::any_of(ends, [&](auto end) { return word(i, end); })) return t_.last();
  }
  return t_.last();
}

Typing::Query Typing::select(Use use, const Scope* outer, const Target& target, bool later) {
  Query out;
  const bool for_value = std::exchange(for_value_, false) && !later;
  const std::vector<Merged> merged = std::exchange(merged_, {});  // of this one's columns, not of queries within it
  if (symbol("(")) {
    const size_t close = t_.match(at_++);
    if (std::ranges::count(merged, Merged::exact) > 0) expect(false);
    out = query(use, outer, target);
    expect(at_ == close);
    at_ = close + 1;
    return out;
  }
  if (word("VALUES")) return merged_ = merged, values(use, outer, target);
  Scope scope{.sources = {}, .outer = outer};
  if (accept("TABLE")) {
    const Source one = source_of(name());
    return {one.columns, one.known};
  }
  expect(accept("SELECT"));
  if (accept("DISTINCT")) {
    if (word("ON")) expect(false);
  } else {
    accept("ALL");
  }
  const size_t first = at_;
  const size_t from_at = find_from();
  if (from_at != t_.last()) {
    at_ = from_at + 1;
    from(scope);
  }
  const size_t behind = from_at == t_.last() ? 0 : at_;
  at_ = first;
  merged_ = merged;
  if (ok_) items(out, use, scope, target);
  if (behind > 0) {
    expect(at_ == from_at);
    at_ = behind;
  }
  if (ok_ && for_value && from_at != t_.last()) one_row_alone(scope, first, from_at);
  const auto one = [&] {
    Part part = expression(scope);
    decides(part);
  };
  if (ok_ && accept("WHERE")) one();
  if (ok_ && accept("GROUP")) {
    expect(accept("BY"));
    if (word("ROLLUP") || word("CUBE") || word("GROUPING")) expect(false);
    do {
      Part part = expression(scope);
      if (part.kind.type == oid::jsonb) formed(part, part, false);
      sort(part);
    } while (ok_ && accept_symbol(","));
  }
  if (ok_ && accept("HAVING")) one();
  while (ok_ && (accept("WINDOW") || (t_.symbol(at_, ",") && word(at_ + 2, "AS")))) {
    accept_symbol(",");
    (void)name();
    expect(accept("AS") && symbol("("));
    if (ok_) window(scope);
  }
  scope.results = &out.columns;
  scope.sure = out.known;
  if (ok_ && !later && word("ORDER")) order_by(scope);  // behind UNION it is of all
  return out;
}

/// By its value, whatever its text is.
void Typing::sort(Part& part) {
  const uint32_t element = type_of(part.kind.type).element;  // texts and numbers the order itself compares
  if (element != oid::unknown && !is_text(element) && !is_integer(element) && !is_real(element) && element != oid::numeric)
    formed(part, part, false);
  if (part.kind.exact) wrap(part, "", " COLLATE decimal");
  else if (const std::string order = collation_of(part.kind); !order.empty()) wrap(part, "", " COLLATE " + order);
  else settle(part);
}

void Typing::finish(Part& part, Use use) {
  if (part.form == Form::row) return as_record(part);
  const bool unnested = part.name == "unnest" && texts_.contains(part.first);  // which goes elsewhere, as it is
  if (use == Use::plain || unnested) return settle(part);
  if (use == Use::shown && part.shown != nullptr) return call(part, part.shown), void(part.kind = {.type = oid::text});
  if (part.form == Form::number && part.kind.type == oid::numeric) exactly(part);
  if (use == Use::shown && !part.padded.empty()) with_spaces(part);
  sort(part);
}

/// What * is of two tables that share columns: these come first. Empty: SQLite has the same order.
std::string Typing::shared_first(const Scope& scope) {
  if (scope.sources.size() != 2 || scope.sources[1].shared.empty()) return {};
  const Source& left = scope.sources[0];
  const Source& right = scope.sources[1];
  if (!left.known || !right.known || left.name.empty() || right.name.empty()) return {};
  const auto is_shared = [&](const std::string& column) {
    return std::ranges::any_of(right.shared, [&](const std::string& one) { return sql::same_name(one, column); });
  };
  bool same = right.shared.size() <= left.columns.size();
  for (size_t i = 0; same && i < right.shared.size(); ++i) same = sql::same_name(left.columns[i].name, right.shared[i]);
  if (same) return {};
  std::string out;
  for (const std::string& one : right.shared) out += (out.empty() ? "" : ", ") + sql::quote_name(one);
  for (const Source* source : {&left, &right})
    for (const NamedKind& column : source->columns)
      if (!is_shared(column.name)) out += ", " + sql::quote_name(source->name) + "." + sql::quote_name(column.name);
  return out;
}

void Typing::items(Query& out, Use use, const Scope& scope, const Target& target) {
  const std::vector<Merged> merged = std::exchange(merged_, {});
  const bool distinct = word(at_ - 1, "DISTINCT");
  const auto merged_as = [&](size_t i) { return i < merged.size() ? merged[i] : Merged::plain; };
  do {
    const size_t first = at_;
    const std::string table = t_.is_name(at_) && t_.symbol(at_ + 1, ".") && t_.symbol(at_ + 2, "*") ? name() : "";
    accept_symbol(".");
    if (accept_symbol("*")) {
      expect(std::ranges::count(merged, Merged::exact) == 0);
      if (const std::string list = table.empty() ? shared_first(scope) : ""; !list.empty()) change(at_ - 1, at_, list);
      for (const Source& source : scope.sources) {
        if (!table.empty() && !sql::same_name(source.name, table)) continue;
        out.known = out.known && source.known && !source.merged;
        out.columns.insert(out.columns.end(), source.columns.begin(), source.columns.end());
      }
      continue;
    }
    at_ = item_ = first;
    Part part = expression(scope);
    item_ = SIZE_MAX;
    if (!ok_) return;
    if (distinct && part.kind.type == oid::jsonb) formed(part, part, false);
    const size_t place = out.columns.size();
    const size_t wraps = wraps_.size();
    if (use == Use::stored && place < target.size() && target[place] != nullptr) store(part, *target[place]);
    else if (merged_as(place) == Merged::exact) exactly(part), wrap(part, "", " COLLATE decimal");
    else if (merged_as(place) == Merged::padded) with_spaces(part);
    else if (merged_as(place) == Merged::timestamp) as_moment(part, oid::timestamp);
    else if (merged_as(place) == Merged::timestamptz) as_moment(part, oid::timestamptz);
    else finish(part, use == Use::stored ? Use::plain : use);
    std::string called = part.name;
    const bool named =
        word("AS") || (t_.is_name(at_) && std::ranges::none_of(no_alias, [&](auto clause) { return word(clause); }));
    if (named) {
      accept("AS");
      called = name();
    } else if (part.renamed || (use == Use::inner && part.form != Form::column && called != "?column?") ||
               (returned_ && part.form == Form::column && wraps_.size() > wraps)) {
      wrap(part, "", " AS " + sql::quote_name(called));
    }
    if (part.kind.type == oid::unknown && part.form == Form::text) part.kind.type = oid::text;
    out.columns.push_back({std::move(called), part.kind});
  } while (ok_ && accept_symbol(","));
}

Typing::Query Typing::values(Use use, const Scope* outer, const Target& target) {
  const std::vector<Merged> merged = std::exchange(merged_, {});
  const Scope scope{.sources = {}, .outer = outer};
  Query out;
  std::vector<std::vector<Part>> given;  // by column
  expect(accept("VALUES"));
  do {
    if (use == Use::stored) records_.insert(at_);
    expect(accept_symbol("("));
    for (size_t i = 0; ok_; ++i) {
      Part part = expression(scope);
      if (i == out.columns.size()) out.columns.push_back({"column" + std::to_string(i + 1), {.nullable = false}});
      given.resize(out.columns.size());
      if (use == Use::stored && i < target.size() && target[i] != nullptr) store(part, *target[i]);
      else given[i].push_back(part);
      Kind& kind = out.columns[i].kind;
      kind.type = common_type(kind.type, part.form == Form::text ? uint32_t{oid::text} : part.kind.type);
      kind.nullable = kind.nullable || part.kind.nullable;
      if (!accept_symbol(",")) break;
    }
    expect(accept_symbol(")"));
  } while (ok_ && accept_symbol(","));
  for (size_t i = 0; i < given.size(); ++i) {
    Kind& kind = out.columns[i].kind;
    const bool wanted = i < merged.size() && merged[i] == Merged::exact;
    kind.exact = kind.type == oid::numeric && !given[i].empty();
    for (Part& part : given[i]) {
      if (!wanted && !kind.exact) settle(part), as_moment(part, kind.type);
      else exactly(part), wrap(part, "", " COLLATE decimal");
    }
  }
  return out;
}

// FROM.

Typing::Source Typing::source_of(const sql::Table& table, std::string name) {
  Source out{.name = std::move(name), .columns = {}, .type = type_of_composite(table.name)};
  for (const sql::Column& column : table.columns) {
    const bool key = std::ranges::any_of(table.primary_key, [&](const sql::KeyColumn& part) { return part.column == column.id; });
    const bool filled = column.not_null || (key && (table.rowid_alias == column.id || !table.has_rowid()));
    Kind kind = kind_of(declaration_of(table, column), !filled);
    kind.table = table.id;
    kind.place = static_cast<int16_t>(out.columns.size() + 1);
    out.columns.push_back({column.name, kind});
  }
  return out;
}

Typing::Source Typing::derived(Source source) {
  for (NamedKind& column : source.columns) column.kind.derived = true;
  return source;
}

Typing::Source Typing::source_of(const std::string& name) {
  const auto common =
      std::ranges::find_if(common_.rbegin(), common_.rend(), [&](const Source& one) { return sql::same_name(one.name, name); });
  if (common != common_.rend()) return derived(*common);
  if (const sql::Table* table = schema_.find_table(name)) return source_of(*table, name);
  Source out{.name = name, .columns = {}, .known = false};
  const sql::View* view = schema_.find_view(name);
  if (view == nullptr) {
    std::vector<NamedKind> columns = columns_of_catalog(name);
    if (!columns.empty()) out.columns = std::move(columns), out.known = true;
  }
  if (view == nullptr || depth_ > 20) return out;
  const Translator text{view->sql, &schema_};
  Typing inside{text, schema_};
  inside.depth_ = depth_ + 10;
  inside.reads_stored_ = true;
  inside.at_ = text.find_word(0, "AS") + 1;
  Query found = inside.query(Use::inner, nullptr);
  if (inside.ok_ && inside.at_ == text.last() && found.known) out.columns = std::move(found.columns), out.known = true;
  if (out.known && !reads_stored_) types_as_written(*view, out);
  return derived(std::move(out));
}

/// SQLite's words tell which numbers are exact, and not the type of all else: those of the view's maker do.
void Typing::types_as_written(const sql::View& view, Source& stored) const {
  const std::string query = kept_query(view);
  const auto written = query.empty() ? SqlResult<Translation>{Translation::none("")} : Translation::by_tokens(query, &schema_);
  if (!written || written->columns().size() != stored.columns.size()) return;
  for (size_t i = 0; i < stored.columns.size(); ++i) {
    Kind& kind = stored.columns[i].kind;
    const bool exact = kind.exact;
    kind = written->columns()[i].kind;
    kind.exact = exact;
  }
}

void Typing::from(Scope& scope) {
  do joined(scope);
  while (ok_ && accept_symbol(","));
}

void Typing::joined(Scope& scope) {
  const size_t begin = scope.sources.size();
  source(scope);
  const auto may_lack = [&](size_t first, size_t last) {
    for (size_t i = first; i < last; ++i) {
      scope.sources[i].lacking = true;
      for (NamedKind& column : scope.sources[i].columns) column.kind.nullable = true;
    }
  };
  while (ok_) {
    const bool natural = accept("NATURAL");
    const bool left = accept("LEFT");
    const bool right = !left && accept("RIGHT");
    const bool full = !left && !right && accept("FULL");
    accept("OUTER");
    if (!accept("INNER")) accept("CROSS");
    if (!accept("JOIN")) return expect(!natural && !left && !right && !full);
    const size_t before = scope.sources.size();
    source(scope);
    if (left || full) may_lack(before, scope.sources.size());
    if (right || full) may_lack(begin, before);
    if (natural && !scope.sources.empty()) {
      Source& last = scope.sources.back();
      last.merged = true;
      const auto has = [](const Source& source, const std::string& wanted) {
        return std::ranges::any_of(source.columns, [&](const NamedKind& one) { return sql::same_name(one.name, wanted); });
      };
      for (const NamedKind& column : scope.sources[begin].columns)
        if (has(last, column.name)) last.shared.push_back(column.name);
    }
    if (accept("ON")) {
      Part condition = expression(scope);
      settle(condition);
    } else if (accept("USING")) {
      expect(symbol("("));
      std::vector<std::string> shared;
      for (const size_t close = t_.match(at_); ok_ && at_ < close;) {
        ++at_;
        shared.push_back(name());
      }
      expect(accept_symbol(")"));
      if (!scope.sources.empty()) scope.sources.back().merged = true, scope.sources.back().shared = std::move(shared);
    }
  }
}

/// See lateral.hpp. Tokens `word` and `close`: LATERAL, and the query's last parenthesis.
void Typing::make_lateral(const Source& query, size_t word, size_t close) {
  expect(query.known && !query.columns.empty());
  std::vector<std::string> columns;
  for (const NamedKind& column : query.columns) columns.push_back(column.name);
  change(word, word + 1, lateral_open(columns));
  wrap({.first = close, .last = close + 1}, "", lateral_close(columns.size()));
}

void Typing::source(Scope& scope) {
  const size_t begin = at_;
  accept("LATERAL");
  accept("ONLY");
  Source found;
  size_t lateral = 0;  // the last parenthesis of a query behind LATERAL; zero: there is none
  const bool query_inside = symbol("(") && (word(at_ + 1, "SELECT") || word(at_ + 1, "WITH") || word(at_ + 1, "VALUES") ||
                                            (t_.symbol(at_ + 1, "(") && word(at_ + 2, "SELECT")));
  if (query_inside) {
    const size_t close = t_.match(at_++);
    Query inner = query(Use::inner, &scope);
    expect(at_ == close);
    at_ = close + 1;
    if (word(begin, "LATERAL")) lateral = close;
    found = derived({.name = "", .columns = std::move(inner.columns), .known = inner.known});
  } else if (accept_symbol("(")) {
    joined(scope);
    expect(accept_symbol(")"));
    if (word("AS")) expect(false);
    return;
  } else {
    std::string table = name();
    const bool schema = symbol(".");
    if (schema && !sql::same_name(table, "public") && !sql::same_name(table, "pg_catalog") &&
        !sql::same_name(table, "information_schema"))
      expect(false);
    const bool catalog = schema && !sql::same_name(table, "public");
    const bool informs = schema && sql::same_name(table, "information_schema");
    if (accept_symbol(".")) table = name();
    if (symbol("(")) {
      in_from_ = sql::same_name(table, "unnest");
      const int written = in_from_ ? 0 : 1;
      silent_ += written;
      const Part call = call_of(sql::to_lower(table), at_ - 1, scope);
      silent_ -= written;
      found = {.name = table, .columns = {{table, call.kind}}, .known = table == "generate_series" || table == "unnest"};
      found.columns.front().kind.exact = table == "unnest" && call.kind.type == oid::numeric;
      found.columns.front().kind.nullable = table != "generate_series";
      for (size_t i = 1; table == "unnest" && i < unnested_.size(); ++i) found.columns.push_back({table, unnested_[i]});
      if (accept("WITH"))
        expect(accept("ORDINALITY")), found.columns.push_back({"ordinality", {.type = oid::int8, .nullable = false}});
      found.scalar = found.known && found.columns.size() == 1;
      if (!found.known) found.columns.clear();
      if (found.known && (word("AS") ? t_.is_name(at_ + 1) : t_.is_name(at_)) &&
          found.columns.size() == 1) {  // its column is called as it is
        const size_t alias = word("AS") ? at_ + 1 : at_;
        if (std::ranges::none_of(no_alias, [&](auto clause) { return word(alias, clause); }))
          found.columns.front().name = sql::unquote(t_.at(alias));
      }
    } else {
      if (catalog) {
        found = {.name = table, .columns = columns_of_catalog(informs ? "information_schema." + table : table)};
        found.known = !found.columns.empty();
      } else {
        found = source_of(table);
      }
      accept_symbol("*");
    }
  }
  if (accept("NOT")) expect(accept("INDEXED"));
  if (accept("INDEXED")) expect(accept("BY")), (void)name();
  const bool named = word("AS") || (t_.is_name(at_) && std::ranges::none_of(no_alias, [&](auto clause) { return word(clause); }));
  if (named) {
    accept("AS");
    found.name = name();
    const size_t list = at_;
    if (accept_symbol("(")) {
      for (size_t i = 0; ok_; ++i) {
        std::string column = name();
        if (i < found.columns.size()) found.columns[i].name = std::move(column);
        else found.known = false;
        if (!accept_symbol(",")) break;
      }
      expect(accept_symbol(")"));
      if (ok_ && lateral > 0) change(list, at_, "");
    }
  }
  if (lateral > 0 && ok_) make_lateral(found, begin, lateral);
  scope.sources.push_back(std::move(found));
}

/// NULLs come last, and first in descending order: SQLite has them before all else.
void Typing::order_by(const Scope& scope) {
  expect(accept("ORDER") && accept("BY"));
  do {
    const size_t first = at_;
    const NamedKind* result = nullptr;  // that it names
    // A name or a number of a result's has nothing behind it: sum(n) and n + 1 are expressions, whatever the results are called.
    const size_t next = at_ + 1;
    static constexpr std::array<std::string_view, 8> ends{"ASC", "DESC", "NULLS", "USING", "LIMIT", "OFFSET", "FETCH", "FOR"};
    const bool alone = next >= t_.last() || t_.symbol(next, ",") || t_.symbol(next, ")") ||
                       t_.tokens_[next].kind == TokenKind::semicolon ||
                       std::ranges::any_of(ends, [&](auto end) { return word(next, end); });
    if (scope.results != nullptr && alone) {
      size_t place = 0;
      for (const char digit : t_.at(at_))
        place = place < 10'000 && sql::is_digit(digit) ? place * 10 + static_cast<size_t>(digit - '0') : SIZE_MAX;
      const auto named =
          t_.is_name(at_)
              ? std::ranges::find_if(*scope.results,
                                     [&](const NamedKind& one) { return sql::same_name(one.name, sql::unquote(t_.at(at_))); })
              : scope.results->end();
      if (place > 0 && place <= scope.results->size()) result = &(*scope.results)[place - 1];
      else if (named != scope.results->end()) result = &*named;
      // A result that is computed has its name from PostgreSQL: SQLite would sort by a column of a table that is called so.
      if (place == SIZE_MAX && result != nullptr && result->kind.table == 0 && scope.sure)
        change(at_, at_ + 1, std::to_string(result - scope.results->data() + 1));
    }
    Part part{.first = at_, .last = at_ + 1};
    if (result != nullptr) ++at_, part.kind = result->kind;
    else part = expression(scope);
    if (is_composite(part.kind.type)) no_order(part);
    if (part.kind.type == oid::tsvector || part.kind.type == oid::tsquery)
      refuse_at(part.first, refuse("0A000", "sorting by a tsvector or a tsquery is not supported", "cast it to text").error());
    if (part.kind.type == oid::jsonb && t_.is_name(first)) wrap(part, "CAST(", " AS text)");  // 1 is stored as a number
    if (result != nullptr && part.kind.type == oid::jsonb) wrap(part, "", " COLLATE pg_json");
    if (in_aggregate_ && part.kind.exact) --silent_, wrap(part, "pg_numeric_order(", ")"), ++silent_;
    else sort(part);
    const bool down = accept("DESC");
    if (!down) accept("ASC");
    if (word("USING")) expect(false);
    if (accept("NULLS")) ++at_;
    else if (part.kind.nullable) wrap({.first = first, .last = at_}, "", down ? " NULLS FIRST" : " NULLS LAST");
  } while (ok_ && accept_symbol(","));
}

}  // namespace ddb::pg
