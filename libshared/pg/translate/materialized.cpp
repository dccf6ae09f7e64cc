#include "pg/translate/materialized.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view suffix = "$query";

}  // namespace

std::string query_name(std::string_view materialized) { return std::string{materialized} + std::string{suffix}; }

std::string_view materialized_by(std::string_view view) {
  return view.size() > suffix.size() && view.ends_with(suffix) ? view.substr(0, view.size() - suffix.size()) : std::string_view{};
}

const sql::View* find_query(const sql::Schema& schema, std::string_view table) {
  return schema.views.empty() ? nullptr : schema.find_view(query_name(table));
}

}  // namespace ddb::pg
