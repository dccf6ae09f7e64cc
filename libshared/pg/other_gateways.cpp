#include "pg/other_gateways.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "codec/archive.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view question_key = "activity/asked";
constexpr std::string_view answers_prefix = "activity/of/";
constexpr Duration answer_wait_max = std::chrono::seconds{1};
constexpr size_t statement_bytes_max = 1023;  // as in PostgreSQL

struct Question {
  uint32_t process = 0;  // that is to get a signal; zero: none
  bool ends = false;

  static constexpr auto fields() { return FieldList<&Question::process, &Question::ends>{}; }
};

/// The oracle writes it to disk, so it must not have a password.
void shorten(std::string& statement) {
  size_t size = std::min(statement.size(), statement_bytes_max);
  while (size > 0 && size < statement.size() && (statement[size] & 0xc0) == 0x80) --size;  // not within a character
  statement.resize(size);
  constexpr std::string_view password = "password";
  if (const size_t at = sql::to_lower(statement).find(password); at != std::string::npos) statement.resize(at + password.size());
}

Result<env::MetaTxnResult> ask(env::Meta& meta, const Question& question) {
  return meta.txn({}, {{.key = Bytes{question_key}, .value = codec::encode(question), .end = {}, .lease = {}}});
}

}  // namespace

void OtherGateways::start() {
  if (room_.meta == nullptr || !room_.watch) return;
  asked_ = true;
  work([this] {
    const auto now = room_.meta->range(question_key, {});
    const Revision from = now ? Revision{now->revision.value + 1} : Revision{};
    if (!stopped_) room_.watch(std::string{question_key}, from, [this](BytesView question) { heard(question); });
  });
}

void OtherGateways::stop(std::function<void()> done) {
  stopped_ = true;
  if (working_) done_ = std::move(done);
  else done();
}

void OtherGateways::heard(BytesView question) {
  const auto asked = codec::decode<Question>(question);
  if (!asked || stopped_) return;
  if (asked->process != 0) return void(here_.signal(asked->process, asked->ends));
  asked_ = true;
  if (!working_) work([] {});
}

void OtherGateways::work(std::function<void()> first) {
  working_ = true;
  here_.spawn([this, first = std::move(first)] {
    first();
    while (std::exchange(asked_, false) && !stopped_) answer();
    working_ = false;
    if (done_) std::exchange(done_, nullptr)();
  });
}

void OtherGateways::answer() {
  const auto lease = room_.lease();
  if (!lease) return;
  std::vector<Activity> all = here_.clients();
  for (Activity& one : all) shorten(one.statement);
  const Bytes key = Bytes{answers_prefix} + room_.gateway();
  (void)room_.meta->txn({}, {{.key = key, .value = codec::encode(all), .end = {}, .lease = *lease}});
}

std::vector<Activity> OtherGateways::clients() {
  if (room_.meta == nullptr || !room_.watch) return {};
  const Bytes own = Bytes{answers_prefix} + room_.gateway();
  std::vector<env::MetaEntry> answers;
  const auto read = [&] {
    auto known = room_.meta->range(answers_prefix, prefix_end(answers_prefix));
    if (known) answers = std::move(known->entries);
    std::erase_if(answers, [&](const env::MetaEntry& one) { return one.key == own; });
    return known.has_value();
  };
  if (!read() || answers.empty()) return {};
  const auto asked = ask(*room_.meta, {});
  const auto is_old = [&](const env::MetaEntry& one) { return one.mod_revision < asked->revision; };
  for (Duration nap = std::chrono::milliseconds{2}, waited{}; asked && waited < answer_wait_max; waited += nap, nap *= 2) {
    room_.sleep(nap);
    if (!read() || std::ranges::none_of(answers, is_old)) break;
  }
  std::vector<Activity> all;
  for (const env::MetaEntry& one : answers)
    if (auto some = codec::decode<std::vector<Activity>>(one.value)) std::ranges::move(*some, std::back_inserter(all));
  return all;
}

bool OtherGateways::signal(uint32_t process, bool ends) {
  return room_.meta != nullptr && ask(*room_.meta, {process, ends}).has_value();
}

}  // namespace ddb::pg
