// Files of statements with what a real PostgreSQL answers.
#pragma once

#include <doctest/doctest.h>

#include <cstdio>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace ddb::pg {

/// A statement, then its rows or its error behind "> ".
struct Answer {
  std::string statement;
  std::string rows;
};

inline std::vector<Answer> read_answers(const char* recorded) {
  std::vector<Answer> out;
  std::ifstream in{recorded};
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with("> ")) out.back().rows += line.substr(2) + "\n";
    else if (!line.empty() && !line.starts_with('#')) out.push_back({line, ""});
  }
  return out;
}

/// Rows alone, or the error's state.
inline std::string answer_of(const std::string& said) {
  std::string out;
  for (size_t at = 0; at < said.size();) {
    const size_t end = said.find('\n', at);
    const std::string line = said.substr(at, end - at);
    if (line.starts_with("D ")) out += line.substr(2) + "\n";
    if (line.starts_with("E ")) return "ERROR " + line.substr(2, 5) + "\n";
    at = end + 1;
  }
  return out;
}

/// Asks a real PostgreSQL, after the statements of `setup`, and writes the file anew.
inline void record_answers(const std::string& psql, const char* recorded, const std::vector<std::string>& setup,
                           std::vector<Answer> answers) {
  std::set<std::string> known;
  std::erase_if(answers, [&](const Answer& one) { return !known.insert(one.statement).second; });
  std::ofstream script{"answers.sql"};
  script << "SET client_min_messages = error;\nSET TIME ZONE 'UTC';\n\\set VERBOSITY "
            "sqlstate\n\\pset null NULL\n";
  for (const std::string& statement : setup) script << statement << ";\n";
  for (const Answer& one : answers) script << "\\echo =\n" << one.statement << ";\n";
  script.close();
  std::FILE* pipe = popen(("stdbuf -oL " + psql + " -q -At -F '|' -f answers.sql 2>&1").c_str(), "r");
  REQUIRE(pipe != nullptr);
  std::string said;
  char buffer[4096];
  size_t got = 0;
  while ((got = std::fread(buffer, 1, sizeof buffer, pipe)) > 0) said.append(buffer, got);
  pclose(pipe);
  (void)std::remove("answers.sql");
  std::ofstream out{recorded};
  out << "# What PostgreSQL 15 answers, written by t/unit/pg/answers.hpp.\n";
  std::istringstream lines{said};
  std::string line;
  while (std::getline(lines, line) && line != "=") {
  }
  for (const Answer& one : answers) {
    out << one.statement << "\n";
    while (std::getline(lines, line) && line != "=") {
      const size_t error = line.find("ERROR:  ");
      out << "> " << (error == line.npos ? line : "ERROR " + line.substr(error + 8, 5)) << "\n";
    }
  }
}

}  // namespace ddb::pg
