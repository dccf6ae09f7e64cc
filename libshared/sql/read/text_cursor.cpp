#include "sql/read/text_cursor.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "sql/parse/sql_error.hpp"
#include "sql/read/as_of.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/spans.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/text/candidates.hpp"
#include "sql/text/totals.hpp"

namespace ddb::sql {

namespace {

constexpr size_t documents_first = 10;  // of one request: a page of results
constexpr size_t documents_max = 160;

std::string text_of_argument(sqlite3_value* value) {
  const auto* text = reinterpret_cast<const char*>(sqlite3_value_text(value));
  return text == nullptr ? "" : text;
}

Bytes parts_of_rowid(int64_t rowid) {
  Bytes parts;
  codec::append_key_part(parts, rowid);
  return parts;
}

Result<int64_t> rowid_of_parts(BytesView parts) {
  const auto value = codec::take_key_part(parts);
  if (!value || !std::holds_alternative<int64_t>(*value))
    return fail(Code::bad_data, "an entry of a full-text table has no rowid");
  return std::get<int64_t>(*value);
}

void add_spans_of(const TextQuery& query, BytesView prefix, std::vector<KeyPiece>& to) {
  for (const QueryPhrase& phrase : query.phrases) {
    for (const QueryTerm& term : phrase.terms) {
      auto [start, end, member, cells] =
          term.prefix ? tokens_beginning(prefix, term.token) : span_of_prefix(token_prefix(prefix, term.token));
      to.push_back({std::move(start), std::move(end)});
    }
  }
  for (const TextQuery& child : query.children) add_spans_of(child, prefix, to);
}

}  // namespace

Result<void> TextTable::open_helpers() {
  if (scratch != nullptr) return {};
  auto cutter = Tokenizer::open(table.text->tokenizer);
  if (auto can = cutter ? Result<void>{} : can_evaluate(table); !can) return can;
  if (!cutter) return std::unexpected(cutter.error());
  auto opened = ScratchTable::open(text_definition_of(table));
  if (!opened) return std::unexpected(opened.error());
  tokenizer = *std::move(cutter);
  scratch = *std::move(opened);
  return {};
}

void TextCursor::leave_row() {
  if (table_.held_for == this) table_.held_for = nullptr;
}

Result<void> TextCursor::filter(const TextPlan& plan, std::span<sqlite3_value*> arguments) {
  ReadContext& context = *table_.context;
  leave_row();
  hits_.clear();
  if (table_.reads_content) return fail(SqlState::invalid_object_definition, "recursively defined fts5 content table");
  if (auto readable = context.check_readable(table()); !readable) return readable;
  // Read tables count each other's cursors, and cannot see this one.
  context.one_query = false;
  context.other_values = true;
  search_ = std::make_unique<Search>(text_index(*context.reader, table()));
  const bool matches = std::ranges::count(plan.arguments, TextPlan::Use::match, &TextPlan::Argument::use) > 0;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const TextPlan::Use use = plan.arguments[i].use;
    if (matches && (use == TextPlan::Use::like || use == TextPlan::Use::glob))
      continue;  // their trigrams would count for the rank
    if (auto taken = take(plan.arguments[i], arguments[i]); !taken) return taken;
  }
  if (search_->lists) return pull(1);
  if (!search_->query) return start_scan(plan, arguments);
  if (!tell(plan)) return {};
  search_->matcher.emplace(search_->index, *search_->query, search_->memory);
  return plan.order == TextPlan::Order::rank || plan.descending ? sort(plan) : pull(1);
}

Result<void> TextCursor::take(const TextPlan::Argument& argument, sqlite3_value* value) {
  using enum TextPlan::Use;
  Search& search = *search_;
  if (argument.use == rank) {
    search.rank_function = text_of_argument(value);
  } else if (argument.use == match) {
    return take_match(argument.column, text_of_argument(value));
  } else if (argument.use == like || argument.use == glob) {
    if (auto opened = table_.open_helpers(); !opened) return opened;
    const auto candidates = argument.use == like ? candidates_of_like : candidates_of_glob;
    if (!search.query) search.query = candidates(text_of_argument(value), *table_.tokenizer);
  } else if (sqlite3_value_type(value) == SQLITE_INTEGER) {
    if (argument.use != rowid_highest) search.lowest = std::max<int64_t>(search.lowest, sqlite3_value_int64(value));
    if (argument.use != rowid_lowest) search.highest = std::min<int64_t>(search.highest, sqlite3_value_int64(value));
  }
  return {};
}

