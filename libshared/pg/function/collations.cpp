// The orders of values that are stored as texts, as collations of SQLite, and the case of letters in a language.
#include <algorithm>
#include <memory>

#include "pg/function/call.hpp"
#include "pg/function/memoized_order.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/language_order.hpp"
#include "pg/type/type_order.hpp"
#include "sql/row/collation_versions.hpp"

namespace ddb::pg {

namespace {

template <class Order>
int collate(void* order, int size_a, const void* a, int size_b, const void* b) {
  env::offer_yield();  // SQLite sorts megabytes within one step
  const auto result = static_cast<Order*>(order)->compare({static_cast<const char*>(a), static_cast<size_t>(size_a)},
                                                          {static_cast<const char*>(b), static_cast<size_t>(size_b)});
  return result < 0 ? -1 : result == 0 ? 0 : 1;
}

/// The places of the labels of one enumeration, as the session's schema has them now.
class LabelOrder {
 public:
  explicit LabelOrder(Environment& environment) : environment_{environment} {}

  size_t operator()(uint32_t type, std::string_view label) {
    if (const auto schema = environment_.schema(); schema != of_) {
      labels_ = Enumeration::find(*schema, type).value_or(Enumeration{});
      of_ = schema;
    }
    return labels_.place(label).value_or(SIZE_MAX);
  }

 private:
  Environment& environment_;
  std::shared_ptr<const sql::Schema> of_;
  Enumeration labels_;
};

/// An order that may have labels, whose places change with the schema.
class SchemaOrder {
 public:
  SchemaOrder(const char* name, Environment& environment)
      : environment_{environment}, order_{std::make_unique<TypeOrder>(name, LabelOrder{environment})} {}

  std::strong_ordering compare(std::string_view a, std::string_view b) {
    if (a == b) return std::strong_ordering::equal;
    if (const auto schema = environment_.schema(); schema != of_) {
      order_.forget_keys();
      of_ = schema;
    }
    return order_.compare(a, b);
  }

 private:
  Environment& environment_;
  std::shared_ptr<const sql::Schema> of_;
  MemoizedOrder order_;
};

template <class Order>
void add_owned_order(sqlite3* db, const char* name, std::unique_ptr<Order> order) {
  const auto forget = [](void* one) { delete static_cast<Order*>(one); };
  if (order && sqlite3_create_collation_v2(db, name, SQLITE_UTF8, order.get(), collate<Order>, forget) == SQLITE_OK)
    (void)order.release();
}

void add_type_order(sqlite3* db, const char* name) {
  add_owned_order(db, name, std::make_unique<MemoizedOrder>(std::make_unique<TypeOrder>(name)));
}

/// What SQLite has come upon and does not know yet.
void add_needed_order(void* environment, sqlite3* db, int, const char* name) try {
  auto* const session = static_cast<Environment*>(environment);
  const bool may_have_labels = std::string_view{name}.starts_with("pg_record") || std::string_view{name}.starts_with("pg_enum_");
  if (may_have_labels && session != nullptr) add_owned_order(db, name, std::make_unique<SchemaOrder>(name, *session));
  else add_named_order(db, name);
} catch (const sql::MissingLibrary&) {
  return;  // as in add_named_order()
}

/// pg_case(text, 'lower' or 'upper' or 'initcap', order)
std::string mapped_case(const Call& call) {
  const std::string function = call.text(1), order = call.text(2);
  const LetterCase wanted = function == "lower"   ? LetterCase::lower
                            : function == "upper" ? LetterCase::upper
                                                  : LetterCase::capitals;
  return in_case(call.text(0), wanted, sql::LanguageName::parse(order).value_or(sql::LanguageName{}));
}

/// "C" and "POSIX" have none.
std::optional<std::string> collation_version(int64_t oid) {
  return oid == 950 || oid == 951 ? std::nullopt : std::optional{sql::running_collation_version()};
}

}  // namespace

const FunctionList collation_functions{Function{"pg_case", 3, strict<mapped_case>},
                                       Function{"pg_collation_version", strict<collation_version>}.needing(Needs::moment)};

void add_orders(sqlite3* db) {
  for (const char* const name : TypeOrder::simple_names()) add_type_order(db, name);
}

int add_orders_on_demand(sqlite3* db, Environment* environment) {
  return sqlite3_collation_needed(db, environment, add_needed_order);
}

Equality equality_of(std::string_view order) {
  return [known = TypeOrder{order}](std::string_view a, std::string_view b) { return known.compare(a, b) == 0; };
}

void add_named_order(sqlite3* db, const char* name) try {
  const std::string order = sql::to_lower(name);
  if (order.starts_with("pg_record") || (order.ends_with("[]") && sql::involves_language(order))) add_type_order(db, name);
  else add_owned_order(db, name, LanguageOrder::open(order));
} catch (const sql::MissingLibrary&) {
  return;  // SQLite says that there is no such collation
}

}  // namespace ddb::pg
