#include "cli/page.hpp"

#include <doctest/doctest.h>

#include <sstream>

#include "cli/text.hpp"

using namespace ddb;

namespace {

cli::Page page_of(size_t items, size_t rows) {
  cli::Page page{.title = "title",
                 .corner = "corner",
                 .all_items = "see items",
                 .rows = {{"n", "name"}},
                 .alignment = "rl",
                 .all_rows = "see rows"};
  for (size_t i = 0; i < items; ++i) page.items.push_back({"!", "item " + std::to_string(i), "do it"});
  for (size_t i = 0; i < rows; ++i) page.rows.push_back({std::to_string(9 + i), "x"});
  page.facts = {{"fact", "one"}};
  return page;
}

}  // namespace

TEST_CASE("a page gives way from the table's end") {
  CHECK(cli::fit(page_of(1, 30), 11, 40) ==
        "title                             corner\n"
        "\n"
        "!  item 0\n"
        "     do it\n"
        "\n"
        " n  name\n"
        " 9  x\n"
        "10  x\n"
        "and 28 more: see rows\n"
        "\n"
        "fact      one\n");
}

TEST_CASE("a page fits its screen whatever it holds, and shows the first item") {
  for (const size_t items : {1U, 3U, 20U}) {
    for (size_t lines = 10; lines < 30; ++lines) {
      cli::Page page = page_of(items, 500);
      for (auto& item : page.items) {
        for (int i = 0; i < 40; ++i) item.text += " 日本語\x1b[2J\n";
        item.advice = std::string(300, 'x');
      }
      page.rows[1][1] = page.facts[0].second = page.items[0].text;
      const std::string text = cli::fit(page, lines, 41);
      CHECK(text.contains("item 0"));
      CHECK_FALSE(text.contains('\x1b'));
      CHECK(cli::valid_utf8(text) == text);
      std::istringstream all{text};
      size_t count = 0;
      for (std::string line; std::getline(all, line); ++count) CHECK(cli::display_width(line) <= 41);
      CHECK(count <= lines);
    }
  }
}
