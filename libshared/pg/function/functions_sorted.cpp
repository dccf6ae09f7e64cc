// Aggregates that sort their values, as in array_agg(x ORDER BY y), which SQLite's grammar lacks:
//
//   pg_..._agg(how, value[, second argument], key...)
//
// `how` has a + or - for each key, or < or > where NULLs come first in ascending or last in descending order. Before them, D drops values whose keys
// are equal, d those whose texts are, and n starts a line for each. After them, "|" and a collation may follow for each key.
//
// A call that has WITHIN GROUP is written as a plain one: see ../query/rewrite/aggregates.cpp.
//
// An aggregate of CREATE AGGREGATE has pg_call(name, kinds, state, argument...) compute each next state:
//
//   pg_call_agg(name, kinds, first state, how, number of arguments, argument..., key...)
//
// Among its flags, s says that the step is strict, and w that it is a window's.
//
// A built-in aggregate whose rounding depends on the order of its rows is called by its name:
//
//   pg_in_order(name, how, number of arguments, argument..., key...)
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "codec/json.hpp"
#include "codec/key.hpp"
#include "codec/row.hpp"
#include "pg/function/aggregate.hpp"
#include "pg/type/array.hpp"
#include "pg/type/values.hpp"
#include "sql/row/query.hpp"

namespace ddb::pg {

namespace {

/// made: of values that are JSON already. pick: percentile_disc().
enum class SortedKind : uint8_t { array, arrays, json, made, mode, text, bytes, members, pick };

constexpr bool takes_second(SortedKind shape) { return shape >= SortedKind::text; }
constexpr bool skips_nulls(SortedKind shape) {
  return shape == SortedKind::text || shape == SortedKind::bytes || shape == SortedKind::mode || shape == SortedKind::pick;
}

struct Sorted {
  struct Key {
    Bytes bytes;  // the place of NULL, and the value if it needs no collation
    std::optional<std::string> collated = {};
  };
  struct Element {
    std::optional<std::string> text;
    std::string second;
    std::vector<Key> keys;
    size_t place = 0;  // of InOrder: before the sort
  };

  void begin(std::string_view how) {
    begun = true;
    flags = how.substr(0, std::min(how.find_first_of("+-<>|"), how.size()));
    how.remove_prefix(flags.size());
    orders = how.substr(0, how.find('|'));
    for (how.remove_prefix(orders.size()); !how.empty(); how.remove_prefix(collations.back().size() + 1))
      collations.emplace_back(how.substr(1, how.find('|', 1) - 1));
  }

  bool descends(size_t key) const { return key < orders.size() && (orders[key] == '-' || orders[key] == '>'); }

  Key key_of(const Call& call, int argument, size_t key) const {
    const bool nulls_first = key < orders.size() && (orders[key] == '-' || orders[key] == '<');
    Key out{.bytes = Bytes(1, call.null(argument) == nulls_first ? '\0' : '\1')};
    if (key < collations.size() && !collations[key].empty() && !call.null(argument)) out.collated = call.text(argument);
    else codec::append_key_part(out.bytes, call.view(argument), {codec::Collation::binary, descends(key)});
    return out;
  }

  /// Only SQLite knows the collations.
  int compare(sqlite3* db, const Element& a, const Element& b) {
    sql::spend();
    for (size_t i = 0; i < a.keys.size(); ++i) {
      if (const int order = a.keys[i].bytes.compare(b.keys[i].bytes); order != 0) return order;
      if (a.keys[i].collated == b.keys[i].collated) continue;
      if (!comparers.contains(i)) {
        const std::string left = "?1 COLLATE " + sql::quote_name(collations[i]);
        auto query = sql::Query::prepare(db, fmt::format("SELECT ({0} > ?2) - ({0} < ?2)", left));
        if (!query) throw std::runtime_error{query.error().message};
        comparers.emplace(i, *std::move(query));
      }
      const sql::Query& query = comparers.at(i);
      query.bind(1, std::string_view{*a.keys[i].collated}), query.bind(2, std::string_view{*b.keys[i].collated});
      const int rc = query.step();
      const int64_t order = rc == SQLITE_ROW ? query.integer(0) : 0;
      query.reset();
      if (rc == SQLITE_INTERRUPT) throw sql::Interrupted{};
      if (order != 0) return static_cast<int>(descends(i) ? -order : order);
    }
    return 0;
  }