Result<void> TextCursor::take_match(int column, const std::string& text) {
  if (text == "*rank" || text == "*entries")
    return column < 0 ? start_listing(text) : fail(SqlState::invalid_parameter_value, "unknown special query: " + text.substr(1));
  if (auto opened = table_.open_helpers(); !opened) return opened;
  auto query = parse_text_query(text, text_definition_of(table()).columns, *table_.tokenizer);
  if (!query && query.error().code == Code::too_long) return std::unexpected(query.error());
  if (auto checked = table_.scratch->check_query(text); !checked) return checked;  // FT5
  if (!query) return std::unexpected(query.error());
  if (column >= 0) query->restrict_to({static_cast<uint32_t>(column)});
  std::optional<TextQuery>& all = search_->query;
  all = all ? TextQuery::join(TextQuery::Kind::all, *std::move(all), *std::move(query)) : *std::move(query);
  search_->texts.push_back({column, text});
  return {};
}

/// False: nothing is to be read.
bool TextCursor::tell(const TextPlan& plan) const {
  RouteLog* const log = table_.context->log;
  if (log == nullptr) return true;
  ReadPlan shown;
  shown.path = {.kind = KeyPath::Kind::index, .index = table().indexes.front().id, .parts = {}};
  shown.text = plan.text;
  std::vector<KeyPiece> pieces;
  add_spans_of(*search_->query, search_->index.prefix, pieces);
  log->note(table(), shown, pieces, false);
  return !log->dry;
}

Result<void> TextCursor::start_scan(const TextPlan& plan, std::span<sqlite3_value*> arguments) {
  using enum TextPlan::Use;
  std::string rest = " WHERE true";
  std::vector<sqlite3_value*> bounds;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const TextPlan::Use use = plan.arguments[i].use;
    if (use != rowid_equal && use != rowid_lowest && use != rowid_highest) continue;
    rest += " AND " + content_rowid() + (use == rowid_equal ? " = ?" : use == rowid_lowest ? " >= ?" : " <= ?");
    bounds.push_back(arguments[i]);
  }
  auto scan = select_documents(rest + " ORDER BY 1" + (plan.descending ? " DESC" : ""));
  if (!scan) return std::unexpected(scan.error());
  for (size_t i = 0; i < bounds.size(); ++i) sqlite3_bind_value(scan->get(), static_cast<int>(i) + 1, bounds[i]);
  search_->scan = *std::move(scan);
  return pull(1);
}

Result<void> TextCursor::start_listing(const std::string& special) {
  search_->lists = true;
  if (special == "*entries") return search_->unlisted = table_span(table()), Result<void>{};
  auto stored = search_->index.reader.get(rank_key(search_->index.prefix));
  if (!stored) return std::unexpected(stored.error());
  if (*stored) hits_.push_back({.found = {.counts = **std::move(stored)}});
  return {};
}

Result<void> TextCursor::sort(const TextPlan& plan) {
  while (search_->matcher) {
    const size_t before = hits_.size();
    if (auto pulled = pull(before + 1); !pulled) return pulled;
    if (hits_.size() == before) break;
    if (auto fits = search_->memory.take(sizeof(Hit) + hits_.back().found.counts.size()); !fits) return fits;
  }
  if (plan.order == TextPlan::Order::rowid || hits_.empty()) return std::ranges::reverse(hits_), Result<void>{};
  const bool all = search_->lowest == INT64_MIN && search_->highest == INT64_MAX;
  if (auto prepared = prepare_rank(all ? std::optional<int64_t>{hits_.size()} : std::nullopt); !prepared) return prepared;
  // Keys alone are sorted, because a hit is slow to move.
  std::vector<std::pair<double, size_t>> order;
  for (const Hit& hit : hits_) {
    const double rank = search_->bm25->rank(hit.found, *search_->weights);
    order.emplace_back(std::isnan(rank) ? 0 : plan.descending ? -rank : rank, order.size());
  }
  std::ranges::sort(order);
  std::deque<Hit> sorted;
  for (const auto& [rank, place] : order) sorted.push_back(std::move(hits_[place]));
  hits_ = std::move(sorted);
  return {};
}

