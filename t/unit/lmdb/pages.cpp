// Pages that the disk does not give back as they were written are never believed (lmdb/pages.hpp).
#include "lmdb/pages.hpp"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>

#include "env/random.hpp"
#include "lmdb/environment.hpp"
#include "lmdb/free_pages.hpp"
#include "unit/lmdb/scratch.hpp"

using namespace ddb;
using Rows = std::map<Bytes, Bytes>;

namespace {

constexpr size_t table = lmdb::Environment::table(env::Table::data);
constexpr size_t page_size = 4096;

std::unique_ptr<lmdb::Environment> open_environment(const std::string& path) {
  auto env = lmdb::Environment::open(path, 1 << 28);
  if (!env) FAIL(to_string(env.error()));
  return std::move(*env);
}

/// Short and long keys and values, written and erased in any order; what is there by then is in `rows`.
void change(const lmdb::Environment& env, Random& random, Rows& rows, int changes,
            lmdb::Durability durability = lmdb::Durability::now) {
  auto txn = lmdb::WriteTxn::begin(env);
  REQUIRE(txn);
  for (int i = 0; i < changes; ++i) {
    const uint64_t which = random.below(3000);
    const Bytes key = std::to_string(which * 7919 % 10007) + Bytes(which % 9 == 0 ? 300 : which % 20, 'k');
    if (random.below(3) == 0) {
      REQUIRE(txn->erase(table, key));
      rows.erase(key);
    } else {
      const Bytes value(which % 100 == 0 ? 9000 : random.below(200), static_cast<char>('a' + random.below(26)));
      REQUIRE(txn->put(table, key, value));
      rows[key] = value;
    }
  }
  REQUIRE(txn->commit(durability));
}

Rows read_all(const lmdb::ReadTxn& txn) {
  Rows rows;
  auto cursor = txn.cursor(table);
  for (bool on = cursor.first(); on; on = cursor.next()) rows.emplace(cursor.key(), cursor.value());
  CHECK(cursor.damaged() == 0);
  return rows;
}

Bytes read_page(const std::string& path, uint64_t number) {
  Bytes page(page_size, '\0');
  std::ifstream file{path + "/data.mdb", std::ios::binary};
  file.seekg(static_cast<std::streamoff>(number * page_size));
  file.read(page.data(), page_size);
  return page;
}

void write_page(const std::string& path, uint64_t number, const Bytes& page) {
  std::fstream file{path + "/data.mdb", std::ios::binary | std::ios::in | std::ios::out};
  file.seekp(static_cast<std::streamoff>(number * page_size));
  file.write(page.data(), page_size);
}

/// Every row is as it was, or cannot be told: never another, never missing. Returns how many cannot be told.
size_t count_untold(const lmdb::ReadTxn& txn, const Rows& rows) {
  size_t untold = 0;
  for (const auto& [key, value] : rows) {
    const auto found = txn.get(table, key);
    if (!found) {
      CHECK(found.error().code == Code::bad_data);
      ++untold;
    } else if (!*found || **found != value) {
      FAIL_CHECK("a wrong answer for ", key);
    }
  }
  return untold;
}

}  // namespace

TEST_CASE("rows are found as LMDB would, from every side") {
  const test::Scratch scratch;
  const auto env = open_environment(scratch.path());
  Random random{1};
  Rows rows;
  for (int round = 0; round < 30; ++round) {
    change(*env, random, rows, round < 3 ? 2000 : 100);
    const auto txn = lmdb::ReadTxn::begin(*env);
    REQUIRE(txn);
    REQUIRE(read_all(*txn) == rows);
    auto cursor = txn->cursor(table);
    auto row = rows.rbegin();
    for (bool on = cursor.last(); on; on = cursor.prev(), ++row) REQUIRE(cursor.key() == row->first);
    REQUIRE(row == rows.rend());
    const auto find = [&](const Bytes& key) {
      const auto expected = rows.lower_bound(key);
      REQUIRE(cursor.seek(key) == (expected != rows.end()));
      if (expected != rows.end()) REQUIRE(cursor.key() == expected->first);
    };
    for (int i = 0; i < 300; ++i) find(std::to_string(random.below(12000)));
    // One after the other: most stay on their page, some lie between two, and the last ones behind all.
    std::vector<Bytes> near;
    for (const auto& [key, value] : rows) near.insert(near.end(), {key + '!', key + "zz"});
    std::ranges::sort(near);
    for (const Bytes& key : near) {
      find(key);
      if (random.below(20) == 0 && cursor.valid()) cursor.prev();
      if (random.below(20) == 0 && cursor.valid()) cursor.next();
    }
    for (int i = 0; i < 3; ++i) find("~" + std::to_string(i));
  }
}

