// Values of enumerations, which are texts: only their type's labels, in the order that it has them; and the orders of languages.
#include <sqlite3.h>

#include <charconv>
#include <memory>

#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

/// The type as the schema that was seen last has it.
class KnownEnumeration {
 public:
  KnownEnumeration(Environment& environment, uint32_t type) : environment_{environment}, type_{type} {}

  size_t place(std::string_view label) {
    if (const auto schema = environment_.schema(); schema != of_) {
      labels_ = Enumeration::find(*schema, type_);
      of_ = schema;
    }
    return labels_ ? labels_->place(label).value_or(labels_->labels.size()) : 0;
  }

 private:
  Environment& environment_;
  const uint32_t type_;
  std::shared_ptr<const sql::Schema> of_;
  std::optional<Enumeration> labels_;
};

int compare_labels(void* known, int size_a, const void* a, int size_b, const void* b) {
  auto& type = *static_cast<KnownEnumeration*>(known);
  const size_t left = type.place({static_cast<const char*>(a), static_cast<size_t>(size_a)});
  const size_t right = type.place({static_cast<const char*>(b), static_cast<size_t>(size_b)});
  return left < right ? -1 : left > right ? 1 : 0;
}

int compare_texts(void* order, int size_a, const void* a, int size_b, const void* b) {
  const auto found = static_cast<const LanguageOrder*>(order)->compare(
      {static_cast<const char*>(a), static_cast<size_t>(size_a)}, {static_cast<const char*>(b), static_cast<size_t>(size_b)});
  return found < 0 ? -1 : found > 0 ? 1 : 0;
}

/// What SQLite has come upon and does not know yet.
void add_order(void* environment, sqlite3* db, int, const char* name) {
  const std::string_view wanted{name};
  if (!language_collation(wanted).empty()) return add_language_order(db, name);
  const std::string_view prefix = "pg_enum_";
  uint32_t type = 0;
  if (!wanted.starts_with(prefix)) return;
  std::from_chars(wanted.begin() + prefix.size(), wanted.end(), type);
  auto known = std::make_unique<KnownEnumeration>(*static_cast<Environment*>(environment), type);
  const auto forget = [](void* one) { delete static_cast<KnownEnumeration*>(one); };
  if (sqlite3_create_collation_v2(db, name, SQLITE_UTF8, known.get(), compare_labels, forget) == SQLITE_OK) (void)known.release();
}

/// pg_enum(value, type)
void enumerated(const Call& call) {
  const std::string label = call.text(0);
  const auto type = Enumeration::find(*call.environment().schema(), static_cast<uint32_t>(call.integer(1)));
  if (type && type->place(label)) return call.give(label);
  call.fail("invalid input value for enum " + (type ? type->name : std::string{"of another database"}) + ": \"" + label + "\"");
}

/// pg__enum(array, type of the array)
void enumerated_array(const Call& call) {
  const Array labels = array_of(call.text(0));
  const auto type = Enumeration::find(*call.environment().schema(), static_cast<uint32_t>(call.integer(1)) + enumeration_arrays);
  for (const auto& label : labels)
    if (type && label && !type->place(*label))
      return call.fail("invalid input value for enum " + type->name + ": \"" + *label + "\"");
  call.give(array_text(labels));
}

constexpr std::array of_enumerations{
    Function{"pg_enum", 2, strict<enumerated>},
    Function{"pg__enum", 2, strict<enumerated_array>},
};

}  // namespace

std::span<const Function> enumeration_functions() { return of_enumerations; }

void add_language_order(sqlite3* db, const char* name) {
  std::unique_ptr<LanguageOrder> order;
  try {
    order = LanguageOrder::open(language_collation(name));
  } catch (const sql::MissingLibrary&) {
    return;  // SQLite says that there is no such collation
  }
  if (!order) return;
  const auto forget = [](void* one) { delete static_cast<LanguageOrder*>(one); };
  if (sqlite3_create_collation_v2(db, name, SQLITE_UTF8, order.get(), compare_texts, forget) == SQLITE_OK) (void)order.release();
}

int add_enumerations(sqlite3* db, Environment* environment) { return sqlite3_collation_needed(db, environment, add_order); }

}  // namespace ddb::pg
