// Which files of a directory follow each other, and which may go: J12.
#include "backup/directory.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace ddb;
using namespace ddb::backup;

namespace {

Timestamp at_second(uint64_t second) { return Timestamp::of(second * 1000, 0); }
Part full_at(uint64_t to) { return {Kind::full, {}, at_second(to)}; }
Part between(uint64_t from, uint64_t to) { return {Kind::follow, at_second(from), at_second(to)}; }

std::string ends_of(const Parts& parts) {
  std::string text;
  for (const Part& part : parts) text += (text.empty() ? "" : " ") + std::to_string(part.to.millis() / 1000);
  return text;
}

}  // namespace

TEST_CASE("a file's name says what it holds, and other names are passed over") {
  const std::string name = between(60, 86'400).name();
  CHECK(name == "19700102T000000Z-5662310400000-3932160000.follow");
  CHECK(Part::named(name)->from == at_second(60));
  CHECK(Part::named(full_at(5).name())->kind == Kind::full);
  for (const std::string& other : {name + ".partial", "x" + name, std::string{".incr.part"}, std::string{"--"}, std::string{}})
    CHECK_FALSE(Part::named(other));
}

TEST_CASE("J12: an increment leads on from every moment within it") {
  const Parts parts{full_at(10), between(10, 20), full_at(25), between(20, 30), between(30, 40)};
  CHECK(full_before(parts, at_second(9)) == nullptr);
  CHECK(full_before(parts, at_second(25)) == &parts[2]);
  CHECK(part_after(parts, at_second(25)) == &parts[3]);
  CHECK(part_after(parts, at_second(30)) == &parts[4]);
  CHECK(part_after(parts, at_second(40)) == nullptr);
  CHECK(orphans(parts).empty());
}

TEST_CASE("J12: increments after a gap are orphans, up to the next full backup") {
  CHECK(ends_of(orphans({full_at(10), between(20, 30), between(30, 40), full_at(45), between(40, 50)})) == "30 40");
  CHECK(ends_of(orphans({between(10, 20)})) == "20");
  CHECK(orphans({full_at(10), between(20, 30), between(10, 40), between(30, 40)}).empty());  // a merge that was killed
}

TEST_CASE("the newest full backup before the time that is kept stays, and all that leads on from it") {
  const Parts parts{full_at(10), between(10, 20), full_at(25), between(20, 30), between(30, 40), full_at(50)};
  CHECK(ends_of(outdated(parts, std::chrono::hours{1})) == "");
  CHECK(ends_of(outdated(parts, std::chrono::seconds{26})) == "");
  CHECK(ends_of(outdated(parts, std::chrono::seconds{25})) == "20 10");
  CHECK(ends_of(outdated(parts, {})) == "40 30 25 20 10");
}