TEST_CASE("a page as it once was, in another's place, zeroed or changed is not believed") {
  const test::Scratch scratch;
  const auto env = open_environment(scratch.path());
  Random random{2};
  Rows rows;
  change(*env, random, rows, 6000);
  // Pages as they once were: of each number, the last contents but one.
  std::map<uint64_t, Bytes> seen, once;
  for (int round = 0; round < 40; ++round) {
    for (uint64_t page = 2; page < env->pages().newest_head().pages; ++page) {
      Bytes now = read_page(scratch.path(), page);
      if (const auto known = seen.find(page); known != seen.end() && known->second != now) once[page] = known->second;
      seen[page] = std::move(now);
    }
    change(*env, random, rows, 40);
  }
  const auto txn = lmdb::ReadTxn::begin(*env);
  REQUIRE(txn);
  REQUIRE(count_untold(*txn, rows) == 0);
  REQUIRE(once.size() > 50);
  const uint64_t pages = env->pages().newest_head().pages;
  size_t noticed = 0;
  const auto damage = [&](uint64_t page, const Bytes& with) {
    const Bytes whole = read_page(scratch.path(), page);
    write_page(scratch.path(), page, with);
    noticed += count_untold(*txn, rows) > 0;
    write_page(scratch.path(), page, whole);
  };
  for (const auto& [page, old] : once) damage(page, old);
  CHECK(std::exchange(noticed, 0) > 10);
  for (uint64_t page = 2; page < pages; page += 5) damage(page, read_page(scratch.path(), 2 + (page + 31) % (pages - 2)));
  CHECK(std::exchange(noticed, 0) > 10);
  for (uint64_t page = 2; page < pages; page += 5) damage(page, Bytes(page_size, '\0'));
  CHECK(std::exchange(noticed, 0) > 10);
  CHECK(count_untold(*txn, rows) == 0);
}

TEST_CASE("a snapshot of a commit whose sums are yet to be noted is sound, at a larger end of the file too") {
  const test::Scratch scratch;
  const auto env = open_environment(scratch.path());
  Random random{7};
  Rows rows;
  change(*env, random, rows, 600);
  MDB_txn* raw = nullptr;
  REQUIRE(mdb_txn_begin(env->handle(), nullptr, 0, &raw) == 0);
  for (int row = 0; row < 6000; ++row) {
    const Bytes key = std::to_string(row) + "late", value(row % 100 == 0 ? 9000 : 100, 'v');
    MDB_val k = lmdb::to_val(key), v = lmdb::to_val(value);
    REQUIRE(mdb_put(raw, env->handle_of(table), &k, &v, 0) == 0);
    rows[key] = value;
  }
  REQUIRE(mdb_txn_commit(raw) == 0);
  const auto txn = lmdb::ReadTxn::begin(*env);
  REQUIRE(txn);
  CHECK(read_all(*txn) == rows);
}

TEST_CASE("nothing is written over what is damaged") {
  const test::Scratch scratch;
  const auto env = open_environment(scratch.path());
  Random random{3};
  Rows rows;
  change(*env, random, rows, 6000);
  size_t refused = 0;
  for (uint64_t page = 2; page < env->pages().newest_head().pages; ++page) {
    const Bytes whole = read_page(scratch.path(), page);
    write_page(scratch.path(), page, Bytes(page_size, '\0'));
    {
      auto txn = lmdb::WriteTxn::begin(*env);
      for (auto row = rows.begin(); txn && row != rows.end(); ++row) {
        const auto done = row->second.size() % 2 == 0 ? txn->erase(table, row->first) : txn->put(table, row->first, "new");
        if (!done) {
          CHECK(done.error().code == Code::bad_data);
          ++refused;
          break;
        }
      }
      refused += !txn;
    }
    write_page(scratch.path(), page, whole);
  }
  CHECK(refused > 50);
}

