// Several tools as one file with a hard link for each, for the archive: they share most of their code.
// The Makefile renames the main() of each, and chooses which of them are linked.
#include <fmt/format.h>
#include <sys/auxv.h>
#include <sysexits.h>

#include <filesystem>
#include <system_error>
#include <utility>

extern "C" {
using Main = int(int, char**);
[[gnu::weak]] Main backup_main, bench_main, changes_main, console_main, dump_main, migrate_main, move_main, split_main,
    sqlite_main, status_main;
}

int main(int argc, char** argv) {
  // Not argv[0], so that a symbolic link may have any name.
  std::error_code ignored;
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const auto name = std::filesystem::canonical(reinterpret_cast<const char*>(getauxval(AT_EXECFN)), ignored).filename();
  const std::pair<const char*, Main*> tools[] = {
      {"ddb-backup", backup_main}, {"ddb-bench", bench_main},     {"ddb-changes", changes_main}, {"ddb-console", console_main},
      {"ddb-dump", dump_main},     {"ddb-migrate", migrate_main}, {"ddb-move", move_main},       {"ddb-split", split_main},
      {"ddb-sqlite", sqlite_main}, {"ddb-status", status_main}};
  for (const auto& [tool, run] : tools)
    if (run != nullptr && name == tool) return run(argc, argv);
  fmt::print(stderr, "{}: this program of ddb has been renamed: give it its name back, and use a symbolic link\n", name.string());
  return EX_USAGE;
}
