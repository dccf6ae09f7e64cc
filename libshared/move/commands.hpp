// The commands of ddb-move(1). Each throws a Failure, and may be killed and run again at any point.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "cli/output.hpp"
#include "move/failure.hpp"

namespace ddb::move {

/// What the user has asked for; ddb-move(1) describes the options.
struct Job {
  std::string postgres{};  // a connection string
  std::string ddb{};       // a connection string; empty if clean has no TO
  bool from_ddb = false;   // FROM is ddb, and TO PostgreSQL
  Note note{};

  std::string pg_dump = "pg_dump";
  std::string statements{};            // a file
  std::string back{};                  // a file
  std::vector<std::string> cluster{};  // options of ddb-changes
  std::vector<std::string> at_finish{}, excluded_rows{}, excluded{};
  bool rest_at_finish = false;
  bool keep_locale = false;
  uint32_t sample_rows = 1000;
  uint32_t jobs = 4;
  uint32_t rows_max = 20;
  uint64_t slot_warning_mb = 1024;
  bool once = false;
  bool accept_schema = false;
  std::chrono::microseconds every = std::chrono::seconds{5};
  std::chrono::microseconds quiet = std::chrono::seconds{1};
  std::chrono::microseconds timeout = std::chrono::minutes{5};
};

/// Asks both servers what they are, and sets the job's sides. `to` may be empty.
void find_sides(Job& job, const std::string& from, const std::string& to);

void check(const Job& job, cli::Output& out);
void copy(const Job& job, cli::Output& out);
void follow(const Job& job, cli::Output& out);
void verify(const Job& job, cli::Output& out);
void finish(const Job& job, cli::Output& out);
void clean(const Job& job, cli::Output& out);

}  // namespace ddb::move
