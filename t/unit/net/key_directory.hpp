#pragma once

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "certificates.hpp"

namespace ddb::net {

/// A directory of keys, which the test fills.
class KeyDirectory {
 public:
  KeyDirectory() {
    std::string pattern = std::filesystem::temp_directory_path() / "ddb-keys-XXXXXX";
    REQUIRE(::mkdtemp(pattern.data()) != nullptr);
    path = pattern;
  }
  ~KeyDirectory() { std::filesystem::remove_all(path); }
  KeyDirectory(const KeyDirectory&) = delete;
  KeyDirectory& operator=(const KeyDirectory&) = delete;

  void put(const std::string& name, const Bytes& text, mode_t mode = 0600) const {
    std::ofstream{path / name} << text;
    REQUIRE(::chmod((path / name).c_str(), mode) == 0);
  }
  void put(const std::string& name, const Identified& who) const {
    put(name + ".crt", who.certificate_text());
    put(name + ".key", who.key_text());
  }

  std::filesystem::path path;
};

}  // namespace ddb::net