TEST_CASE("whatever a crash leaves of the sums, a sound file is taken for one") {
  const test::Scratch scratch, copy;
  Random random{4};
  Rows rows;
  const auto env = open_environment(scratch.path());
  change(*env, random, rows, 6000);
  for (int round = 0; round < 60; ++round) {
    // The sums as they were synced last, some blocks of them newer; and the state of a few transactions later.
    const std::string sums = scratch.path() + "/sums";
    std::ifstream before_file{sums, std::ios::binary};
    Bytes before{std::istreambuf_iterator<char>{before_file}, {}};
    const int later = static_cast<int>(random.below(4));
    for (int i = 0; i < later; ++i) change(*env, random, rows, 60, lmdb::Durability::late);
    std::filesystem::copy_file(scratch.path() + "/data.mdb", copy.path() + "/data.mdb",
                               std::filesystem::copy_options::overwrite_existing);
    std::ifstream after_file{sums, std::ios::binary};
    const Bytes after{std::istreambuf_iterator<char>{after_file}, {}};
    for (size_t at = 0; at < before.size(); at += 64)
      if (random.below(2) == 0) before.replace(at, 64, after, at, 64);
    std::ofstream{copy.path() + "/sums", std::ios::binary} << before;
    {
      const auto reopened = open_environment(copy.path());
      Rows then = rows;
      for (int i = 0; i < 3; ++i) change(*reopened, random, then, 60);
      const auto txn = lmdb::ReadTxn::begin(*reopened);
      REQUIRE(txn);
      REQUIRE(read_all(*txn) == then);
    }
    change(*env, random, rows, 60);
  }
}

TEST_CASE("a file of an earlier version, without sums, is taken as it is, and watched from then on") {
  const test::Scratch scratch;
  Random random{5};
  Rows rows;
  change(*open_environment(scratch.path()), random, rows, 6000);
  std::filesystem::remove(scratch.path() + "/sums");
  const auto env = open_environment(scratch.path());
  const auto txn = lmdb::ReadTxn::begin(*env);
  REQUIRE(txn);
  CHECK(read_all(*txn) == rows);
  const uint64_t page = env->pages().newest_head().pages / 2;
  Bytes changed = read_page(scratch.path(), page);
  changed.back() = static_cast<char>(changed.back() ^ 1);
  write_page(scratch.path(), page, changed);
  CHECK(count_untold(*txn, rows) > 0);
}

TEST_CASE("what an earlier version has written since, which keeps no sums, is no damage") {
  const test::Scratch scratch;
  Random random{6};
  Rows rows;
  for (int round = 0; round < 4; ++round) {
    {
      const auto env = open_environment(scratch.path());
      change(*env, random, rows, round == 0 ? 6000 : 60);
      const auto txn = lmdb::ReadTxn::begin(*env);
      REQUIRE(txn);
      REQUIRE(read_all(*txn) == rows);
    }
    MDB_env* earlier = nullptr;
    REQUIRE(mdb_env_create(&earlier) == 0);
    REQUIRE(mdb_env_set_maxdbs(earlier, lmdb::table_names.size()) == 0);
    REQUIRE(mdb_env_set_mapsize(earlier, 1 << 28) == 0);
    REQUIRE(mdb_env_open(earlier, scratch.path().c_str(), 0, 0644) == 0);
    for (int i = 0; i < 3; ++i) {
      MDB_txn* txn = nullptr;
      MDB_dbi data = 0;
      REQUIRE(mdb_txn_begin(earlier, nullptr, 0, &txn) == 0);
      REQUIRE(mdb_dbi_open(txn, lmdb::table_names[table], 0, &data) == 0);
      for (int row = 0; row < 100; ++row) {
        const Bytes key = std::to_string(random.below(9000)), value(random.below(200), 'e');
        MDB_val k = lmdb::to_val(key), v = lmdb::to_val(value);
        REQUIRE(mdb_put(txn, data, &k, &v, 0) == 0);
        rows[key] = value;
      }
      REQUIRE(mdb_txn_commit(txn) == 0);
    }
    mdb_env_close(earlier);
  }
}

