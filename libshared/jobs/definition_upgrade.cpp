#include "jobs/definition_upgrade.hpp"

#include "pg/depend/earlier_definitions.hpp"

namespace ddb::jobs {

/// An open migration allows no other definition, and its end is another version of the schema.
bool has_unbound_definitions(sql::Schema stored) {
  const auto schema = sql::sealed(std::move(stored));
  return schema->open.empty() && !pg::depend::find_earlier_definitions(*schema).bound.empty();
}

Result<size_t> bind_definitions(gateway::Gateway& gateway, const std::string& database) {
  const auto other = database.empty() ? nullptr : gateway.others().find_listed(database);
  const auto opened = other ? gateway.session_in(*other ? **other : gateway.main(), {}) : std::unexpected(other.error());
  if (!opened) return std::unexpected(opened.error());
  sql::Session& session = **opened;
  if (const auto begun = session.execute("BEGIN"); !begun) return std::unexpected(begun.error().error);
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  const std::vector<sql::Restatement> bound = pg::depend::find_earlier_definitions(**schema).bound;
  if (const auto restated = session.restate(bound); !restated) return std::unexpected(restated.error().error);
  if (const auto committed = session.execute("COMMIT"); !committed) return std::unexpected(committed.error().error);
  return bound.size();
}

}  // namespace ddb::jobs
