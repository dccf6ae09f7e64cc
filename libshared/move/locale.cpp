#include "move/locale.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace ddb::move {

namespace {

struct DatabaseLocale {
  std::string options;  // of CREATE COLLATION
  bool orders_bytes = false;
};

/// The columns differ between versions. The builtin provider of version 17 orders by code points.
DatabaseLocale read_locale(Connection& side) {
  const auto row = side.query(R"(
    SELECT d ->> 'datlocprovider', coalesce(d ->> 'datlocale', d ->> 'daticulocale'), d ->> 'daticurules', d ->> 'datcollate', d ->> 'datctype'
    FROM (SELECT to_json(b) AS d FROM pg_database b WHERE datname = current_database()) here)")
                       .at(0);
  const std::string &provider = row[0], &locale = row[1], &rules = row[2];
  if (provider == "i")
    return {"provider = icu, locale = " + quote_text(locale) + (rules.empty() ? "" : ", rules = " + quote_text(rules))};
  const std::string builtin = locale == "C" ? "C" : "C.UTF-8";
  const std::string &collate = provider == "b" ? builtin : row[3], &ctype = provider == "b" ? builtin : row[4];
  const std::string language = collate.substr(0, collate.find('.'));
  return {fmt::format("provider = libc, lc_collate = {}, lc_ctype = {}", quote_text(collate), quote_text(ctype)),
          language == "C" || language == "POSIX"};
}

/// Both have the same texts in their own order, each with its upper and lower case.
void compare_texts(const std::string& column, Answer postgres, Answer ddb, std::vector<Finding>& findings) {
  const auto shown = [](const std::string& text) { return quote_text(shortened(text)); };
  const auto [first, second] = std::ranges::mismatch(postgres, ddb, [](const auto& a, const auto& b) { return a[0] == b[0]; });
  if (first != postgres.end() && second != ddb.end())
    findings.push_back(
        {"differs", column,
         fmt::format("has {} before {} in PostgreSQL, and after it in ddb", shown(first->at(0)), shown(second->at(0))),
         R"(if the order matters, give the column a collation of ICU or "C" first)"});
  std::ranges::sort(postgres);
  std::ranges::sort(ddb);
  const auto [expected, mapped] = std::ranges::mismatch(postgres, ddb);
  if (expected == postgres.end() || mapped == ddb.end()) return;
  const size_t at = expected->at(1) != mapped->at(1) ? 1 : 2;
  findings.push_back({"differs", column,
                      fmt::format("has {}, whose {}() is {} in PostgreSQL, and {} in ddb", shown(expected->at(0)),
                                  at == 1 ? "upper" : "lower", shown(expected->at(at)), shown(mapped->at(at))),
                      "if case matters, give the column a collation of ICU first"});
}

}  // namespace

void give_locale(Connection& source, Connection& ddb, std::vector<Finding>& findings) {
  const DatabaseLocale wanted = read_locale(source), present = read_locale(ddb);
  if (wanted.options == present.options) return;
  const auto error =
      refusal_of([&] { ddb.run(fmt::format(R"sql(CREATE COLLATION pg_catalog."default" ({}))sql", wanted.options)); });
  if (!error) return;
  // A cluster with programs of 0.4.0 has no locales, and then only the case of letters beyond ASCII may differ.
  findings.push_back({wanted.orders_bytes && present.orders_bytes ? "differs" : "fails",
                      fmt::format("locale ({})", wanted.options), "does not move: " + error->message,
                      "create the database in ddb with the nearest locale, and use --keep-locale"});
}

void compare_collations(const Table& table, const std::string& sample, Connection& postgres, Connection& ddb,
                        std::vector<Finding>& findings) {
  for (const auto& column : postgres.query(fmt::format(R"(
      SELECT quote_ident(attname), 'COLLATE ' || nullif(attcollation, 100)::regcollation FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
      WHERE attrelid = {}::regclass AND attnum > 0 AND typcategory = 'S' ORDER BY attnum)",
                                                       quote_text(table.name)))) {
    const std::string texts = postgres.value(fmt::format(
        R"(SELECT array_agg(DISTINCT v) FROM (SELECT pg_catalog.left({}::text, 100) COLLATE "C" FROM {}) s (v) WHERE v <> '')",
        column[0], sample));
    if (texts.empty()) continue;
    const std::string query = fmt::format(
        "SELECT v, upper(v {0}), lower(v {0}) FROM pg_catalog.unnest({1}::text[]) WITH ORDINALITY u (v, n) ORDER BY v {0}, n",
        column[1], quote_text(texts));
    Answer expected = postgres.query(query);
    compare_texts(fmt::format("column {}.{}", table.name, column[0]), std::move(expected), ddb.query(query), findings);
  }
}

}  // namespace ddb::move
