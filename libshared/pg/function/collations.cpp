// The orders of values that are stored as texts, as collations of SQLite.
#include <algorithm>
#include <memory>

#include "pg/function/call.hpp"
#include "pg/type/address.hpp"
#include "pg/type/collation.hpp"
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
  if (!language_collation(wanted).empty()) return add_language_order(db, name);
  if (!take_prefix(wanted, "pg_enum_")) return;
  const uint32_t type = number_in<uint32_t>(wanted).value_or(0);
  add_owned_order(db, name, std::make_unique<LabelOrder>(*static_cast<Environment*>(environment), type));
}

}  // namespace

int add_orders(sqlite3* db) {
  for (const auto& [name, compare] : {std::pair{"pg_interval", &collate<by_length>},
                                      {"pg_citext", collate<by_lower_case>},
                                      {"pg_json", collate<compare_json>},
                                      {"pg_numeric", collate<by_decimal>},
                                      {"pg_networks", collate<by_network>},
                                      {"pg_range", collate<by_range<false>>},
                                      {"pg_text_range", collate<by_range<true>>},
                                      {"pg_numbers", collate<by_elements<by_number>>},
                                      {"pg_moments", collate<by_elements<by_moment>>},
                                      {"pg_amounts", collate<by_elements<by_amount>>},
                                      {"pg_citexts", collate<by_elements<by_lower_case>>},
                                      {"pg_texts", collate<by_elements<by_bytes>>}})
    if (const int rc = sqlite3_create_collation_v2(db, name, SQLITE_UTF8, nullptr, compare, nullptr); rc != SQLITE_OK) return rc;
  return SQLITE_OK;
}

int add_orders_on_demand(sqlite3* db, Environment* environment) {
  return sqlite3_collation_needed(db, environment, add_needed_order);
}

void add_language_order(sqlite3* db, const char* name) try {
  add_owned_order(db, name, LanguageOrder::open(language_collation(name)));
} catch (const sql::MissingLibrary&) {
  return;  // SQLite says that there is no such collation
}

}  // namespace ddb::pg