Result<void> TextCursor::next() {
  leave_row();
  search_->documents_used += std::exchange(search_->reads_document, false) ? 1 : 0;
  hits_.pop_front();
  return pull(1);
}

/// Until so many are known, or there are no more.
Result<void> TextCursor::pull(size_t hits) {
  if (search_->lists) return pull_listed();
  if (!search_->scan) return pull_matches(hits);
  const auto found = step_content(search_->scan);
  if (found && *found) hits_.push_back({search_->scan.integer(0)});
  return found ? Result<void>{} : std::unexpected(found.error());
}

Result<void> TextCursor::pull_matches(size_t hits) {
  for (std::optional<Matcher>& matcher = search_->matcher; matcher && hits_.size() < hits;) {
    const auto found = matcher->row().empty() ? matcher->seek(parts_of_rowid(search_->lowest)) : matcher->next();
    if (!found) return std::unexpected(found.error());
    const auto rowid = *found ? rowid_of_parts(matcher->row()) : Result<int64_t>{INT64_MAX};
    if (!rowid) return std::unexpected(rowid.error());
    if (*found && *rowid <= search_->highest) hits_.push_back({.rowid = *rowid, .found = matcher->occurrences()});
    if (*rowid >= search_->highest) matcher.reset();
  }
  return {};
}

Result<void> TextCursor::pull_listed() {
  const Bytes rows = row_prefix(table());
  const Bytes& prefix = search_->index.prefix;
  while (hits_.empty() && search_->unlisted) {
    auto page = search_->index.reader.scan({.span = *std::move(search_->unlisted), .reverse = false, .rows_max = 4096});
    if (!page) return std::unexpected(page.error());
    search_->unlisted = std::move(page->rest);
    for (const auto& [key, value] : page->rows) {
      const bool is_row = key.starts_with(rows);
      BytesView parts = BytesView{key}.substr(is_row ? rows.size() : prefix.size());
      Hit hit;
      if (!is_row) {
        const auto token = codec::take_key_part(parts);
        if (!token) return std::unexpected(token.error());
        if (!std::holds_alternative<std::string>(*token)) continue;
        append_listed_token(hit.found.counts, std::get<std::string>(*token));
        hit.found.counts += value;
      }
      const auto rowid = rowid_of_parts(parts);
      if (!rowid) return std::unexpected(rowid.error());
      hit.rowid = *rowid;
      hits_.push_back(std::move(hit));
    }
  }
  return {};
}

Result<void> TextCursor::prepare_rank(std::optional<int64_t> matches) {
  Search& search = *search_;
  if (!search.bm25) {
    auto figures = Bm25::of(search.index, *search.query, matches);
    if (!figures) return std::unexpected(figures.error());
    search.bm25 = *std::move(figures);
  }
  if (search.weights) return {};
  if (!search.rank_function) {
    auto stored = search.index.reader.get(rank_key(search.index.prefix));
    if (!stored) return std::unexpected(stored.error());
    search.rank_function = stored->value_or("bm25()");
  }
  auto weights = table_.scratch->weights_of(*search.rank_function);
  if (!weights) return std::unexpected(weights.error());
  search.weights = *std::move(weights);
  return {};
}

Result<Value> TextCursor::rank() {
  const Occurrences& found = hits_.front().found;
  if (search_->lists) return found.counts.empty() ? Value{} : Value{codec::Blob{found.counts}};
  if (search_->texts.empty()) return Value{};
  if (auto prepared = prepare_rank({}); !prepared) return std::unexpected(prepared.error());
  return search_->bm25->rank(found, *search_->weights);
}

