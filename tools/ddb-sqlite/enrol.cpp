#include "enrol.hpp"

#include <filesystem>

#include "place.hpp"
#include "sqlite/enrolment.hpp"

namespace ddb::sqlite {

Result<void> enrol_paths(cli::Context& context, const EnrolArguments& arguments) {
  const auto stub = read_stub(arguments.file);
  if (!stub) return std::unexpected(stub.error());
  if (!*stub) return fail(Code::usage, arguments.file + " is not adopted", "name a stub first, and then the paths");
  std::vector<std::string> paths;
  for (const std::string& path : arguments.paths.empty() ? std::vector{arguments.file} : arguments.paths) {
    std::error_code error;
    const auto absolute = std::filesystem::absolute(path, error);
    if (!error) paths.push_back(std::filesystem::weakly_canonical(absolute, error).string());
    if (error) return fail(Code::usage, "cannot resolve the path " + path + ": " + error.message());
  }
  gateway::FileSettings wanted;
  auto changed = change_settings(context, **stub, [&](gateway::FileSettings& settings) {
    wanted = settings;
    for (const std::string& path : paths) enrol(wanted, **stub, path);
    if (arguments.removes) std::erase_if(wanted.paths, [&](const auto& one) { return std::ranges::count(paths, one.path) > 0; });
    if (!wanted.paths.empty()) settings = wanted;
  });
  if (!changed) return changed;
  if (wanted.paths.empty()) return fail(Code::refused, "no path would be left", "enrol the new one first");
  context.out().columns({"path"});
  for (const gateway::EnrolledPath& one : wanted.paths) context.out().row(one.path);
  return {};
}

}  // namespace ddb::sqlite
