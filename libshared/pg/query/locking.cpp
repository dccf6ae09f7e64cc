#include "pg/query/locking.hpp"

#include "pg/query/writers.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg::queries {

namespace {

constexpr std::string_view lock_mark_begin = "/* locks ";

env::LockMode lock_mode_of(const Node& clause) {
  const std::string_view strength = clause["strength"].text();
  return strength == "LCS_FORKEYSHARE"      ? env::LockMode::key_share
         : strength == "LCS_FORSHARE"       ? env::LockMode::share
         : strength == "LCS_FORNOKEYUPDATE" ? env::LockMode::no_key_update
                                            : env::LockMode::update;
}

bool never_waits(const Node& clause) { return clause["waitPolicy"].text() != "LockWaitBlock"; }

/// Appends the names of those sources of a FROM that the clause is about. A function's may be empty.
void add_locked_names(const Node& source, const Node& clause, std::vector<std::string_view>& names) {
  if (source.is("JoinExpr"))
    return add_locked_names(source["larg"], clause, names), add_locked_names(source["rarg"], clause, names);
  const std::string_view name = source["alias"] ? source["alias"]["aliasname"].text() : source["relname"].text();
  const auto is_it = [&](const Node& named) { return sql::same_name(named["relname"].text(), name); };
  if (!clause["lockedRels"] || std::ranges::any_of(clause["lockedRels"], is_it)) names.push_back(name);
}

/// Appends the relations of a source that are among `named`, or all if that is absent. A subquery stands for those of its FROM.
void add_locked_sources(const Node& source, const Node* named, std::vector<const Node*>& out) {
  if (source.is("JoinExpr"))
    return add_locked_sources(source["larg"], named, out), add_locked_sources(source["rarg"], named, out);
  if (source.is("RangeTableSample")) return add_locked_sources(source["relation"], named, out);
  const std::string_view name = source["alias"] ? source["alias"]["aliasname"].text() : source["relname"].text();
  if (named != nullptr &&
      std::ranges::none_of(*named, [&](const Node& one) { return sql::same_name(one["relname"].text(), name); }))
    return;
  if (source.is("RangeVar")) out.push_back(&source);
  for (const Node& inner : source["subquery"]["fromClause"]) add_locked_sources(inner, nullptr, out);
}

/// Whether the condition has `column = ...`.
bool fixes_column(const Node& node, std::string_view column) {
  const bool equals = node.is("A_Expr") && node["kind"].text().starts_with("AEXPR_OP") && node["name"].back().text() == "=";
  if (equals && sql::same_name(node["lexpr"]["fields"].back().text(), column)) return true;
  return std::ranges::any_of(node, [&](const Node& part) { return fixes_column(part, column); });
}

std::vector<std::string> stored_key_of(const LockingQuery& query) {
  std::vector<std::string> out = query.keys;
  if (!query.tenant.empty()) out.insert(out.begin(), query.tenant);
  return out;
}

}  // namespace

LockWriter::LockWriter(Writers& all)
    : context_{all.context},
      limits_{all.limits},
      selects_{all.selects},
      sources_{all.sources},
      returning_{all.returning},
      expressions_{all.expressions},
      volatility_{all.volatility},
      with_{all.with} {}

void LockWriter::note_locks(const Node& select) {
  for (const Node& clause : select["lockingClause"]) {
    lock_mode_ = std::max(lock_mode_, lock_mode_of(clause));
    minds_locks_ = minds_locks_ || never_waits(clause);
    if (never_waits(clause) && !select["fromClause"] && (select["larg"] || select["valuesLists"]))
      stop("0A000", "FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT or VALUES");
    for (const Node& source : select["fromClause"])
      add_locked_sources(source, clause["lockedRels"] ? &clause["lockedRels"] : nullptr, locked_sources_);
    ++uncorrelated_clauses_;
    clause.skip();
  }
}

Value LockWriter::marked_condition(const Node& node, Scope& scope, std::string& mark) {
  const Descent descent{limits_};
  if (node["boolop"].text() == "AND_EXPR") {
    std::vector<Value> parts;
    for (const Node& part : node["args"]) parts.push_back(marked_condition(part, scope, mark));
    return connected(parts, Level::ands);
  }
  Value value = expressions_.condition(node, scope);
  if (!volatility_.varies(value.sql) || !volatility_.has_varying_call(node, true)) return value;
  if (mark.empty()) mark = fmt::format("{}{} */", lock_mark_begin, ++lock_marks_);
  return truth(fmt::format("({} {})", mark, value.sql), Level::atom);
}

