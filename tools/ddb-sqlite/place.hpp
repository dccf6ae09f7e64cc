// An embedded gateway to the cluster that a stub names.
#pragma once

#include <chrono>
#include <functional>

#include "cli/tool.hpp"
#include "gateway/gateway.hpp"
#include "sqlite/stub.hpp"

namespace ddb::sqlite {

constexpr std::chrono::seconds timeout{10};

/// Runs `body` in a fiber. Errors: of the cluster; those of `body`.
Result<void> at_cluster(cli::Context& context, const Stub& stub, const std::function<Result<void>(gateway::Gateway&)>& body);

/// Opens the database of this name; an empty one means the main database. Errors: not_found; of the cluster.
Result<std::shared_ptr<gateway::OpenDatabase>> open_database(gateway::Gateway& gateway, const std::string& name);
/// OpenDatabase::change_file_settings() for the stub's database. Errors: refused for the main one; as open_database().
Result<void> change_settings(cli::Context& context, const Stub& stub, const std::function<void(gateway::FileSettings&)>& change);

/// Drops a database, if it is there. A run that was killed counts as its user until its lease ends, so that is waited for.
Result<void> drop_left_database(cli::Context& context, gateway::Gateway& gateway, const std::string& name);

/// The file gets the owner and the rights of another, as far as this user may.
void take_rights(const std::string& file, const std::string& of);
/// A renamed file is there after a power cut, too. Errors: io.
Result<void> sync_directory(const std::string& file);
/// Atomically, and on disk. Errors: io, cannot_create.
Result<void> write_stub(const std::string& path, const Stub& stub);

}  // namespace ddb::sqlite