  bool begun = false;
  std::string flags;
  std::string orders;
  std::vector<std::string> collations;
  std::map<size_t, sql::Query> comparers;
  std::deque<Element> elements;
  std::set<std::optional<std::string>> known;  // of d
};

template <SortedKind shape>
void sorted_step(Sorted& sorted, const Call& call) {
  if (!sorted.begun) sorted.begin(call.text(0));
  if (call.null(1) && shape == SortedKind::members)
    return call.fail(SqlState::invalid_parameter_value, "field name must not be null");
  if (call.null(1) && shape == SortedKind::arrays)
    return call.fail(SqlState::null_value_not_allowed, "array cannot be null: it is accumulated");
  if (call.null(1) && skips_nulls(shape)) return;
  Sorted::Element element{call.text_or_null(1), takes_second(shape) ? call.text(2) : "", {}};
  const int first_key = takes_second(shape) ? 3 : 2;
  for (int i = first_key; i < call.count(); ++i) element.keys.push_back(sorted.key_of(call, i, element.keys.size()));
  const bool by_text = sorted.flags.contains('d');
  if (by_text && element.keys.empty()) element.keys.push_back(sorted.key_of(call, 1, 0));
  if (!by_text || sorted.known.insert(element.text).second) sorted.elements.push_back(std::move(element));
}

/// A window has no keys, and its oldest row leaves first.
template <SortedKind shape>
void sorted_inverse(Sorted& sorted, const Call& call) {
  if (!call.null(1) || !skips_nulls(shape)) sorted.elements.pop_front();
}

/// Gives `at` a fraction, or an array of that for an array of fractions. An empty text is NULL.
void give_at_fractions(const Call& call, const std::string& wanted, const std::function<SqlResult<codec::Value>(double)>& at) {
  if (holds_arrays(wanted))
    return call.fail(SqlState::feature_not_supported, "fractions in several dimensions are not supported");
  const auto checked = [&](const std::string& text) {
    const double fraction = std::strtod(text.c_str(), nullptr);
    return fraction >= 0 && fraction <= 1
               ? at(fraction)
               : refuse(SqlState::numeric_value_out_of_range, "percentile value is out of range: it has to be between 0 and 1");
  };
  if (!wanted.starts_with('{')) return wanted.empty() ? void() : call.give(checked(wanted));
  call.give(with_each(array_of(wanted), [&](const std::string& text) -> SqlResult<std::string> {
    const auto value = checked(text);
    return value ? SqlResult<std::string>{text_of_value(oid::text, codec::to_view(*value))} : std::unexpected(value.error());
  }));
}

/// Of sorted values, the first that such a fraction of them does not exceed.
const auto& at_fraction(const auto& values, double fraction) {
  return values[static_cast<size_t>(std::max(std::ceil(fraction * static_cast<double>(values.size())), 1.0)) - 1];
}

/// Of sorted values, the first of those that are there most often.
const auto& most_frequent(const auto& values, const auto& are_equal) {
  size_t best = 0, most = 0;
  for (size_t first = 0, at = 0; at < values.size(); ++at) {
    if (!are_equal(values[at], values[first])) first = at;
    if (at - first + 1 > most) best = first, most = at - first + 1;
  }
  return values[best];
}

std::string joined_text(SortedKind shape, const Sorted& sorted) {
  std::string out;
  for (const auto& [text, second, keys, place] : sorted.elements) {
    const bool first = &text == &sorted.elements.front().text;
    std::string_view one = text ? std::string_view{*text} : "null";
    if (first && shape == SortedKind::made && one.starts_with("\n ")) one.remove_prefix(2);  // in views of earlier releases
    if (!first)
      out += shape == SortedKind::arrays ? "," : shape == SortedKind::made || shape == SortedKind::members ? ", " : second;
    if (!first && sorted.flags.contains('n') && one != "null") out += "\n ";
    out += shape == SortedKind::members ? codec::json_string(one) + " : " + second : one;
  }
  return shape == SortedKind::arrays    ? "{" + out + "}"
         : shape == SortedKind::made    ? "[" + out + "]"
         : shape == SortedKind::members ? "{ " + out + " }"
                                        : out;
}

void sort_elements(Sorted& sorted, sqlite3* db) {
  auto& elements = sorted.elements;
  if (!elements.empty() && !elements.front().keys.empty())
    std::ranges::stable_sort(elements, [&](const auto& a, const auto& b) { return sorted.compare(db, a, b) < 0; });
  if (sorted.flags.contains('D'))
    elements.erase(
        std::ranges::unique(elements, [&](const auto& a, const auto& b) { return sorted.compare(db, a, b) == 0; }).begin(),
        elements.end());
}

template <SortedKind shape>
void sorted_value(Sorted& sorted, const Call& call) {
  if (sorted.elements.empty()) return;
  const auto& elements = sorted.elements;
  sort_elements(sorted, call.db());
  if (shape == SortedKind::pick)
    return give_at_fractions(call, elements.front().second,
                             [&](double part) { return codec::Value{*at_fraction(elements, part).text}; });
  if (shape == SortedKind::mode)
    return call.give(most_frequent(elements, [&](auto& a, auto& b) { return sorted.compare(call.db(), a, b) == 0; }).text);
  if (shape == SortedKind::bytes) return call.give_value(codec::BlobView{joined_text(shape, sorted)});
  const auto size_of = [](const Sorted::Element& element) { return array_of(*element.text).size(); };
  if (shape == SortedKind::arrays &&
      std::ranges::any_of(elements, [size = size_of(elements.front())](size_t one) { return one != size || one == 0; }, size_of))
    return call.fail(SqlState::array_subscript_error,
                     "mismatched array dimensions: only arrays of one size, and not empty ones, can be accumulated");
  if (shape != SortedKind::array && shape != SortedKind::json) return call.give(joined_text(shape, sorted));
  Array texts;
  for (const auto& element : elements) texts.push_back(element.text);
  call.give(shape == SortedKind::array ? array_text(texts) : array_json(texts));
}

/// The values of one column that sort as SQLite's do, and keep their types.
struct Ordered {
  std::vector<std::pair<Bytes, codec::Value>> values;  // by their place in the order
  std::string fractions;

