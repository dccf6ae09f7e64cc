// pgcrypto's passwords, by libxcrypt, and its keyed hashes and random bytes.
#include <crypt.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <future>
#include <memory>
#include <semaphore>
#include <thread>

#include "pg/function/call.hpp"
#include "pg/type/scan.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/tsearch/on_demand.hpp"

#define DDB_CRYPT(function) DDB_ON_DEMAND("libcrypt.so.1", function)

namespace ddb::pg {

namespace {

struct SaltKind {
  std::string_view name;
  const char* prefix;
  int64_t rounds_usual, rounds_min, rounds_max;
};

constexpr std::array salt_kinds{
    SaltKind{"des", "", 25, 25, 25},
    SaltKind{"md5", "$1$", 1000, 1000, 1000},
    SaltKind{"xdes", "_", 725, 1, 0xffffff},
    SaltKind{"bf", "$2a$", 6, 4, 31},
    SaltKind{"sha256crypt", "$5$", 5000, 1000, 999'999'999},
    SaltKind{"sha512crypt", "$6$", 5000, 1000, 999'999'999},
};

SqlResult<std::string> new_salt(std::string_view name, std::optional<int64_t> count) {
  const auto* const kind = std::ranges::find(salt_kinds, sql::to_lower(name), &SaltKind::name);
  if (kind == salt_kinds.end()) return refuse("22023", "gen_salt: Unknown salt algorithm");
  const int64_t rounds = count.value_or(0) == 0 ? kind->rounds_usual : *count;
  if (rounds < kind->rounds_min || rounds > kind->rounds_max || (kind->name == "xdes" && rounds % 2 == 0))
    return refuse("22023", "gen_salt: Incorrect number of rounds");
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> salt{};
  const bool fixed = kind->rounds_min == kind->rounds_max;
  if (DDB_CRYPT(crypt_gensalt_rn)(kind->prefix, fixed ? 0 : rounds, nullptr, 0, salt.data(), salt.size()) == nullptr)
    return refuse("0A000", "gen_salt: this system's libcrypt lacks the algorithm");
  return salt.data();
}

/// About how long a hash with this salt takes.
uint64_t hash_microseconds(std::string_view salt) {
  const auto number_at = [&](size_t at) {
    return number_in<uint64_t>(salt.substr(at, salt.find('$', at) - at)).value_or(UINT64_MAX);
  };
  if (salt.size() < 5) return 0;
  if (salt.starts_with("$2")) return uint64_t{60} << std::min<uint64_t>(number_at(4), 32);
  if (salt.starts_with('_')) return 43'000 * std::max(salt[4] - '.' + 1, 0);  // by the highest six bits of the count
  return salt.substr(2).starts_with("$rounds=") ? number_at(10) : 0;
}

SqlResult<std::string> hash_by_library(const std::string& password, const std::string& salt) {
  const auto memory = std::make_unique<crypt_data>();
  const char* const hash = DDB_CRYPT(crypt_rn)(password.c_str(), salt.c_str(), memory.get(), sizeof *memory);
  if (hash == nullptr) return refuse("22023", "invalid salt");
  return hash;
}

/// The library cannot yield. A cancelled statement leaves its thread behind, so their number is limited.
SqlResult<std::string> hash_on_thread(const std::string& password, const std::string& salt) {
  constexpr auto patience = std::chrono::milliseconds{1};
  static std::counting_semaphore<> threads{4};
  while (!threads.try_acquire_for(patience)) sql::yield_or_throw();
  const auto release = [](std::counting_semaphore<>* held) { held->release(); };
  std::unique_ptr<std::counting_semaphore<>, decltype(release)> permit{&threads, release};
  std::packaged_task<SqlResult<std::string>()> task{[password, salt] { return hash_by_library(password, salt); }};
  auto hash = task.get_future();
  std::thread{[run = std::move(task), held = std::move(permit)]() mutable { run(); }}.detach();
  while (hash.wait_for(patience) != std::future_status::ready) sql::yield_or_throw();
  return hash.get();
}

SqlResult<std::string> hashed_password(std::string password, const std::string& salt) {
  static constexpr std::array prefixes{"$1$", "$2a$", "$2b$", "$2x$", "$2y$", "$5$", "$6$"};
  if (salt.starts_with('$') && std::ranges::none_of(prefixes, [&](const char* prefix) { return salt.starts_with(prefix); }))
    return refuse("22023", "invalid salt");
  constexpr uint64_t inline_microseconds_max = 10'000, microseconds_max = 1'000'000;
  const uint64_t microseconds = hash_microseconds(salt);
  if (microseconds > microseconds_max)
    return refuse("54000", "crypt: the salt asks for too many rounds: hash such passwords in the application");
  if (salt.starts_with("$2")) password.resize(std::min<size_t>(password.size(), 72));  // bcrypt ignores the rest
  if (password.size() >= CRYPT_MAX_PASSPHRASE_SIZE) return refuse("54000", "crypt: the password has more than 511 bytes");
  sql::yield_or_throw();
  return microseconds > inline_microseconds_max ? hash_on_thread(password, salt) : hash_by_library(password, salt);
}

SqlResult<codec::Blob> keyed_hash(std::string_view data, std::string_view key, const std::string& algorithm) {
  std::array<uint8_t, EVP_MAX_MD_SIZE> out{};
  size_t size = 0;
  if (EVP_Q_mac(nullptr, "HMAC", nullptr, algorithm.c_str(), nullptr, key.data(), key.size(),
                reinterpret_cast<const uint8_t*>(data.data()), data.size(), out.data(), out.size(), &size) == nullptr) {
    ERR_clear_error();  // or the thread's next call of TLS would report it
    return refuse("22023", "Cannot use \"" + algorithm + "\": No such hash algorithm");
  }
  return codec::Blob{{out.begin(), out.begin() + size}};
}

SqlResult<codec::Blob> secret_bytes(int64_t count) {
  std::array<uint8_t, 1024> out{};
  if (count < 1 || count > std::ssize(out)) return refuse("39000", "Length not in range");
  if (RAND_bytes(out.data(), count) != 1) return refuse("XX000", "could not generate a random number");
  return codec::Blob{{out.begin(), out.begin() + count}};
}

}  // namespace

constinit const FunctionList crypto_functions{
    Function{"crypt", strict<hashed_password>}.steadily(),
    Function{"hmac", strict<keyed_hash>}.steadily(),
    Function{"gen_salt", strict<new_salt>}.needing(Needs::moment),
    Function{"gen_random_bytes", strict<secret_bytes>}.needing(Needs::moment),
};

}  // namespace ddb::pg
