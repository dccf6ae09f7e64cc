#include "sql/catalog/definition_publisher.hpp"

#include <utility>

#include "sql/catalog/change_checks.hpp"
#include "sql/catalog/index_states.hpp"
#include "sql/row/attempts.hpp"

namespace ddb::sql {

Result<ShadowAttempt> DefinitionPublisher::run(std::string_view ddl, const DefinitionFields& fields,
                                               std::optional<IndexRef> retired) {
  if (auto held = gateway_.ensure_lease(); !held) return std::unexpected(held.error());
  SchemaPublisher::Place place;
  return with_attempts(change_attempts_max, [&](int attempts) -> Attempted<ShadowAttempt> {
    place = publisher_.queue_after(attempts);
    auto attempt = try_run(ddl, fields, retired);
    if (!attempt) return std::unexpected(attempt.error());
    if (*attempt) return std::move(**attempt);
    return schema_keeps_changing();
  });
}

/// nullopt: it has to be tried again.
Result<std::optional<ShadowAttempt>> DefinitionPublisher::try_run(std::string_view ddl, const DefinitionFields& fields,
                                                                  std::optional<IndexRef> retired) {
  auto before = drafts_.settled();
  if (!before) return std::unexpected(before.error());
  if (retired) {
    const Index* const index = find_index(before->schema, *retired);
    if (index == nullptr || index->state != IndexState::delete_only) return std::optional{ShadowAttempt{}};
  }
  auto attempt = shadow_.run(ddl, fields, std::move(*before));
  if (!attempt || !*attempt) return attempt;
  const auto doubted = publisher_.doubt_dropped((*attempt)->before.schema, (*attempt)->after);
  if (!doubted) return std::unexpected(doubted.error());
  if (*doubted) return std::optional<ShadowAttempt>{};
  if (const auto used = (*attempt)->still_used(); !used.empty()) {
    for (const auto& index : used)
      if (auto done = retire_index(publisher_, gateway_, index); !done) return std::unexpected(done.error());
    return std::optional<ShadowAttempt>{};
  }
  if (auto done = gateway_.wait_for((*attempt)->after.version); !done) return std::unexpected(done.error());
  return attempt;
}

}  // namespace ddb::sql
