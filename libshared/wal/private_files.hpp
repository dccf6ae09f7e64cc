// The permissions of new data, backups and logs, which hold rows and password verifiers.
//
// They are for their owner alone, unless the operator has opened their directory to a group. The functions are inline because programs
// without a store use them too.
#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

namespace ddb::wal {

/// Returns the mode for a new directory at `path`, before the umask. Its group gets the rights that it has in the parent, if these exceed
/// those of all users. So 0755 passes nothing on, and 0750 does.
inline mode_t private_directory_mode(const std::filesystem::path& path) {
  const auto parent = (path.has_filename() ? path : path.parent_path()).parent_path();
  struct stat status{};
  if (::stat(parent.empty() ? "." : parent.c_str(), &status) != 0) return S_IRWXU;
  const bool inherits_group = (status.st_mode & S_ISGID) != 0 || status.st_gid == ::getegid();
  const mode_t of_group = status.st_mode & S_IRWXG, of_others = (status.st_mode & S_IRWXO) << 3;
  return inherits_group && (of_group & ~of_others) != 0 ? S_IRWXU | of_group : S_IRWXU;
}

/// Returns the mode for a new file at `path`, by the same rule.
inline mode_t private_file_mode(const std::filesystem::path& path) { return private_directory_mode(path) & ~(S_IXUSR | S_IXGRP); }

/// Calls open(2), and gives a file that it creates a private mode.
inline int open_private(const std::string& path, int flags) {
  return ::open(path.c_str(), flags | O_CLOEXEC, (flags & O_CREAT) != 0 ? private_file_mode(path) : 0);
}

/// Creates a private directory unless it exists. Missing parents get the usual mode, as by `mkdir -p -m`.
inline std::error_code make_private_directory(const std::filesystem::path& path) {
  const auto directory = path.has_filename() ? path : path.parent_path();
  std::error_code error;
  if (directory.has_parent_path()) std::filesystem::create_directories(directory.parent_path(), error);
  if (error || ::mkdir(directory.c_str(), private_directory_mode(directory)) == 0) return error;
  const std::error_code failure{errno, std::generic_category()};
  return std::filesystem::is_directory(directory, error) ? error : failure;
}

/// Returns a warning if all users can enter `directory`, which needs that they can pass through each of its parents.
inline std::optional<std::string> open_directory_warning(const std::string& directory) {
  std::error_code error;
  auto path = std::filesystem::canonical(directory, error);
  if (error) return std::nullopt;
  for (struct stat status{}; path.has_relative_path(); path = path.parent_path())
    if (::stat(path.c_str(), &status) != 0 || (status.st_mode & S_IXOTH) == 0) return std::nullopt;
  return directory + " is open to all users of this machine: run chmod o= " + directory;
}

}  // namespace ddb::wal
