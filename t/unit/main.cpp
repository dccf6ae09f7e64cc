#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>

#include <cstdlib>

#include "sim/drop_rule.hpp"

int main(int argc, char** argv) {
  ddb::drop_rule(std::getenv("DDB_MUTATE"));
  return doctest::Context{argc, argv}.run();
}
