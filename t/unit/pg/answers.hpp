// Files of statements with what a real PostgreSQL answers. A statement takes one line; the lines after it begin with a mark:
//   : id:23,:25     the names and type oids of its columns; no name is ?column?, and * is a type that the database defines
//   > 1|Ada         a row, or ERROR and the SQLSTATE
//   ! 1             for a change: the count in its command tag, then the rows that tables have lost (-) and gained (+)
#pragma once

#include <doctest/doctest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace ddb::pg {

/// Each line of `rows` and `changes` ends with a newline.
struct Answer {
  std::string statement;
  std::string rows;       ///< or the error; those of a change are sorted, because RETURNING has no order
  std::string columns{};  ///< empty if it fails, returns no columns, or is several statements
  std::string changes{};  ///< empty unless it is a change that succeeds

  bool failed() const { return rows.starts_with("ERROR "); }
};

inline std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> out;
  std::istringstream in{text};
  for (std::string line; std::getline(in, line);) out.push_back(line);
  return out;
}

inline std::string marked_lines(const std::string& mark, const std::string& text) {
  std::string out;
  for (const std::string& line : lines_of(text)) out.append(mark).append(line).append("\n");
  return out;
}

inline std::string sorted_lines(const std::string& text) {
  std::vector<std::string> lines = lines_of(text);
  std::ranges::sort(lines);
  std::string out;
  for (const std::string& line : lines) out.append(line).append("\n");
  return out;
}

/// The lines that follow the statement in a file.
inline std::string marked_answer(const Answer& one) {
  return marked_lines(": ", one.columns) + marked_lines("> ", one.rows) + marked_lines("! ", one.changes);
}

inline std::vector<Answer> read_answers(const char* recorded) {
  std::vector<Answer> out;
  std::ifstream in{recorded};
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with("> ")) out.back().rows += line.substr(2) + "\n";
    else if (line.starts_with(": ")) out.back().columns = line.substr(2);
    else if (line.starts_with("! ")) out.back().changes += line.substr(2) + "\n";
    else if (!line.empty() && !line.starts_with('#')) out.push_back({line, ""});
  }
  return out;
}

inline void write_answers(const char* recorded, const std::vector<Answer>& answers) {
  std::ofstream out{recorded};
  out << "# What PostgreSQL 15 answers, written by t/unit/pg/answers.hpp.\n";
  for (const Answer& one : answers) out << one.statement << "\n" << marked_answer(one);
}

/// Rows alone, or the error's state, of what a server said in words.
inline std::string answer_of(const std::string& said) {
  std::string out;
  bool in_row = false;  // a value may have several lines, as that of json_agg
  for (const std::string& line : lines_of(said)) {
    if (line.starts_with("E ")) return "ERROR " + line.substr(2, 5) + "\n";
    const bool message = line.size() > 1 && line[1] == ' ' && std::string_view{"CDNSTZ"}.contains(line[0]);
    if (message) in_row = line[0] == 'D';
    if (in_row) out += line.substr(message ? 2 : 0) + "\n";
  }
  return out;
}

/// Whether it may change rows, and so is run in a transaction that is rolled back. Keywords are in capitals.
inline bool is_change(const std::string& statement) {
  return statement.contains("INSERT INTO ") || statement.contains("DELETE FROM ") || statement.contains("MERGE INTO ") ||
         (statement.contains("UPDATE ") && statement.contains(" SET "));
}

/// `Answer::changes`, from the count and all rows before and after, each a line that begins with its table.
inline std::string changes_between(const std::string& count, const std::string& before, const std::string& after) {
  const auto only_in = [](const std::string& mark, const std::string& these, const std::string& others) {
    std::vector<std::string> rows;
    std::ranges::set_difference(lines_of(sorted_lines(these)), lines_of(sorted_lines(others)), std::back_inserter(rows));
    std::string out;
    for (const std::string& row : rows) out.append(mark).append(row).append("\n");
    return out;
  };
  return count + "\n" + only_in("- ", before, after) + only_in("+ ", after, before);
}

/// A query for the rows of a table, as `changes_between` takes them.
inline std::string query_of_rows(const std::string& table) { return "SELECT '" + table + "', * FROM " + table; }

