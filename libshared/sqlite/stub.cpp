#include "sqlite/stub.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace ddb::sqlite {

namespace {

struct Line {
  std::string_view word;
  std::string Stub::* value;
};
constexpr std::array<Line, 5> lines{{{"oracle", &Stub::oracles},
                                     {"data", &Stub::data},
                                     {"database", &Stub::database},
                                     {"file", &Stub::file},
                                     {"returning", &Stub::returning}}};
constexpr std::string_view for_people = "# This SQLite database is in a ddb cluster now: see ddb-sqlite(1).\n";

}  // namespace

Result<std::string> to_text(const Stub& stub) {
  std::string text{stub_head};
  text += for_people;
  for (const auto& [word, value] : lines) {
    const std::string& said = stub.*value;
    if (said.contains('\n'))
      return fail(Code::usage, "a newline cannot stand in " + std::string{word} + " of an adopted file", "rename it");
    if (!said.empty()) text += std::string{word} + " " + said + "\n";
  }
  if (text.size() <= stub_bytes_max) return text;
  return fail(Code::too_long,
              "the addresses and names of the adopted file do not fit into " + std::to_string(stub_bytes_max) + " bytes",
              "name fewer oracles: one that answers is enough");
}

Result<Stub> parse_stub(std::string_view text) {
  if (!text.starts_with(stub_head)) return fail(Code::bad_data, "this is no adopted file");
  text.remove_prefix(stub_head.size());
  Stub stub;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (line.empty() || line.starts_with('#')) continue;
    const size_t space = std::min(line.find(' '), line.size());
    bool known = false;
    for (const auto& [word, value] : lines) {
      if (word != line.substr(0, space)) continue;
      stub.*value = line.substr(std::min(space + 1, line.size()));
      known = true;
    }
    if (!known)
      return fail(Code::bad_data, "the adopted file has an unknown line: " + std::string{line},
                  "a newer ddb-sqlite may have written it");
  }
  if (stub.oracles.empty() && stub.data.empty())
    return fail(Code::bad_data, "the adopted file names no cluster", "write a line \"oracle HOST:PORT\" into it");
  return stub;
}

Result<std::optional<Stub>> read_stub(const std::string& path) {
  struct stat about{};
  if (::stat(path.c_str(), &about) != 0 || !S_ISREG(about.st_mode) || about.st_size == 0 ||
      about.st_size > static_cast<off_t>(stub_bytes_max))
    return std::nullopt;
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return fail(Code::io, "cannot open " + path + ": " + std::strerror(errno));
  std::string text(stub_bytes_max + 1, '\0');
  const ssize_t size = ::read(file, text.data(), text.size());
  const int why = errno;
  ::close(file);
  if (size < 0) return fail(Code::io, "cannot read " + path + ": " + std::strerror(why));
  text.resize(static_cast<size_t>(size));
  if (!text.starts_with(stub_head)) return std::nullopt;
  auto stub = parse_stub(text);
  if (!stub) {
    stub.error().message = path + ": " + stub.error().message;
    return std::unexpected(stub.error());
  }
  return *std::move(stub);
}

}  // namespace ddb::sqlite
