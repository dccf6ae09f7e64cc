#include "pg/type/collation.hpp"

#include <unicode/uloc.h>

#include <algorithm>
#include <utility>

#include "pg/type/language_order.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/tsearch/on_demand.hpp"

namespace ddb::pg {

std::string language_collation(std::string_view name) {
  std::string out = sql::to_lower(name);
  const auto language = sql::LanguageName::parse(out);
  if (!language) return {};
  const size_t end = language->tag.size();
  bool extends = false;  // behind -u-, as in de-u-co-phonebk
  for (size_t first = std::min(out.find('-'), end) + 1; first < end;) {
    const size_t behind = std::min(out.find('-', first), end);
    const auto raise = [&](size_t letters) {
      for (size_t i = first; i < first + letters; ++i)
        if (out[i] >= 'a' && out[i] <= 'z') out[i] = static_cast<char>(out[i] - 'a' + 'A');
    };
    extends = extends || behind == first + 1;
    if (!extends && behind == first + 2) raise(2);  // a country
    if (!extends && behind == first + 4) raise(1);  // a script
    first = behind + 1;
  }
  return out;
}

bool sorts_by_language(std::string_view order) {
  return sql::LanguageName::parse(order).value_or(sql::LanguageName{}).tag != sql::LanguageName::of_bytes;
}

bool is_nondeterministic(std::string_view order) {
  return sql::LanguageName::parse(order).value_or(sql::LanguageName{}).is_loose;
}

std::string tag_of_libc_locale(std::string_view locale) {
  std::string tag = sql::to_lower(locale.substr(0, locale.find_first_of(".@")));
  if (tag == "c" || tag == "posix") return std::string{sql::LanguageName::of_bytes};
  const auto is_letter = [](char c) { return c >= 'a' && c <= 'z'; };
  if (tag.size() < 5 || tag.size() > 6 || std::ranges::count_if(tag, is_letter) + 1 != std::ssize(tag)) return {};
  return is_letter(std::exchange(tag[tag.size() - 3], '-')) ? "" : tag;
}

static std::string order_of_libc_locale(std::string_view locale) {
  const std::string tag = tag_of_libc_locale(locale);
  return language_collation(sql::LanguageName{.tag = tag, .is_libc = true}.text());
}

const std::vector<std::string>& language_collations() try {
  static const std::vector<std::string> all = [] {
    std::vector<std::string> out{"und-x-icu"}, of_libc{order_of_libc_locale(plain_locale)};
    for (int32_t i = 0; i < DDB_ICU(uloc_countAvailable)(); ++i) {
      const std::string locale = DDB_ICU(uloc_getAvailable)(i);
      out.push_back(LanguageOrder::tag_of(locale).append(language_suffix));
      if (std::string order = order_of_libc_locale(locale); !order.empty()) of_libc.push_back(std::move(order));
    }
    out.insert(out.end(), of_libc.begin(), of_libc.end());
    return out;
  }();
  return all;
} catch (const sql::MissingLibrary&) {
  static const std::vector<std::string> none;
  return none;
}

const sql::SchemaObject* find_created_collation(const sql::Schema& schema, std::span<const std::string> path,
                                                std::string_view space, std::string_view name) {
  if (schema.collations.empty() || (space.empty() && (has_ascii_case(name) || name == "default"))) return nullptr;
  const std::string own = std::string{name}.append(sql::collation_suffix);
  const auto find_in = [&](std::string_view one) -> const sql::SchemaObject* {
    for (const auto& [id, object] : schema.collations)
      if (object.identity.place() == Place{one, own} && object.name != sql::default_collation_name) return &object;
    return nullptr;
  };
  if (!space.empty()) return find_in(space);
  for (const std::string& one : path)
    if (const auto* const found = find_in(one)) return found;
  return find_in("public");
}

const sql::SchemaObject* find_created_collation(const sql::Schema& schema, std::string_view order) {
  for (const auto& [id, object] : schema.collations)
    if (order_of_collation(object) == order && object.name != sql::default_collation_name) return &object;
  return nullptr;
}

std::optional<std::string> find_collation(const sql::Schema& schema, std::span<const std::string> path, std::string_view space,
                                          std::string_view name) {
  if (const auto* const created = find_created_collation(schema, path, space, name)) return order_of_collation(*created);
  if (name == "default") return "";
  if (has_ascii_case(name)) return std::string{name};
  if (name == "ucs_basic") return "C";
  const bool is_icu = sql::to_lower(name).ends_with(language_suffix);
  std::string order = is_icu ? language_collation(name) : name.find_first_of("._") != name.npos ? order_of_libc_locale(name) : "";
  if (order.empty()) return std::nullopt;
  if (std::ranges::count(language_collations(), order) > 0) return order;
  const auto opened = is_icu ? LanguageOrder::open(order) : nullptr;
  return opened && opened->is_tailored() ? std::optional{std::move(order)} : std::nullopt;
}

sql::ObjectIdentity collation_identity(const sql::Schema& schema, std::string_view order) {
  sql::ObjectIdentity out{sql::ObjectKind::collation, "pg_catalog", std::string{order.empty() ? "default" : order}};
  if (const auto* const created = find_created_collation(schema, order)) {
    out = created->identity;
    out.name.resize(out.name.size() - sql::collation_suffix.size());
  } else if (const auto language = sql::LanguageName::parse(order); language && language->is_libc) {
    out.name.assign(sorts_by_language(order) ? language->tag : "C").append(".utf8");
    std::ranges::replace(out.name, '-', '_');
  }
  return out;
}

std::string shown_collation(const sql::Schema& schema, std::string_view order) {
  const sql::ObjectIdentity identity = collation_identity(schema, order);
  return shown_place(identity.place(), identity.schema != "pg_catalog");
}

const std::string& order_of_collation(const sql::SchemaObject& created) {
  return std::get<sql::CollationDescriptor>(descriptor_of(created).object).order;
}

std::string declared_with(std::string declaration, std::string_view order) {
  if (!order.empty())
    declaration.insert(std::min(declaration.find('('), declaration.size()), std::string{collation_word} + sql::quote_name(order));
  return declaration;
}

}  // namespace ddb::pg