  void sort() {
    std::ranges::stable_sort(values, [](const auto& a, const auto& b) { return sql::spend(), a.first < b.first; });
  }
};

/// fraction, value[, 1: the greatest first]; mode has no fraction.
template <int value>
void add_value(Ordered& all, const Call& call) {
  if (value > 0 && all.fractions.empty()) all.fractions = text_of_value(oid::text, call.view(0));
  if (call.null(value)) return;
  auto& added = all.values.emplace_back(Bytes{}, codec::to_owned(call.view(value)));
  codec::append_key_part(added.first, call.view(value), {codec::Collation::binary, call.count() > value + 1});
}

/// `between`: the two values next to it.
template <bool between>
void give_percentile(Ordered& all, const Call& call) {
  if (all.values.empty()) return;
  all.sort();
  give_at_fractions(call, all.fractions, [&](double fraction) -> SqlResult<codec::Value> {
    if (!between) return at_fraction(all.values, fraction).second;
    const double place = fraction * static_cast<double>(all.values.size() - 1);
    const auto number = [&](double at) { return real_in(codec::to_view(all.values[static_cast<size_t>(at)].second)); };
    const auto low = number(std::floor(place)), high = number(std::ceil(place));
    if (!low || !high) return refuse(SqlState::feature_not_supported, "percentile_cont() of what is no number is not supported");
    return *low + (place - std::floor(place)) * (*high - *low);
  });
}

void give_mode(Ordered& all, const Call& call) {
  all.sort();
  if (!all.values.empty()) call.give(most_frequent(all.values, [](auto& a, auto& b) { return a.first == b.first; }).second);
}

/// It keeps rows only until they are sorted, or as long as they are in a window's frame.
class Folding {
 public:
  static void step(Folding& self, const Call& call) {
    if (!self.rows_.begun && !self.begin(call)) return;
    std::vector<ValueView> arguments;
    for (int i = 0; i < self.count_; ++i) arguments.push_back(call.view(first_argument + i));
    Sorted::Element& row = self.rows_.elements.emplace_back(std::nullopt, codec::encode_row(0, arguments));
    for (int i = first_argument + self.count_; i < call.count(); ++i)
      row.keys.push_back(self.rows_.key_of(call, i, row.keys.size()));
    if (!row.keys.empty() || self.rows_.flags.contains('w')) return;
    self.fold(call);
    self.rows_.elements.clear(), self.folded_ = 0;
  }
  /// As in PostgreSQL, the state is computed anew.
  static void inverse(Folding& self, const Call&) { self.rows_.elements.pop_front(), self.restart(); }
  static void value(Folding& self, const Call& call) {
    sort_elements(self.rows_, call.db());
    if (self.fold(call)) call.give(self.state_);
  }

