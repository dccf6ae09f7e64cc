// The orders of values that are stored as texts, as collations of SQLite.
#include <algorithm>
#include <array>
#include <memory>

#include "pg/function/call.hpp"
#include "pg/type/address.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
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
/// A long double holds every integer that there is.
std::partial_ordering by_number(std::string_view a, std::string_view b) {
  return std::strtold(std::string{a}.c_str(), nullptr) - std::strtold(std::string{b}.c_str(), nullptr) <=> 0;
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

/// Element by element, NULL behind all others; a shorter one comes before those that it begins.
template <TextOrder compare>
std::partial_ordering by_elements(std::string_view a, std::string_view b) {
  const Array left = array_of(a), right = array_of(b);
  return std::lexicographical_compare_three_way(
      left.begin(), left.end(), right.begin(), right.end(),
      [](const auto& x, const auto& y) { return x && y ? compare(*x, *y) : std::partial_ordering{!x <=> !y}; });
}

constexpr std::array orders{std::pair{"pg_interval", &collate<by_length>},
                            std::pair{"pg_citext", &collate<by_lower_case>},
                            std::pair{"pg_json", &collate<compare_json>},
                            std::pair{"pg_numeric", &collate<by_decimal>},
                            std::pair{"pg_networks", &collate<by_network>},
                            std::pair{"pg_range", &collate<by_range<false>>},
                            std::pair{"pg_text_range", &collate<by_range<true>>},
                            std::pair{"pg_numbers", &collate<by_elements<by_number>>},
                            std::pair{"pg_moments", &collate<by_elements<by_moment>>},
                            std::pair{"pg_amounts", &collate<by_elements<by_amount>>},
                            std::pair{"pg_citexts", &collate<by_elements<by_lower_case>>},
                            std::pair{"pg_texts", &collate<by_elements<by_bytes>>}};

/// The collation pg_record("",pg_numeric) has the order of each field in its name, and pg_record[](...) is for arrays of such records.
class FieldOrder {
 public:
  explicit FieldOrder(std::string_view name) : is_array_{take_prefix(name, "[]")} {
    for (const auto& field : is_array_ ? RecordFields{std::string{name}} : fields_of(name).value_or(RecordFields{}))
      parts_.emplace_back(field.value_or(""));
    if (name.starts_with('(') && !is_array_) parts_.emplace_back("");  // for fields that are added later
    for (const auto& [known, order] : orders)
      if (name == known) order_ = order;
  }

  std::strong_ordering compare(std::string_view a, std::string_view b) const {
    const auto split = [&](std::string_view text) {
      return is_array_ ? array_of(text) : fields_of(text).value_or(RecordFields{});
    };
    if (parts_.empty()) return order_(nullptr, static_cast<int>(a.size()), a.data(), static_cast<int>(b.size()), b.data()) <=> 0;
    const auto left = split(a), right = split(b);
    for (size_t i = 0; i < left.size() && i < right.size(); ++i) {
      const FieldOrder& part = parts_[std::min(i, parts_.size() - 1)];
      const auto order = left[i] && right[i] ? part.compare(*left[i], *right[i]) : !left[i] <=> !right[i];
      if (order != 0) return order;
    }
    return left.size() <=> right.size();
  }

 private:
  bool is_array_;
  std::vector<FieldOrder> parts_;  // empty: it is for a field that has none
  decltype(&collate<by_bytes>) order_ = collate<by_bytes>;
};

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

template <class Order>
void add_owned_order(sqlite3* db, const char* name, std::unique_ptr<Order> order) {
  const auto forget = [](void* one) { delete static_cast<Order*>(one); };
  if (order &&
      sqlite3_create_collation_v2(db, name, SQLITE_UTF8, order.get(), collate<&Order::compare, Order>, forget) == SQLITE_OK)
    (void)order.release();
}

/// What SQLite has come upon and does not know yet.
void add_needed_order(void* environment, sqlite3* db, int, const char* name) {
  std::string_view wanted{name};
  if (!language_collation(wanted).empty() || wanted.starts_with("pg_record")) return add_named_order(db, name);
  if (!take_prefix(wanted, "pg_enum_")) return;
  const uint32_t type = number_in<uint32_t>(wanted).value_or(0);
  add_owned_order(db, name, std::make_unique<LabelOrder>(*static_cast<Environment*>(environment), type));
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
  if (std::string_view fields{name}; take_prefix(fields, "pg_record"))
    return add_owned_order(db, name, std::make_unique<FieldOrder>(fields));
  add_owned_order(db, name, LanguageOrder::open(language_collation(name)));
} catch (const sql::MissingLibrary&) {
  return;  // SQLite says that there is no such collation
}

}  // namespace ddb::pg
