// Seven tools as one file with seven hard links, for the archive: they share most of their code, and would add 30 MB to it.
// The Makefile renames the main() of each.
#include <fmt/format.h>
#include <sys/auxv.h>
#include <sysexits.h>

#include <filesystem>
#include <system_error>

extern "C" {
using Main = int(int, char**);
Main changes_main, console_main, dump_main, migrate_main, split_main, sqlite_main, status_main;
}

int main(int argc, char** argv) {
  // Not argv[0], so that a symbolic link may have any name.
  std::error_code ignored;
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const auto name = std::filesystem::canonical(reinterpret_cast<const char*>(getauxval(AT_EXECFN)), ignored).filename();
  if (name == "ddb-changes") return changes_main(argc, argv);
  if (name == "ddb-console") return console_main(argc, argv);
  if (name == "ddb-dump") return dump_main(argc, argv);
  if (name == "ddb-migrate") return migrate_main(argc, argv);
  if (name == "ddb-split") return split_main(argc, argv);
  if (name == "ddb-sqlite") return sqlite_main(argc, argv);
  if (name == "ddb-status") return status_main(argc, argv);
  fmt::print(stderr, "{}: this program of ddb has been renamed: give it its name back, and use a symbolic link\n", name.string());
  return EX_USAGE;
}
