// Unit cases that need something which a machine may lack.
#pragma once

#include <doctest/doctest.h>

#include <cstdio>
#include <cstdlib>
#include <string>

namespace ddb::test {

/// Reports that the running case tests nothing here, and what it needs. t/0001-unit.t passes the line on to TAP.
inline void report_skip(const std::string& remedy) {
  std::printf("SKIP\t%s\t%s\n", doctest::getContextOptions()->currentTest->m_name, remedy.c_str());
}

/// The path of outside data below $DDB_SHARED. Without that variable the path is empty, and names no file.
inline std::string shared_path(const std::string& name) {
  const char* const shared = std::getenv("DDB_SHARED");
  return shared == nullptr || *shared == '\0' ? "" : std::string{shared} + "/" + name;
}

}  // namespace ddb::test