 private:
  static constexpr int first_argument = 5;

  bool begin(const Call& call) {
    const int64_t count = call.integer(first_argument - 1);
    if (count < 0 || count > call.count() - first_argument)
      return call.fail(SqlState::internal_error, "pg_call_agg() lacks arguments"), false;
    count_ = static_cast<int>(count), name_ = call.text(0), kinds_ = call.text(1), initial_ = codec::to_owned(call.view(2));
    std::string marks = "?, ?, ?";
    for (int i = 0; i < count_; ++i) marks += ", ?";
    auto query = sql::Query::prepare(call.db(), fmt::format("SELECT pg_call({})", marks));
    if (!query) return call.fail(query.error()), false;
    query_ = *std::move(query);
    rows_.begin(call.text(3));
    return restart(), true;
  }

  void restart() { state_ = initial_, awaits_first_ = codec::is_null(initial_), folded_ = 0; }

  /// False: a step has failed.
  bool fold(const Call& call) {
    for (; !failed_ && folded_ < rows_.elements.size(); ++folded_) {
      codec::RowReader row;
      std::vector<ValueView> values{std::string_view{name_}, std::string_view{kinds_}, codec::to_view(state_)};
      for (uint32_t i = 0; (i > 0 || row.open(rows_.elements[folded_].second)) && i < row.cells(); ++i)
        values.push_back(row.cell(i).value());
      values.resize(3 + static_cast<size_t>(count_));
      const auto is_null = [](const ValueView& one) { return codec::is_null(one); };
      if (rows_.flags.contains('s')) {
        if (std::ranges::any_of(std::span{values}.subspan(3), is_null)) continue;
        if (std::exchange(awaits_first_, false) && count_ > 0) {
          state_ = codec::to_owned(values[3]);
          continue;
        }
        if (codec::is_null(state_)) continue;
      }
      const sql::ResetGuard guard{query_};
      for (int i = 0; const ValueView& one : values) query_.bind(++i, one);
      const int rc = query_.step();
      failed_ = rc != SQLITE_ROW;
      if (failed_) call.fail(sql::sqlite_error(call.db())), sqlite3_result_error_code(call.context(), rc);
      else state_ = codec::to_owned(query_.column(0));
    }
    return !failed_;
  }