/// What psql prints for a script, cut at the lines that `\echo ==` prints. Errors are "ERROR " and their state.
inline std::vector<std::string> parts_from_psql(const std::string& psql, const std::string& script) {
  const auto path = std::filesystem::temp_directory_path() / ("ddb-answers-" + std::to_string(getpid()) + ".sql");
  std::ofstream{path} << script;
  std::FILE* pipe = popen(("stdbuf -oL " + psql + " -q -At -F '|' -f " + path.string() + " 2>&1").c_str(), "r");
  REQUIRE(pipe != nullptr);
  std::string said;
  char buffer[4096];
  size_t got = 0;
  while ((got = std::fread(buffer, 1, sizeof buffer, pipe)) > 0) said.append(buffer, got);
  pclose(pipe);
  std::filesystem::remove(path);
  std::vector<std::string> parts{""};
  for (const std::string& line : lines_of(said)) {
    const size_t error = line.find("ERROR:  ");
    if (line == "==") parts.emplace_back();
    else parts.back() += (error == line.npos ? line : "ERROR " + line.substr(error + 8, 5)) + "\n";
  }
  return parts;
}

/// `Answer::columns`, from the lines "name|type" of psql's \gdesc.
inline std::string columns_described(const std::string& described, const std::map<std::string, std::string>& oids) {
  std::string out;
  for (const std::string& line : lines_of(described)) {
    const size_t bar = line.rfind('|');
    if (bar == line.npos) return "";
    const std::string name = line.substr(0, bar);
    std::string type = line.substr(bar + 1);
    if (const size_t open = type.find('('); open != type.npos) type.erase(open, type.find(')') + 1 - open);
    const auto known = oids.find(type);
    out += (out.empty() ? "" : ",") + (name == "?column?" ? "" : name) + ":" + (known == oids.end() ? "*" : known->second);
  }
  return out;
}

/// Asks a real PostgreSQL each statement once, after those of `setup`. Changes are looked for in `tables`. All is done in the schema
/// public of psql's database.
inline std::vector<Answer> ask_postgres(const std::string& psql, const std::vector<std::string>& setup,
                                        const std::vector<std::string>& tables, std::vector<Answer> answers) {
  std::set<std::string> known;
  std::erase_if(answers, [&](const Answer& one) { return !known.insert(one.statement).second; });
  const std::string cut = "\\echo ==\n";
  std::string all_rows;
  for (const std::string& table : tables) all_rows += query_of_rows(table) + ";\n";
  // Tables without statistics look large enough to compile queries for, which takes longer than all the rest.
  std::ostringstream script;
  script
      << "SET client_min_messages = error;\nSET jit = off;\nSET TIME ZONE 'UTC';\n\\set VERBOSITY sqlstate\n\\pset null NULL\n";
  for (const std::string& statement : setup) script << statement << ";\n";
  script << cut << "SELECT format_type(oid, m), oid FROM pg_type, (VALUES (NULL), (-1)) v (m) WHERE oid < 10000;\n"
         << cut << all_rows;
  for (const Answer& one : answers) {
    script << cut << (one.statement.contains(';') ? "" : one.statement + " \\gdesc\n") << cut;
    if (!is_change(one.statement)) script << one.statement << ";\n";
    else script << "BEGIN;\n" << one.statement << ";\n" << cut << "\\echo :ROW_COUNT\n" << cut << all_rows << "ROLLBACK;\n";
  }
  const std::vector<std::string> parts = parts_from_psql(psql, script.str());
  const auto changes = std::ranges::count_if(answers, is_change, &Answer::statement);
  REQUIRE_MESSAGE(parts.size() == 3 + 2 * (answers.size() + static_cast<size_t>(changes)), parts.front() << parts.back());
  REQUIRE_MESSAGE(!parts[0].contains("ERROR "), "the setup fails: " << parts[0]);

  std::map<std::string, std::string> oids;
  for (const std::string& line : lines_of(parts[1])) oids[line.substr(0, line.find('|'))] = line.substr(line.find('|') + 1);
  size_t next = 3;
  for (Answer& one : answers) {
    const std::string& described = parts[next++];
    one = {one.statement, parts[next++]};
    if (!one.failed()) one.columns = columns_described(described, oids);
    if (!is_change(one.statement)) continue;
    one.rows = sorted_lines(one.rows);
    if (!one.failed()) one.changes = changes_between(lines_of(parts[next]).at(0), parts[2], parts[next + 1]);
    next += 2;
  }
  return answers;
}

}  // namespace ddb::pg
