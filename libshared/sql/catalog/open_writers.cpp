#include "sql/catalog/open_writers.hpp"

#include <algorithm>
#include <string>

#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "proto/level.hpp"
#include "sql/catalog/deadlock_detector.hpp"
#include "sql/catalog/gateway_schema.hpp"

namespace ddb::sql {

namespace {

constexpr BytesView writers_prefix = "writers/of/";
constexpr size_t gates_max = 10'000;  // that a gateway remembers: nobody passes those of dropped tables
constexpr Duration writers_silence_max = std::chrono::seconds{2};
constexpr uint32_t always_answers_since = 9;  // a program level
constexpr Duration writers_nap_min = std::chrono::milliseconds{2};
constexpr Duration writers_nap_max = std::chrono::milliseconds{50};

Bytes writers_key(LeaseId lease) { return Bytes{writers_prefix} + std::to_string(lease.value); }

}  // namespace

/// In the metadata: append fields only.
struct OpenWriters::Answer {
  Revision question{};  // the list was made after this one
  std::vector<Writer> writers{};

  static constexpr auto fields() { return FieldList<&Answer::question, &Answer::writers>{}; }
};

OpenWriters::OpenWriters(env::Meta& meta, GatewaySchema& gateway, RowIds& row_ids, const CatalogOptions& options)
    : meta_{meta},
      gateway_{gateway},
      row_ids_{row_ids},
      options_{options},
      wait_context_{std::make_unique<WaitContext>(WaitContext{&meta, [&gateway] { return gateway.name(); }})} {}

OpenWriters::~OpenWriters() = default;

void OpenWriters::Remove::operator()(const Writer* writer) const {
  const std::lock_guard lock{from->mutex_};
  from->open_.erase(uint64_t{writer->number});
}

Bytes OpenWriters::gate_key(uint64_t table) {
  Bytes key;
  codec::append_key_prefix(key, codec::system_table, codec::schema_queue);
  codec::append_key_part(key, static_cast<int64_t>(table));
  return key;
}

OpenWriters::Gate OpenWriters::gate_of(uint64_t table) const {
  const std::lock_guard lock{mutex_};
  const auto found = gates_.find(table);
  return found == gates_.end() ? nullptr : found->second;
}

void OpenWriters::open_gate(uint64_t table, const Gate& gate) {
  const std::lock_guard lock{mutex_};
  if (const auto found = gates_.find(table); found != gates_.end() && found->second == gate) gates_.erase(found);
}

void OpenWriters::hear(BytesView question) {
  const auto tables = codec::decode<std::vector<uint64_t>>(question);
  if (!tables) return;
  if (tables->empty()) are_all_asked_ = true;
  const auto gate = std::make_shared<const std::set<uint64_t>>(tables->begin(), tables->end());
  const std::lock_guard lock{mutex_};
  if (gates_.size() > gates_max) gates_.clear();
  for (const uint64_t table : *gate) gates_[table] = gate;
}

void OpenWriters::add(Ticket& ticket, uint32_t session, uint64_t table, bool stays_open) {
  const bool is_new = ticket == nullptr;
  {
    const std::lock_guard lock{mutex_};
    if (is_new) {
      const uint64_t number = ++last_number_;
      ticket = Ticket{&open_.emplace_hint(open_.end(), number, Writer{number, session})->second, Remove{this}};
      constexpr size_t usual_tables = 4;
      ticket->tables.reserve(usual_tables);
    }
    if (std::ranges::count(ticket->tables, table) == 0) ticket->tables.push_back(table);
  }
  if (!is_new || !stays_open) return;
  const LeaseId lease = gateway_.lease();
  if (enlisted_ == lease.value) return;
  const Bytes key = writers_key(lease);
  if (meta_.txn({{key, Revision{}}}, {{key, codec::encode(Answer{}), {}, lease}})) enlisted_ = lease.value;  // or tick() does it
}

std::vector<OpenWriters::Writer> OpenWriters::list() const {
  const std::lock_guard lock{mutex_};
  std::vector<Writer> all;
  for (const auto& [number, writer] : open_) all.push_back(writer);
  return all;
}

Result<void> OpenWriters::tick() {
  bool has_writers = false, has_news = false;
  {
    const std::lock_guard lock{mutex_};
    has_writers = !open_.empty();
    has_news = std::erase_if(named_, [&](const Writer& writer) { return !open_.contains(writer.number); }) > 0;
  }
  const LeaseId lease = gateway_.lease();
  const bool is_enlisted = enlisted_ == lease.value;
  if (has_news) answered_ = {};  // so that a failed answer is repeated
  if (!has_news && !(is_enlisted ? is_asked_.load() : has_writers || are_all_asked_)) return {};
  is_asked_ = false;
  const auto failed = [&](const Error& error) {
    is_asked_ = true;
    return std::unexpected(error);
  };
  const auto found = meta_.range(question_key, {});
  if (!found) return failed(found.error());
  const Revision question = found->entries.empty() ? Revision{} : found->entries.front().mod_revision;
  if (question == answered_ && is_enlisted) return {};
  // Only a new question adds names. Otherwise a busy gateway would never stop answering.
  if (std::exchange(heard_, question) != question) {
    if (question) hear(found->entries.front().value);  // the watch may be late, and whoever is not named has to wait
    named_ = list();
    row_ids_.doubt_blocks();  // the question may have replaced that of a restart
  }
  const auto put = meta_.txn({}, {{writers_key(lease), codec::encode(Answer{question, named_}), {}, lease}});
  if (!put) return failed(put.error());
  answered_ = question;
  are_all_asked_ = false;
  enlisted_ = lease.value;
  return {};
}

Result<OpenWriters::Answers> OpenWriters::read(bool of_others) {
  const auto found = of_others ? meta_.range(writers_prefix, prefix_end(writers_prefix)) : env::MetaRange{};
  if (!found) return std::unexpected(found.error());
  Answers answers{{Bytes{}, Answer{Revision{UINT64_MAX}, list()}}};
  for (const env::MetaEntry& entry : found->entries)
    if (entry.lease != gateway_.lease()) answers[entry.key] = codec::decode<Answer>(entry.value).value_or(Answer{});
  return answers;
}

Result<OpenWriters::Answers> OpenWriters::ask(const std::set<uint64_t>& tables) {
  const Bytes question = codec::encode(std::vector<uint64_t>{tables.begin(), tables.end()});
  hear(question);
  const auto asked = meta_.txn({}, {{question_key, question, {}, {}}});
  auto answers = read(true);
  if (!answers || answers->size() == 1) return answers;
  if (!asked && asked.error().code == Code::unknown_outcome)
    return fail(Code::try_again, "the oracle does not answer", "try again");
  if (!asked) return std::unexpected(asked.error());
  const auto is_silent = [&](const auto& one) { return one.second.question < asked->revision; };
  const Instant until = options_.now() + writers_silence_max;
  for (Duration nap = writers_nap_min; answers && std::ranges::any_of(*answers, is_silent) && options_.now() < until;
       nap = std::min(2 * nap, writers_nap_max)) {
    options_.sleep(nap);
    answers = read(true);
  }
  return answers;
}

/// The name of another gateway whose lease is older than the question, and that has not answered; empty: there is none.
Result<std::string> OpenWriters::silent_since(Revision question) {
  const BytesView prefix = proto::gateway_level_prefix;
  const auto living = meta_.range(prefix, prefix_end(prefix));
  auto answers = living ? read(true) : std::unexpected(living.error());
  if (!answers) return std::unexpected(answers.error());
  for (const env::MetaEntry& one : living->entries)
    if (one.lease != gateway_.lease() && one.mod_revision < question && (*answers)[writers_key(one.lease)].question < question &&
        codec::decode<uint32_t>(one.value).value_or(0) >= always_answers_since)
      return one.key.substr(prefix.size());
  return std::string{};
}

Result<void> OpenWriters::reach_all() {
  const Instant start = options_.now();
  Instant next_question = start;
  Revision first;
  for (Duration nap = writers_nap_min;; nap = std::min(2 * nap, writers_nap_max)) {
    if (options_.now() >= next_question) {  // again, because a watch that was lost has missed it
      const auto asked = meta_.txn({}, {{question_key, codec::encode(std::vector<uint64_t>{}), {}, {}}});
      if (!asked) return std::unexpected(asked.error());
      if (!first) first = asked->revision;
      next_question = options_.now() + writers_silence_max;
    }
    const auto silent = silent_since(first);
    if (!silent) return std::unexpected(silent.error());
    if (silent->empty()) return {};
    if (options_.now() - start > options_.change_wait_max)
      return fail(Code::try_again, "gateway " + *silent + " may still give the sequence's earlier numbers",
                  "stop it, and set the sequence again");
    options_.sleep(nap);
  }
}

Result<OpenWriters::Blockers> OpenWriters::of(const std::set<uint64_t>& tables, const Ticket& own) {
  const auto answers = tables.empty() ? Answers{} : ask(tables);
  if (!answers) return std::unexpected(answers.error());
  std::set<std::pair<Bytes, uint64_t>> awaited;
  for (const auto& [gateway, answer] : *answers)
    for (const Writer& writer : answer.writers)
      if (std::ranges::any_of(writer.tables, [&](uint64_t table) { return tables.contains(table); }))
        awaited.emplace(gateway, writer.number);
  if (own != nullptr) awaited.erase({Bytes{}, own->number});
  const bool of_others = !awaited.empty() && !awaited.rbegin()->first.empty();
  return [this, of_others, awaited = std::move(awaited)]() -> Result<std::vector<uint32_t>> {
    const auto now = read(of_others);
    if (!now) return std::unexpected(now.error());
    std::vector<uint32_t> sessions;
    for (const auto& [gateway, answer] : *now)
      for (const Writer& writer : answer.writers)
        if (awaited.contains({gateway, writer.number})) sessions.push_back(writer.session);
    return sessions;
  };
}

Result<void> OpenWriters::wait(const Blockers& blockers, uint32_t session, std::optional<Duration> timeout,
                               const std::atomic<bool>& interrupted) {
  DeadlockDetector detector{*wait_context_, session};
  const Instant start = options_.now();
  for (Duration nap = writers_nap_min;; nap = std::min(2 * nap, writers_nap_max)) {
    const auto sessions = blockers();
    if (!sessions) return std::unexpected(sessions.error());
    if (sessions->empty()) return {};
    const Duration waited = options_.now() - start;
    if (timeout && waited >= *timeout)
      return fail(Code::busy, "another open transaction has changed the table", "try again when it has ended");
    const auto ends = detector.is_due(waited) ? detector.is_deadlock(*sessions) : false;
    if (!ends) return std::unexpected(ends.error());
    if (*ends)
      return fail(Code::deadlock, "deadlock: TRUNCATE waits for a transaction that waits for this one",
                  "restart the transaction");
    options_.sleep(nap);
    if (interrupted) return interruption();
  }
}

}  // namespace ddb::sql
