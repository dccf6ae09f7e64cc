#include "cli/settings.hpp"

#include <doctest/doctest.h>
#include <stdlib.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

using namespace ddb;

TEST_CASE("settings: the environment comes first, then the user's file, as a shell reads it") {
  const std::filesystem::path home = std::filesystem::temp_directory_path() / ("ddb-settings-" + std::to_string(getpid()));
  std::filesystem::create_directories(home);
  const char* const was = getenv("HOME");
  const std::string old_home = was == nullptr ? "" : was;
  setenv("HOME", home.c_str(), 1);
  std::ofstream{home / ".ddbrc"}
      << "# DDB_TEST_A=no\r\nDDB_TEST_A=one\nexport DDB_TEST_B='two, three'\r\n  DDB_TEST_C = \"four\" \n"
         "export DDB_TEST_F=a:1,b:2 DDB_TEST_G= DDB_TEST_H='x DDB_TEST_F=y' DDB_TEST_I=/my keys # DDB_TEST_F=z\n"
         "DDB_TEST_AB=other\nDDB_TEST_D=\nDDB_TEST_A=last";
  CHECK(cli::setting("DDB_TEST_A") == "last");
  CHECK(cli::setting("DDB_TEST_B") == "two, three");
  CHECK(cli::setting("DDB_TEST_C") == "four");
  CHECK(cli::setting("DDB_TEST_D") == std::nullopt);
  CHECK(cli::setting("DDB_TEST_E") == std::nullopt);
  CHECK(cli::setting("DDB_TEST_F") == "a:1,b:2");
  CHECK(cli::setting("DDB_TEST_G") == std::nullopt);
  CHECK(cli::setting("DDB_TEST_H") == "x DDB_TEST_F=y");
  CHECK(cli::setting("DDB_TEST_I") == "/my keys");
  setenv("DDB_TEST_A", "mine", 1);
  CHECK(cli::setting("DDB_TEST_A") == "mine");
  setenv("DDB_TEST_A", "", 1);
  CHECK(cli::setting("DDB_TEST_A") == std::nullopt);
  unsetenv("DDB_TEST_A");
  setenv("HOME", old_home.c_str(), 1);
  std::filesystem::remove_all(home);
}
