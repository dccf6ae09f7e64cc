// Runs one DDL statement on the shadow and publishes it, after retiring the indexes that it drops. New indexes are left delete_only.
#pragma once

#include <optional>
#include <string_view>

#include "base/result.hpp"
#include "sql/catalog/change_shadow.hpp"
#include "sql/catalog/schema_publisher.hpp"

namespace ddb::sql {

struct DefinitionPublisherUses {
  GatewaySchema& gateway_;
  Drafts& drafts_;
  ChangeShadow& shadow_;
  SchemaPublisher& publisher_;
};

/// The caller has the SchemaChanger's turn.
class DefinitionPublisher : private DefinitionPublisherUses {
 public:
  explicit DefinitionPublisher(const DefinitionPublisherUses& uses) : DefinitionPublisherUses{uses} {}

  /// `retired`: the statement does nothing unless this index is delete_only.
  Result<ShadowAttempt> run(std::string_view ddl, const DefinitionFields& fields, std::optional<IndexRef> retired = {});

 private:
  Result<std::optional<ShadowAttempt>> try_run(std::string_view ddl, const DefinitionFields& fields,
                                               std::optional<IndexRef> retired);
};

}  // namespace ddb::sql
