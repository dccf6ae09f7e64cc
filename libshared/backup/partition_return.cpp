#include "backup/partition_return.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/access/listing.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/session.hpp"

namespace ddb::backup {

namespace {

Result<void> run_each(sql::Session& session, const std::vector<std::string>& statements) {
  for (const std::string& statement : statements)
    if (auto done = session.execute(statement); !done) return std::unexpected(done.error().error);
  return {};
}

Result<void> check_rows_are_free(sql::Session& session, const sql::Partition& partition, const std::string& condition) {
  const auto found =
      session.execute(fmt::format("SELECT 1 FROM {} WHERE {} LIMIT 1", sql::quote_name(partition.root), condition));
  if (!found) return std::unexpected(found.error().error);
  if (found->rows == 0) return {};
  return fail(Code::refused,
              fmt::format("partition {} cannot return: the default partition has rows within its bound", partition.name),
              "move these rows to another table first, and insert them again afterwards");
}

}  // namespace

Result<void> PartitionReturn::check(const sql::Schema& present) const {
  for (const std::string& name : names) {
    if (std::ranges::count(names, parent_of(saved, *sql::Partition::find(saved, name))) > 0) continue;
    if (auto planned = plan(saved, present, name); !planned) return std::unexpected(planned.error());
  }
  return {};
}

Result<void> PartitionReturn::define(sql::Session& session) const {
  for (const std::string& name : names) {
    const sql::Partition partition = *sql::Partition::find(saved, name);
    if (auto locked = session.lock_definition("ALTER TABLE " + sql::quote_name(partition.root)); !locked)
      return std::unexpected(locked.error().error);
    const auto present = session.schema();
    const auto planned = present ? plan(saved, **present, name) : std::unexpected(present.error());
    if (!planned) return std::unexpected(planned.error());
    auto done = planned->taken_rows.empty() ? Result<void>{} : check_rows_are_free(session, partition, planned->taken_rows);
    if (done) done = run_each(session, planned->drops);
    if (!done) return done;
    if (auto restated = session.restate(planned->texts); !restated) return std::unexpected(restated.error().error);
    done = run_each(session, planned->creates);
    if (done) done = run_each(session, sql::restoring_statements(saved, roles, partition.id));
    if (!done) return done;
  }
  return {};
}

}  // namespace ddb::backup
