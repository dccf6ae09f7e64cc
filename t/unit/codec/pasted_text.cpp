#include "codec/pasted_text.hpp"

#include <doctest/doctest.h>

using namespace ddb::codec;
using namespace std::string_literals;

TEST_CASE("text comes back from Windows and from web pages") {
  for (const std::string& saved : {"\ufeffk y\r\n"s, "k\u00a0y\u200b\n"s, "\xff\xfek\0 \0y\0\r\0\n\0"s, "\xfe\xff\0k\0 \0y\0\n"s})
    CHECK(plain_text(saved) == "k y\n");
}

TEST_CASE("PEM gets its lines back") {
  const std::string line(64, 'A'), pem = "-----BEGIN A KEY-----\n" + line + "\nBB==\n-----END A KEY-----\n";
  CHECK(with_pem_lines("-----BEGIN A KEY----- " + line + " BB== -----END A KEY-----\n") == pem);
  for (const std::string& kept : {pem + pem, pem + pem.substr(0, 40), "#-----BEGIN X-----\n#AA\n#-----END X-----\n"s})
    CHECK(with_pem_lines(kept) == kept);
}
