#include "place.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "net/address.hpp"
#include "net/loop.hpp"
#include "sqlite/directory_server.hpp"

namespace ddb::sqlite {

namespace {

std::unexpected<Error> cannot(Code code, std::string_view what, const std::string& path) {
  return fail(code, "cannot " + std::string{what} + " " + path + ": " + std::strerror(errno));
}

}  // namespace

Result<void> at_cluster(cli::Context& context, const Stub& stub, const std::function<Result<void>(gateway::Gateway&)>& body) {
  const auto oracles = stub.data.empty() ? Result<std::string>{stub.oracles} : serve_directory(stub.data);
  if (!oracles) return std::unexpected(oracles.error());
  auto addresses = net::parse_addresses(*oracles);
  if (!addresses) return std::unexpected(addresses.error());
  net::Loop loop;
  client::ClusterOptions options;
  options.oracles = *std::move(addresses);
  options.timeout = timeout;
  options.warning = [&](const std::string& line) { context.note(line); };
  gateway::Gateway gateway{loop, options};
  gateway.list_sessions();
  return gateway.run([&]() -> Result<void> {
    if (auto opened = gateway.open(); !opened) return opened;
    auto done = body(gateway);
    gateway.close();
    return done;
  });
}

Result<std::shared_ptr<gateway::OpenDatabase>> open_database(gateway::Gateway& gateway, const std::string& name) {
  bool is_new = false;
  auto database = gateway.others().find(name, is_new);
  if (database && !*database) database->reset(&gateway.main(), [](gateway::OpenDatabase*) {});
  return database;
}

Result<void> change_settings(cli::Context& context, const Stub& stub, const std::function<void(gateway::FileSettings&)>& change) {
  return at_cluster(context, stub, [&](gateway::Gateway& gateway) -> Result<void> {
    const auto database = open_database(gateway, stub.database);
    if (!database) return std::unexpected(database.error());
    if ((*database)->name().empty()) return fail(Code::refused, "the stub names no adopted database", "see ddb-sqlite status");
    return (*database)->change_file_settings(change);
  });
}

Result<void> drop_left_database(cli::Context& context, gateway::Gateway& gateway, const std::string& name) {
  const Instant until = net::Loop::now() + 2 * sql::CatalogOptions{}.lease_ttl;
  for (bool told = false;; told = true) {
    auto dropped = gateway.others().drop(name);  // which waits for a few seconds itself
    if (dropped || dropped.error().code == Code::not_found) return {};
    if (dropped.error().code != Code::try_again || net::Loop::now() >= until) return dropped;
    if (!told) context.note("waiting for the lease of an earlier run on database " + name + " to end");
  }
}

void take_rights(const std::string& file, const std::string& of) {
  struct stat about{};
  if (::stat(of.c_str(), &about) != 0) return;
  // Who may not give files away keeps them: nobody else loses a right by it.
  if (::chown(file.c_str(), about.st_uid, about.st_gid) != 0 && errno != EPERM) return;
  (void)::chmod(file.c_str(), about.st_mode & 07777);
}

Result<void> sync_directory(const std::string& file) {
  const auto parent = std::filesystem::path{file}.parent_path();
  const std::string directory = parent.empty() ? "." : parent.string();
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return cannot(Code::io, "open", directory);
  const bool synced = ::fsync(fd) == 0;
  ::close(fd);
  return synced ? Result<void>{} : cannot(Code::io, "write", directory);
}

Result<void> write_stub(const std::string& path, const Stub& stub) {
  const auto text = to_file(stub);
  if (!text) return std::unexpected(text.error());
  const std::string fresh = path + ".new";
  const int fd = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
  if (fd < 0) return cannot(Code::cannot_create, "create", fresh);
  const bool written = ::write(fd, text->data(), text->size()) == static_cast<ssize_t>(text->size()) && ::fsync(fd) == 0;
  const auto failed = written ? std::unexpected<Error>{Error{}} : cannot(Code::io, "write", fresh);
  ::close(fd);
  if (!written) {
    ::unlink(fresh.c_str());
    return failed;
  }
  take_rights(fresh, path);
  if (::rename(fresh.c_str(), path.c_str()) != 0) return cannot(Code::io, "rename to", path);
  return sync_directory(path);
}

}  // namespace ddb::sqlite