std::optional<LockingQuery> LockWriter::begin_locking(const Node& select, Scope& scope) {
  const Node& clauses = select["lockingClause"];
  if (!clauses || context_.view || context_.is_stored()) return std::nullopt;
  const auto impatient = std::ranges::find_if(clauses, never_waits);
  const bool waits = impatient == clauses.end(), skips = !waits && (*impatient)["waitPolicy"].text() == "LockWaitSkip";
  const Node& clause = waits ? clauses.at(0) : *impatient;
  const auto decline = [&](std::string_view what, std::string remedy) -> std::optional<LockingQuery> {
    if (waits) return std::nullopt;
    unsupported(fmt::format("{} with {}", what, skips ? "SKIP LOCKED" : "NOWAIT"), std::string_view::npos, std::move(remedy));
  };
  if (waits && (lock_mode_of(clause) < env::LockMode::no_key_update || clauses.size() > 1)) return std::nullopt;
  if (std::ranges::count_if(clauses, never_waits) > 1)
    return decline("more than one locking clause", "lock the rows of one table");
  std::vector<std::string_view> names;
  for (const Node& source : select["fromClause"]) add_locked_names(source, clause, names);
  if (names.size() != 1)
    return decline(names.empty() ? "locking what is not in FROM" : "locking rows of several tables",
                   "name one table: FOR UPDATE OF t");
  const Source* const source = scope.source(names.front()).second;
  const auto stored = source == nullptr ? context_.schema.tables.end() : context_.schema.tables.find(source->table);
  if (stored == context_.schema.tables.end())
    return decline("locking rows of what is no table", "name the table: FOR UPDATE OF t");
  if (with_.has_change() || returning_.is_active())
    return decline("locking rows after a part of the statement has changed some", "lock the rows first");

  const sql::Table& table = stored->second;
  LockingQuery out{.table = table.name,
                   .wait = waits   ? LockingQuery::Wait::block
                           : skips ? LockingQuery::Wait::skip
                                   : LockingQuery::Wait::fail,
                   .has_where = bool{select["whereClause"]},
                   .mark = fmt::format("{}{} */", lock_mark_begin, ++lock_marks_)};
  out.check = fmt::format("SELECT 1 FROM {} AS {}{} {} LIMIT 1", sql_name(table.name), source->alias,
                          out.has_where ? " WHERE 1" : "", out.mark);
  if (table.prepends_tenant())
    out.tenant = fmt::format("{}.{}", source->alias, sql_name(table.column(table.group->tenant)->name));
  bool by_key = true;
  for (const sql::KeyColumn& key : table.declared_key()) {
    const sql::Column* const column = table.column(key.column);
    out.keys.push_back(fmt::format("{}.{}", source->alias, column == nullptr ? "_rowid_" : sql_name(column->name)) +
                       sql::collate_clause(key.type_order));
    by_key = by_key && fixes_column(select["whereClause"], column == nullptr ? "rowid" : column->name);
  }
  if (waits && by_key) return std::nullopt;
  return out;
}

void LockWriter::finish_locking(LockingQuery query, const Node& node, Select& select, const std::string& rows, Scope* outer) {
  const bool waits = query.wait == LockingQuery::Wait::block;
  if (select.aggregates || select.windows || node["distinctClause"] || node["limitOption"].text() == "LIMIT_OPTION_WITH_TIES") {
    if (waits) return;
    stop("0A000", "FOR UPDATE is not allowed with GROUP BY, DISTINCT, window functions and WITH TIES");
  }
  std::string amounts;
  for (const char* const clause : {"limitCount", "limitOffset"})
    append(amounts, node[clause] ? fmt::format("CAST({} AS INTEGER)", selects_.amount(node[clause], outer, "LIMIT").sql) : "-1");
  const bool is_correlated = outer != nullptr && outer->is_read_by(select.body + select.order + amounts);
  if (waits && (is_correlated || volatility_.varies(rows))) return;  // it cannot run by itself, or several times
  if (is_correlated) return lock_correlated(std::move(query), node, select, outer);
  const std::string parts = with_.visible_definitions();
  const std::string results = select.by_position ? target_list(select.targets, select.names()) + ", " : "";
  query.candidates = fmt::format("{}SELECT {}{}, {}{}{}", parts, results, fmt::join(stored_key_of(query), ", "), amounts,
                                 select.body, select.order);
  query.check = fmt::format("{}SELECT 1{}", parts, rows);
  locking_.push_back(std::move(query));
}