TEST_CASE("a lookup reads its own pages from the disk, and a scan reads ahead") {
  for (const size_t value_bytes : {size_t{500}, size_t{5000}}) {
    const test::Scratch scratch{"/var/tmp"};
    const auto key = [](int number) { return std::to_string(100'000 + number); };
    {
      const auto env = open_environment(scratch.path());
      auto txn = lmdb::WriteTxn::begin(*env);
      for (int i = 0; i < 2000; ++i) REQUIRE(txn->put(table, key(i), Bytes(value_bytes, 'v')));
      REQUIRE(txn->commit());
    }
    const int file = ::open((scratch.path() + "/data.mdb").c_str(), O_RDONLY);
    ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
    ::close(file);
    const auto env = open_environment(scratch.path());
    const uint64_t all = env->pages().newest_head().pages;
    const auto in_memory = [&] {
      uint64_t count = 0;
      for (uint64_t number = 0; number < all; ++number) count += env->pages().is_in_memory(number) ? 1 : 0;
      return count;
    };
    const uint64_t at_first = in_memory();
    if (at_first > all / 2) continue;  // a file system in memory
    const auto txn = lmdb::ReadTxn::begin(*env);
    REQUIRE(txn->get(table, key(1500)).value());
    CHECK(in_memory() <= at_first + 6);

    const auto waits = [] {
      rusage usage{};
      ::getrusage(RUSAGE_THREAD, &usage);
      return static_cast<uint64_t>(usage.ru_majflt);
    };
    const uint64_t before = waits();
    CHECK(read_all(*txn).size() == 2000);
    CHECK(waits() - before < all / 8);
  }
}

TEST_CASE("cached branches are those of the present snapshot, and damage to the file does not reach them") {
  const test::Scratch scratch;
  const auto env = open_environment(scratch.path());
  auto txn = lmdb::ReadTxn::begin(*env);
  REQUIRE(txn);
  txn->cache_branches();
  Random random{7};
  Rows rows;
  for (int round = 0; round < 30; ++round) {
    change(*env, random, rows, 1000);
    REQUIRE(txn->renew());
    REQUIRE(count_untold(*txn, rows) == 0);
  }
  for (uint64_t number = 2; number < std::filesystem::file_size(scratch.path() + "/data.mdb") / page_size; ++number) {
    const bool is_branch = lmdb::load<uint16_t>(read_page(scratch.path(), number), 10) == lmdb::branch_page;
    if (is_branch) write_page(scratch.path(), number, Bytes(page_size, 'x'));
  }
  CHECK(count_untold(*txn, rows) == 0);
  REQUIRE(txn->renew());
  CHECK(count_untold(*txn, rows) == rows.size());
}

TEST_CASE("the pages that the trees count are exactly those that are not free (A13)") {
  const test::Scratch scratch;
  const auto env = open_environment(scratch.path());
  Random random{1};
  Rows rows;
  for (int round = 0; round < 30; ++round) {
    change(*env, random, rows, round % 5 == 0 ? 2000 : 100);
    const uint64_t used = env->pages().newest_head().pages - env->pages().check_free(lmdb::WriteSize::any).value();
    REQUIRE(lmdb::FreePages{*env, scratch.path()}.usage()->used == used * page_size);
  }
}

TEST_CASE("a step verifies the start of the list of free pages, however long that is (A13)") {
  constexpr int values = 30;
  const test::Scratch scratch{std::filesystem::temp_directory_path()};  // too large for a container's /dev/shm
  const auto env = open_environment(scratch.path());
  const Bytes value(4 << 20, 'v');
  const auto write = [&](int first, int end, bool erases) {
    for (int i = first; i < end; i += 2) {
      auto txn = lmdb::WriteTxn::begin(*env);
      for (const Bytes& key : {std::to_string(i), std::to_string(i + 1)})
        REQUIRE((erases ? txn->erase(table, key) : txn->put(table, key, value)));
      REQUIRE(txn->commit());
    }
  };
  const auto verified = [&](lmdb::WriteSize size) { return env->pages().check_free(size).value() * page_size >> 20; };  // MB
  write(0, values, false);
  write(0, 20, true);
  const uint64_t of_shorter_list = verified(lmdb::WriteSize::step);
  write(20, values, true);
  CHECK(verified(lmdb::WriteSize::any) > 110);
  CHECK(of_shorter_list >= 64);
  CHECK(verified(lmdb::WriteSize::step) <= of_shorter_list + 8);

  const uint64_t root = env->pages().newest_head().free.root;
  Bytes page = read_page(scratch.path(), root);
  page.back() ^= 1;
  write_page(scratch.path(), root, page);
  CHECK_FALSE(lmdb::WriteTxn::begin(*env, lmdb::WriteSize::step));
}