  Sorted rows_;  // `second` has the arguments
  sql::Query query_;
  std::string name_, kinds_;
  int count_ = 0;
  codec::Value initial_, state_;
  size_t folded_ = 0;          // of the rows
  bool awaits_first_ = false;  // of a strict step: the next argument becomes the state
  bool failed_ = false;
};

/// Sorts the rows, and then runs another aggregate over them.
class InOrder {
 public:
  static void step(InOrder& self, const Call& call) {
    if (!self.rows_.begun && !self.begin(call)) return;
    Sorted::Element& row = self.rows_.elements.emplace_back(std::nullopt, std::string{});
    for (int i = 0; i < self.inner_->arguments; ++i) {
      if (!self.arguments_.emplace_back(sqlite3_value_dup(call.value(first_argument + i)), sqlite3_value_free))
        throw std::bad_alloc{};
    }
    row.place = self.rows_.elements.size() - 1;
    for (int i = first_argument + self.inner_->arguments; i < call.count(); ++i)
      row.keys.push_back(self.rows_.key_of(call, i, row.keys.size()));
  }

  static void value(InOrder& self, const Call& call) {
    if (self.inner_ == nullptr) return;
    sort_elements(self.rows_, call.db());
    std::vector<sqlite3_value*> values(static_cast<size_t>(self.inner_->arguments));
    // SQLite has one place for the state of an aggregate, which the inner one borrows. Its entries throw nothing.
    InOrder*& state = *static_cast<InOrder**>(sqlite3_aggregate_context(call.context(), sizeof(InOrder*)));
    state = nullptr;
    for (const Sorted::Element& row : self.rows_.elements) {
      for (size_t i = 0; i < values.size(); ++i) values[i] = self.arguments_[row.place * values.size() + i].get();
      self.inner_->step(call.context(), self.inner_->arguments, values.data());
    }
    self.inner_->final(call.context());
    state = &self;
  }

 private:
  static constexpr int first_argument = 3;

  bool begin(const Call& call) {
    const int64_t count = call.integer(first_argument - 1);
    for (const AggregateList& list : aggregate_lists())
      for (const Aggregate& one : list)
        if (one.name == call.bytes(0) && one.arguments == count && count > 0 && count <= call.count() - first_argument)
          inner_ = &one;
    if (inner_ == nullptr) return call.fail(SqlState::internal_error, "pg_in_order() lacks an aggregate or its arguments"), false;
    return rows_.begin(call.text(1)), true;
  }

  const Aggregate* inner_ = nullptr;
  Sorted rows_;
  std::vector<std::unique_ptr<sqlite3_value, void (*)(sqlite3_value*)>> arguments_;  // of all rows, as they came
};

template <SortedKind shape>
constexpr Aggregate sorting(const char* name) {
  return AggregateOf<Sorted>::make<sorted_step<shape>, sorted_value<shape>, sorted_inverse<shape>>(name, -1);
}

}  // namespace

constinit const AggregateList sorted_aggregates{
    sorting<SortedKind::array>("pg_array_agg"),
    sorting<SortedKind::arrays>("pg_arrays_agg"),
    sorting<SortedKind::json>("pg_json_agg"),
    sorting<SortedKind::made>("pg_json_made_agg"),
    sorting<SortedKind::members>("pg_json_members_agg"),
    sorting<SortedKind::text>("pg_string_agg"),
    sorting<SortedKind::bytes>("pg_bytes_agg"),
    sorting<SortedKind::pick>("pg_pick_agg"),
    sorting<SortedKind::mode>("pg_mode_agg"),
    AggregateOf<Ordered>::make<add_value<1>, give_percentile<true>>("pg_percentile_cont", -1),
    AggregateOf<Ordered>::make<add_value<1>, give_percentile<false>>("pg_percentile_disc", -1),
    AggregateOf<Ordered>::make<add_value<0>, give_mode>("pg_mode", -1),
    AggregateOf<Folding>::make<Folding::step, Folding::value, Folding::inverse>("pg_call_agg", -1),
    AggregateOf<InOrder>::make<InOrder::step, InOrder::value>("pg_in_order", -1),
};

}  // namespace ddb::pg