void LockWriter::lock_correlated(LockingQuery query, const Node& node, Select& select, Scope* outer) {
  if (node["limitOffset"] || !select.alias.empty())
    unsupported("SKIP LOCKED or NOWAIT in a correlated subquery that has OFFSET, or sorts by an outer column,",
                std::string_view::npos);
  const size_t shown = select.targets.size();
  for (std::string& key : stored_key_of(query))
    select.targets.push_back({"pg_locked", {.sql = std::move(key), .kind = {.type = dynamic}}});
  selects_.limit(node, select, outer);
  if (select.limit.empty()) select.limit = " LIMIT -1 OFFSET 0";  // or SQLite might call pg_wants() before it tests the WHERE
  select = sources_.wrapped(std::move(select));
  std::string key;
  for (const Target& part : std::span{select.targets}.subspan(shown)) append(key, part.value.sql);
  select.targets.resize(shown);
  query.wanted = fmt::format("pg_wants({}) AND", key);
  query.wanted_mark = fmt::format("{}{} */", lock_mark_begin, ++lock_marks_);
  select.body += " WHERE " + query.wanted_mark + " 1";
  select.is_cut = true;
  --uncorrelated_clauses_;
  unenclosed_.push_back(std::move(query));
}

void LockWriter::enclose(size_t before, const Select& select, const Scope* outer) {
  if (unenclosed_.size() == before) return;
  const std::string text = with_.visible_definitions() + select.text();
  if (outer != nullptr && outer->is_read_by(text)) return;
  if (volatility_.varies(text))
    unsupported("a volatile function around a correlated subquery with SKIP LOCKED or NOWAIT", std::string_view::npos,
                "lock the rows in a part of WITH");
  for (LockingQuery& query : std::span{unenclosed_}.subspan(before)) locking_.emplace_back(std::move(query)).candidates = text;
  unenclosed_.resize(before);
}

std::string LockingQuery::condition(size_t rows, size_t parameter, bool excludes) const {
  std::string out;
  for (size_t row = 0; row < rows; ++row) {
    if (keys.size() == 1) {
      append(out, fmt::format("?{}", parameter++));
      continue;
    }
    for (size_t i = 0; i < keys.size(); ++i)
      out += fmt::format("{}{} = ?{}", i > 0 ? " AND " : row > 0 ? " OR " : "", keys[i], parameter++);
  }
  if (rows == 0) out = "0";
  else if (keys.size() == 1)
    out = rows == 1 ? fmt::format("{} = {}", keys.front(), out) : fmt::format("{} IN ({})", keys.front(), out);
  else if (rows > 1) out = "(" + out + ")";
  return (has_where ? "AND " : "WHERE ") + (excludes ? "NOT (" + out + ")" : out);
}

/// Only between tokens, because a literal may look like a mark.
std::string with_conditions(std::string_view sql, const std::map<std::string, std::string, std::less<>>& by_mark) {
  if (by_mark.empty()) return std::string{sql};
  std::string out;
  size_t copied = 0, behind = 0;
  for (const sql::Token& token : sql::tokenize(sql)) {
    const std::string_view gap = sql.substr(behind, token.offset - behind);
    const size_t begin = gap.find(lock_mark_begin);
    const auto found = begin == gap.npos ? by_mark.end() : by_mark.find(gap.substr(begin, gap.find("*/", begin) + 2 - begin));
    if (found != by_mark.end()) {
      out.append(sql, copied, behind + begin - copied).append(found->second);
      copied = behind + begin + found->first.size();
    }
    behind = token.end();
  }
  return out.append(sql, copied);
}

void LockWriter::note_relation(const Node& relation, const std::string& stored) {
  if (std::ranges::count(locked_sources_, &relation) > 0) locked_.push_back(stored);
}

void LockWriter::add_locks_to(Written& statement) {
  if (!unenclosed_.empty())
    unsupported("SKIP LOCKED or NOWAIT in a subquery that reads a row of UPDATE or DELETE", std::string_view::npos,
                "lock the rows in a part of WITH");
  statement.locks_what_it_reads = uncorrelated_clauses_ > 0;
  statement.lock_mode = lock_mode_;
  statement.minds_locks = minds_locks_;
  statement.locked = std::move(locked_);
  statement.locking = std::move(locking_);
}

}  // namespace ddb::pg::queries
