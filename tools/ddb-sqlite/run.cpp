#include "run.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <sstream>

#include "sqlite/directory_server.hpp"
#include "sqlite/own_copy.hpp"

namespace ddb::sqlite {

namespace {

/// The file that execvp() will run.
std::string program_file(const std::string& name) {
  const char* const path = std::getenv("PATH");
  if (name.contains('/') || path == nullptr) return name;
  std::istringstream directories{path};
  for (std::string directory; std::getline(directories, directory, ':');) {
    std::string file = (directory.empty() ? "." : directory) + "/" + name;
    if (::access(file.c_str(), X_OK) == 0) return file;
  }
  return name;
}

}  // namespace

Result<void> run(cli::Context& context, const std::vector<std::string>& command) {
  if (command.front() == "--help" || command.front() == "-h") {
    context.out().text(
        "run a program that finds adopted databases in the cluster\nUsage: ddb-sqlite run [--] program [argument ...]\n");
    return {};
  }
  std::string library = installed("lib/ddb/ddb-sqlite.so");
  if (library.empty()) library = installed("build/lib/ddb-sqlite.so");
  if (library.empty()) library = installed("lib/ddb-sqlite.so");
  if (library.empty())
    return fail(Code::not_found, "cannot find the library ddb-sqlite.so", "install it: PREFIX/lib/ddb/ddb-sqlite.so");
  // The loader cuts LD_PRELOAD at spaces and colons.
  if (library.find_first_of(" :") != std::string::npos)
    return fail(Code::usage, "no library can be preloaded from " + library, "install ddb under a path without spaces and colons");
  warn_of_own_copy(program_file(command.front()).c_str());
  const char* const others = std::getenv("LD_PRELOAD");
  const std::string preloaded = others == nullptr || *others == '\0' ? library : library + ":" + others;
  ::setenv("LD_PRELOAD", preloaded.c_str(), 1);
  std::vector<std::string> words = command;
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  ::execvp(arguments.front(), arguments.data());
  const int why = errno;
  return fail(why == ENOENT ? Code::not_found : Code::failed, "cannot run " + command.front() + ": " + std::strerror(why));
}

}  // namespace ddb::sqlite
