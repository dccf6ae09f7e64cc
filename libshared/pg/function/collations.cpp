// The orders of values that are stored as texts, as collations of SQLite.
#include <algorithm>
#include <array>
#include <memory>
#include <tuple>

#include "pg/function/call.hpp"
#include "pg/type/address.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/money.hpp"
#include "pg/type/range.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/small_decimal.hpp"

namespace ddb::pg {

namespace {

using TextOrder = std::partial_ordering(std::string_view a, std::string_view b);

/// `compare` is a TextOrder, or a member of the collation's state.
template <auto compare, class State = void>
int collate(void* state, int size_a, const void* a, int size_b, const void* b) {
  const std::string_view left{static_cast<const char*>(a), static_cast<size_t>(size_a)};
  const std::string_view right{static_cast<const char*>(b), static_cast<size_t>(size_b)};
  const auto sign = [](std::partial_ordering order) { return order < 0 ? -1 : order == 0 ? 0 : 1; };
  if constexpr (std::is_void_v<State>) return sign(compare(left, right));
  else return sign((static_cast<State*>(state)->*compare)(left, right));
}

std::partial_ordering by_bytes(std::string_view a, std::string_view b) { return a <=> b; }
std::partial_ordering by_moment(std::string_view a, std::string_view b) { return with_rank(a) <=> with_rank(b); }
std::partial_ordering by_amount(std::string_view a, std::string_view b) {
  return cents_of(a).value_or(0) <=> cents_of(b).value_or(0);
}
/// By the instant. Of equal ones, that further east comes first.
std::partial_ordering by_zoned_time(std::string_view a, std::string_view b) {
  const auto key = [](std::string_view text) {
    const size_t sign = std::min(text.find_last_of("+-"), text.size());
    const std::string offset{text.substr(std::min(sign + 1, text.size()))};
    const int64_t size = time_number(offset.contains(':') ? offset : offset + ":00").value_or(0);
    const int64_t west = text.substr(sign).starts_with('-') ? size : -size;
    return std::pair{time_number(text.substr(0, sign)).value_or(0) + west, west};
  };
  return key(a) <=> key(b);
}
/// A collation cannot fail, so where nothing is installed that knows other letters, only those of ASCII have a case.
std::partial_ordering by_lower_case(std::string_view a, std::string_view b) try {
  return lower_letters(a) <=> lower_letters(b);
} catch (const sql::MissingLibrary&) {
  return sql::to_lower(a) <=> sql::to_lower(b);
}

/// Lengths of time sort by their length; all else as it does anyway.
std::partial_ordering by_length(std::string_view a, std::string_view b) {
  const auto x = interval_of(a), y = x ? interval_of(b) : std::nullopt;
  return y ? length_of(*x) <=> length_of(*y) : by_bytes(a, b);
}

std::partial_ordering by_decimal(std::string_view a, std::string_view b) {
  if (const auto x = SmallDecimal::of(a), y = SmallDecimal::of(b); x && y)
    if (const auto gap = x->minus(*y)) return gap->units <=> 0;
  return compare_elements(oid::numeric, a, b);
}

/// Numbers are told by their look: what else has ranges sorts as its text does.
template <bool of_texts>
std::partial_ordering by_range(std::string_view a, std::string_view b) {
  const uint32_t type = of_texts ? type_of_made_range("", oid::text) : oid::numrange;
  const auto x = Range::read(a, type), y = Range::read(b, type);
  return x && y ? *x <=> *y : a <=> b;
}

/// What is no address comes last.
std::partial_ordering by_network(std::string_view a, std::string_view b) {
  const auto x = Address::of(a, false), y = Address::of(b, false);
  return x && y ? *x <=> *y : x || y ? y.has_value() <=> x.has_value() : a <=> b;
}

/// Element by element, NULL behind all others; a shorter one comes before those that it begins. Then by dimensions, and by bounds.
std::partial_ordering compare_arrays(std::string_view a, std::string_view b, const auto& compare) {
  const Array left = leaves_of(a), right = leaves_of(b);
  const auto order = std::lexicographical_compare_three_way(
      left.begin(), left.end(), right.begin(), right.end(),
      [&](const auto& x, const auto& y) { return x && y ? compare(*x, *y) : std::partial_ordering{!x <=> !y}; });
  if (order != 0 || a == b) return order;
  const auto shape = [](std::string_view array) {
    const std::vector<size_t> sizes = sizes_of(array);
    std::vector<int64_t> places;
    for (size_t dimension = 1; dimension <= sizes.size(); ++dimension) places.push_back(first_place(array, dimension));
    return std::tuple{sizes.size(), sizes, places};
  };
  return shape(a) <=> shape(b);
}

template <TextOrder compare>
std::partial_ordering by_elements(std::string_view a, std::string_view b) {
  return compare_arrays(a, b, compare);
}

constexpr std::array orders{std::pair{"pg_interval", &collate<by_length>},
                            std::pair{"pg_timetz", &collate<by_zoned_time>},
                            std::pair{"pg_moment", &collate<by_moment>},
                            std::pair{"pg_amount", &collate<by_amount>},
                            std::pair{"pg_citext", &collate<by_lower_case>},
                            std::pair{"pg_json", &collate<compare_json>},
                            std::pair{"pg_numeric", &collate<by_decimal>},
                            std::pair{"pg_networks", &collate<by_network>},
                            std::pair{"pg_range", &collate<by_range<false>>},
                            std::pair{"pg_text_range", &collate<by_range<true>>},
                            std::pair{"pg_numbers", &collate<by_elements<by_decimal>>},
                            std::pair{"pg_moments", &collate<by_elements<by_moment>>},
                            std::pair{"pg_amounts", &collate<by_elements<by_amount>>},
                            std::pair{"pg_citexts", &collate<by_elements<by_lower_case>>},
                            std::pair{"pg_texts", &collate<by_elements<by_bytes>>}};

/// The order of an enumeration, as the schema that was seen last has it.
class LabelOrder {
 public:
  LabelOrder(Environment& environment, uint32_t type) : environment_{environment}, type_{type} {}

