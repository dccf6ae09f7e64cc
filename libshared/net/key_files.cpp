#include "net/key_files.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <vector>

#include "codec/pasted_text.hpp"

namespace ddb::net {

namespace {

constexpr size_t file_bytes_max = 1 << 20;  // of many authorities

struct Descriptor {
  explicit Descriptor(int opened) : number{opened} {}
  ~Descriptor() {
    if (number >= 0) ::close(number);
  }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  const int number;
};

Error unreadable(const std::string& path) {
  const int reason = errno;
  return {reason == EACCES || reason == EPERM ? Code::refused : Code::io,
          "cannot read " + path + ": " + std::strerror(reason),
          {},
          {}};
}

Result<Bytes> read_file(int directory, const std::string& name, const std::string& path, bool is_private) {
  const Descriptor file{::openat(directory, name.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  if (file.number < 0 && errno == ENOENT) return fail(Code::not_found, "there is no " + path, "ddb-keys makes it");
  struct stat status{};
  if (file.number < 0 || ::fstat(file.number, &status) != 0) return std::unexpected(unreadable(path));
  // As in PostgreSQL, root may let a group read its key: that is how Kubernetes mounts secrets.
  const mode_t forbidden = (status.st_uid == 0 ? S_IWGRP | S_IXGRP : S_IRWXG) | S_IRWXO;
  if (is_private && (status.st_mode & forbidden) != 0)
    return fail(Code::refused, "others can read the key " + path, "chmod 600 " + path + ", or 640 if root owns it");
  Bytes text(S_ISREG(status.st_mode) ? std::min(static_cast<size_t>(status.st_size), file_bytes_max) : file_bytes_max, '\0');
  size_t size = 0;
  for (ssize_t got = 1; got > 0 && size < text.size(); size += static_cast<size_t>(got)) {
    got = ::read(file.number, text.data() + size, text.size() - size);
    if (got < 0) return std::unexpected(unreadable(path));
  }
  text.resize(size);
  return codec::with_pem_lines(codec::plain_text(text));
}

/// Those without their ending; what is being put in place by ddb-keys begins with a dot.
Result<std::vector<std::string>> names_in(int directory, const std::string& path, const std::string& ending) {
  const std::unique_ptr<DIR, int (*)(DIR*)> list{::fdopendir(::openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)),
                                                 ::closedir};
  if (!list) return std::unexpected(unreadable(path));
  std::vector<std::string> names;
  for (;;) {
    errno = 0;
    const dirent* const entry = ::readdir(list.get());
    if (entry == nullptr && errno != 0) return std::unexpected(unreadable(path));
    if (entry == nullptr) break;
    const std::string name = entry->d_name;
    if (name.ends_with(ending) && name[0] != '.' && name != "ca" + ending)
      names.push_back(name.substr(0, name.size() - ending.size()));
  }
  std::ranges::sort(names);
  return names;
}

/// Whose keys they are, where the place names a directory.
Result<void> find_name(int directory, KeyFiles& files) {
  const auto keys = names_in(directory, files.directory, ".key");
  if (!keys) return std::unexpected(keys.error());
  if (keys->size() > 1)
    return fail(
        Code::usage,
        "there are several keys in " + files.directory + ": " + (*keys)[0] + ", " + (*keys)[1] + (keys->size() > 2 ? "..." : ""),
        "say which: " + files.path((*keys)[0]));
  if (!keys->empty()) return files.name = keys->front(), Result<void>{};
  const auto certificates = names_in(directory, files.directory, ".crt");
  if (!certificates) return std::unexpected(certificates.error());
  if (!certificates->empty()) files.lonely = certificates->front();
  return {};
}

bool is_there(int directory, const std::string& name) {
  struct stat status{};
  return ::fstatat(directory, name.c_str(), &status, 0) == 0;
}

}  // namespace

KeyFiles look_for_keys(const std::string& place) {
  KeyFiles files{.directory = place, .trouble = {}, .name = {}, .lonely = {}};
  const auto troubled = [&](Error error) {
    files.trouble = std::move(error);
    return files;
  };
  const Error none{
      Code::not_found, "there are no keys in " + place, "give --certs the directory that ddb-keys has made, or DIR/NAME", {}};
  const auto open = [](const std::string& path) { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); };
  int opened = open(place);
  const bool names_pair = opened < 0 && (errno == ENOENT || errno == ENOTDIR);
  if (names_pair) {
    const std::filesystem::path path{place};
    files.directory = path.has_parent_path() ? path.parent_path().string() : ".";
    files.name = path.filename();
    opened = open(files.directory);
    if (opened < 0 && (errno == ENOENT || errno == ENOTDIR)) return troubled(none);
  }
  if (opened < 0) return troubled(unreadable(files.directory));
  const Descriptor directory{opened};

  struct stat status{};
  files.required = ::fstatat(directory.number, "required", &status, 0) == 0;
  if (!files.required && errno != ENOENT) return troubled(unreadable(files.path("required")));
  files.revoked = read_file(directory.number, "revoked", files.path("revoked"), false);
  if (!files.revoked && files.revoked.error().code == Code::not_found) files.revoked = Bytes{};
  if (names_pair && !is_there(directory.number, files.name + ".key") && !is_there(directory.number, files.name + ".crt"))
    return troubled(none);
  if (!names_pair) {
    if (auto found = find_name(directory.number, files); !found) return troubled(found.error());
  }
  files.authority = read_file(directory.number, "ca.crt", files.path("ca.crt"), false);
  if (files.name.empty()) return files;
  files.certificate = read_file(directory.number, files.name + ".crt", files.path(files.name + ".crt"), false);
  files.key = read_file(directory.number, files.name + ".key", files.path(files.name + ".key"), true);
  return files;
}

}  // namespace ddb::net
