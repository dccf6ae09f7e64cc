// Where a program has a user's password from: as psql does.
#include <pwd.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <vector>

#include "gateway/source.hpp"

namespace ddb::gateway {

namespace {

/// host:port:database:user:password, where \ takes a colon for itself.
std::vector<std::string> fields_of(const std::string& line) {
  std::vector<std::string> fields(1);
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\' && i + 1 < line.size()) fields.back() += line[++i];
    else if (line[i] == ':' && fields.size() < 5) fields.emplace_back();
    else fields.back() += line[i];
  }
  return fields;
}

std::optional<std::string> from_file(const net::Address& gateway, const std::string& database, const std::string& user) {
  const char* const named = std::getenv("PGPASSFILE");
  const char* const home = std::getenv("HOME");
  const std::string path = named != nullptr ? named : home != nullptr ? std::string{home} + "/.pgpass" : "";
  struct stat status{};
  if (path.empty() || ::stat(path.c_str(), &status) != 0) return std::nullopt;
  if ((status.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
    std::fprintf(stderr, "ddb-route: others can read %s, so it is not used: chmod 600 %s\n", path.c_str(), path.c_str());
    return std::nullopt;
  }
  std::ifstream file{path};
  for (std::string line; std::getline(file, line);) {
    if (constexpr std::string_view mark = "\ufeff"; line.starts_with(mark)) line.erase(0, mark.size());
    if (line.ends_with('\r')) line.pop_back();
    const auto fields = fields_of(line);
    const auto fits = [](const std::string& field, const std::string& is) { return field == "*" || field == is; };
    if (line.starts_with('#') || fields.size() != 5) continue;
    if (fits(fields[0], gateway.is_local() ? "localhost" : gateway.host) && fits(fields[1], std::to_string(gateway.port)) &&
        fits(fields[2], database) && fits(fields[3], user))
      return fields[4];
  }
  return std::nullopt;
}

/// Not shown while it is typed.
std::optional<std::string> from_terminal(const std::string& user) {
  std::FILE* const terminal = std::fopen("/dev/tty", "r+");
  if (terminal == nullptr) return std::nullopt;
  termios before{};
  ::tcgetattr(::fileno(terminal), &before);
  termios silent = before;
  silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  ::tcsetattr(::fileno(terminal), TCSAFLUSH, &silent);
  std::fprintf(terminal, "Password for user %s: ", user.c_str());
  std::fflush(terminal);
  std::string typed;
  for (int c = std::fgetc(terminal); c != EOF && c != '\n'; c = std::fgetc(terminal)) typed += static_cast<char>(c);
  ::tcsetattr(::fileno(terminal), TCSAFLUSH, &before);
  std::fputc('\n', terminal);
  std::fclose(terminal);
  return typed;
}

}  // namespace

std::string system_user() {
  const passwd* const entry = ::getpwuid(::geteuid());
  return entry == nullptr ? "" : entry->pw_name;
}

Result<std::string> find_password(const net::Address& gateway, const std::string& database, const std::string& user) {
  if (const char* const said = std::getenv("PGPASSWORD"); said != nullptr) return std::string{said};
  if (auto found = from_file(gateway, database, user)) return *std::move(found);
  if (auto typed = from_terminal(user)) return *std::move(typed);
  return fail(Code::refused, "no password is known for " + user, "set PGPASSWORD, or write a line for ~/.pgpass");
}

}  // namespace ddb::gateway