  std::strong_ordering compare(std::string_view a, std::string_view b) {
    if (const auto schema = environment_.schema(); schema != of_) {
      labels_ = Enumeration::find(*schema, type_).value_or(Enumeration{});
      of_ = schema;
    }
    return labels_.place(a).value_or(SIZE_MAX) <=> labels_.place(b).value_or(SIZE_MAX);
  }

 private:
  Environment& environment_;
  const uint32_t type_;
  std::shared_ptr<const sql::Schema> of_;
  Enumeration labels_;
};

/// nullptr: the name is not that of an enumeration's collation.
std::unique_ptr<LabelOrder> label_order_named(std::string_view name, Environment* environment) {
  if (environment == nullptr || !take_prefix(name, "pg_enum_")) return nullptr;
  return std::make_unique<LabelOrder>(*environment, number_in<uint32_t>(name).value_or(0));
}

/// The collation pg_record("",pg_numeric) has the order of each field in its name. pg_record[]ORDER is for arrays of elements with that order.
class FieldOrder {
 public:
  /// `environment`: nullptr if labels of enumerations are to sort as texts.
  explicit FieldOrder(std::string_view name, Environment* environment = nullptr) {
    take_prefix(name, "pg_record");
    is_array_ = take_prefix(name, "[]");
    for (const auto& field : is_array_ ? RecordFields{std::string{name}} : fields_of(name).value_or(RecordFields{}))
      parts_.emplace_back(field.value_or(""), environment);
    if (name.starts_with('(') && !is_array_) parts_.emplace_back("");  // for fields that are added later
    for (const auto& [known, order] : orders)
      if (name == known) order_ = order;
    if (!is_array_) labels_ = label_order_named(name, environment);
  }

  std::partial_ordering compare(std::string_view a, std::string_view b) const {
    if (is_array_) return compare_arrays(a, b, [&](const auto& x, const auto& y) { return parts_.front().compare(x, y); });
    if (labels_) return labels_->compare(a, b);
    if (parts_.empty()) return order_(nullptr, static_cast<int>(a.size()), a.data(), static_cast<int>(b.size()), b.data()) <=> 0;
    const auto left = fields_of(a).value_or(RecordFields{}), right = fields_of(b).value_or(RecordFields{});
    for (size_t i = 0; i < left.size() && i < right.size(); ++i) {
      const FieldOrder& part = parts_[std::min(i, parts_.size() - 1)];
      const auto order = left[i] && right[i] ? part.compare(*left[i], *right[i]) : std::partial_ordering{!left[i] <=> !right[i]};
      if (order != 0) return order;
    }
    return left.size() <=> right.size();
  }

 private:
  bool is_array_ = false;
  std::vector<FieldOrder> parts_;  // empty: it is for a field that has none
  std::shared_ptr<LabelOrder> labels_;
  decltype(&collate<by_bytes>) order_ = collate<by_bytes>;
};

template <class Order>
void add_owned_order(sqlite3* db, const char* name, std::unique_ptr<Order> order) {
  const auto forget = [](void* one) { delete static_cast<Order*>(one); };
  if (order &&
      sqlite3_create_collation_v2(db, name, SQLITE_UTF8, order.get(), collate<&Order::compare, Order>, forget) == SQLITE_OK)
    (void)order.release();
}

/// What SQLite has come upon and does not know yet.
void add_needed_order(void* environment, sqlite3* db, int, const char* name) {
  auto* const session = static_cast<Environment*>(environment);
  if (std::string_view{name}.starts_with("pg_record")) add_owned_order(db, name, std::make_unique<FieldOrder>(name, session));
  else if (!language_collation(name).empty()) add_named_order(db, name);
  else add_owned_order(db, name, label_order_named(name, session));
}

}  // namespace

int add_orders(sqlite3* db) {
  for (const auto& [name, compare] : orders)
    if (const int rc = sqlite3_create_collation_v2(db, name, SQLITE_UTF8, nullptr, compare, nullptr); rc != SQLITE_OK) return rc;
  return SQLITE_OK;
}

int add_orders_on_demand(sqlite3* db, Environment* environment) {
  return sqlite3_collation_needed(db, environment, add_needed_order);
}

Equality equality_of(std::string_view order) {
  return [known = FieldOrder{order}](std::string_view a, std::string_view b) { return known.compare(a, b) == 0; };
}

void add_named_order(sqlite3* db, const char* name) try {
  if (std::string_view{name}.starts_with("pg_record")) return add_owned_order(db, name, std::make_unique<FieldOrder>(name));
  add_owned_order(db, name, LanguageOrder::open(language_collation(name)));
} catch (const sql::MissingLibrary&) {
  return;  // SQLite says that there is no such collation
}

}  // namespace ddb::pg