Result<double> TextCursor::bm25(std::span<const double> weights) {
  if (search_->texts.empty() || search_->lists) return -0.0;
  if (auto prepared = prepare_rank({}); !prepared) return std::unexpected(prepared.error());
  return search_->bm25->rank(hits_.front().found, weights);
}

Result<Value> TextCursor::show(std::string_view function, std::span<const ValueView> arguments) {
  if (auto opened = table_.open_helpers(); !opened) return std::unexpected(opened.error());
  if (table_.held_for != this) {
    const auto values = document();
    if (!values) return std::unexpected(values.error());
    table_.held_for = nullptr;
    if (auto held = table_.scratch->hold(*values); !held) return std::unexpected(held.error());
    table_.held_for = this;
  }
  return table_.scratch->call(function, arguments, search_->texts);
}

std::string TextCursor::content_rowid() const {
  return "content." + (table().text->content == Content::external ? quote_name(table().text->content_rowid) : "rowid");
}

/// The rowid, then all columns. Content is looked for in the schema: its name must not reach what only ddb's own statements may name.
Result<Query> TextCursor::select_documents(const std::string& rest) const {
  const TextOptions& options = *table().text;
  const Schema& schema = *table_.context->schema;
  const bool external = options.content == Content::external;
  const std::string from = external ? options.content_table : table().name + std::string{internal::unindexed_suffix};
  if (external && schema.find_table(from) == nullptr && schema.find_view(from) == nullptr)
    return std::unexpected(no_such_table("main." + from));
  std::string sql = "SELECT " + content_rowid();
  for (const Column& column : table().columns) sql += ", content." + quote_name(column.name);
  return Query::prepare(table_.context->db, sql + " FROM main." + quote_name(from) + " AS content" + rest);
}

Result<bool> TextCursor::step_content(const Query& query) {
  table_.reads_content = true;
  auto found = query.next();
  table_.reads_content = false;
  return found;
}

/// Of the present row and some that follow: the more, the more of the last ones were used.
Result<void> TextCursor::read_documents() {
  const size_t wanted = std::clamp(4 * std::exchange(search_->documents_used, 0), documents_first, documents_max);
  if (auto pulled = pull(wanted); !pulled) return pulled;
  std::string list;
  for (size_t i = 0; i < std::min(wanted, hits_.size()); ++i) list += (i == 0 ? "" : ", ") + std::to_string(hits_[i].rowid);
  const auto query = select_documents(" WHERE " + content_rowid() + " IN (" + list + ")");
  if (!query) return std::unexpected(query.error());
  search_->documents.clear();
  auto found = step_content(*query);
  for (; found && *found; found = step_content(*query)) {
    std::vector<Value> values;
    for (int i = 1; i < query->columns(); ++i) values.push_back(codec::to_owned(query->column(i)));
    search_->documents.try_emplace(query->integer(0), std::move(values));
  }
  return found ? Result<void>{} : std::unexpected(found.error());
}

Result<std::vector<ValueView>> TextCursor::document() {
  std::vector<ValueView> values(table().columns.size());
  if (search_->lists || table().text->content == Content::none) return values;
  if (search_->scan) {
    for (size_t i = 0; i < values.size(); ++i) values[i] = search_->scan.column(static_cast<int>(i) + 1);
    return values;
  }
  if (auto read = search_->documents.contains(rowid()) ? Result<void>{} : read_documents(); !read)
    return std::unexpected(read.error());
  const auto found = search_->documents.find(rowid());
  if (found == search_->documents.end()) {
    const std::string name = quote_name(table().name);
    return fail(Code::bad_data,
                "full-text table " + table().name + " has found row " + std::to_string(rowid()) + ", which its content lacks",
                "run INSERT INTO " + name + "(" + name + ") VALUES('rebuild')");
  }
  search_->reads_document = true;
  std::ranges::transform(found->second, values.begin(), [](const Value& value) { return codec::to_view(value); });
  return values;
}

}  // namespace ddb::sql
