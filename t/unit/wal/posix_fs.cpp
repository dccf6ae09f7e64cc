// The machine's own files.
#include "wal/posix_fs.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "unit/lmdb/scratch.hpp"
#include "unit/support/skip.hpp"

using namespace ddb;

TEST_CASE("a removed file that somebody has linked stays whole there") {
  const test::Scratch scratch;
  const std::string file = scratch.path() + "/file", link = scratch.path() + "/link";
  constexpr uint64_t bytes = 20 << 20;  // more than is freed at once
  env::FileSystem& files = wal::posix_files();
  REQUIRE(files.reserve(file, bytes));
  std::filesystem::create_hard_link(file, link);
  REQUIRE(files.remove(file));
  CHECK(std::filesystem::file_size(link) == bytes);
  CHECK(files.remove(link));
  CHECK(files.remove(link).error().code == Code::not_found);
}

TEST_CASE("the names in a directory that may be passed through but not read can be made to last") {
  if (::geteuid() != 0) return ddb::test::report_skip("run it as root");  // nobody else can be somebody else
  const test::Scratch scratch;
  std::filesystem::permissions(scratch.path(), std::filesystem::perms{0711});
  constexpr uid_t nobody = 65534;
  REQUIRE(::seteuid(nobody) == 0);
  const auto synced = wal::posix_files().sync_directory(scratch.path());
  const auto missing = wal::posix_files().sync_directory(scratch.path() + "/none");
  REQUIRE(::seteuid(0) == 0);
  CHECK(synced);
  CHECK(missing.error().code == Code::not_found);
}
