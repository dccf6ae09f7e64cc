#include "gateway/fragment_server.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "gateway/statement_shape.hpp"
#include "proto/version.hpp"
#include "sql/change/index_fragments.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::gateway {

namespace {

constexpr size_t fragments_running_max = 2;  // FR6
constexpr size_t fragments_waiting_max = 64;
constexpr size_t fragment_page_bytes = 256 << 10;
constexpr size_t fragment_row_bytes_max = 4 << 20;

}  // namespace

/// One fragment, from its arrival until its sender has the last page or is gone.
class FragmentServer::Job final : public sql::FragmentSink {
 public:
  Job(net::Loop& loop, Gateway& gateway, sql::Fragment given) : fragment{std::move(given)}, gateway_{gateway}, timer_{loop} {}

  /// The sender asks for the next page.
  void ask(ActivityPort::Reply reply) {
    if (is_cancelled_) return reply(ended());
    reply_ = std::move(reply);
    timer_.after(fragment_heartbeat, [this] { send(codec::encode(FragmentPage{})); });
    wake();
  }

  void cancel() {
    is_cancelled_ = true;
    if (reply_) std::exchange(reply_, nullptr)(ended());
    if (session != nullptr) session->interrupt();
    timer_.after(fragment_heartbeat, [this] { cancel(); });  // a statement forgets an interrupt that came before it
    wake();
  }

  // In its fiber:

  Result<void> add(BytesView key, BytesView value) override {
    if (value.size() > fragment_row_bytes_max) return fail(Code::too_long, "a row is too long for a fragment");
    page_.pairs.push_back({Bytes{key}, Bytes{value}});
    page_bytes_ += key.size() + value.size() + sizeof(env::KeyValue);
    if (page_bytes_ < fragment_page_bytes) return {};
    page_bytes_ = 0;
    return send_when_asked(codec::encode(std::exchange(page_, {})));
  }

  Result<void> yield() override {
    gateway_.yield();
    return is_cancelled_ ? ended() : Result<void>{};
  }

  void finish(Result<sql::FragmentSummary> summary) {
    if (summary) {
      page_.summary = *std::move(summary);
      return void(send_when_asked(codec::encode(page_)));
    }
    const SqlState state = sql::sqlstate(summary.error());
    Code& code = summary.error().code;
    if (code != Code::unavailable && code != Code::refused && code != Code::try_again) code = Code::failed;
    if (code == Code::failed) summary.error().detail = state.text();
    (void)send_when_asked(std::unexpected(std::move(summary.error())));
  }

  static std::unexpected<Error> ended() { return fail(Code::try_again, "the gateway has ended the fragment"); }

  const sql::Fragment fragment;
  sql::Session* session = nullptr;  // while its query runs

 private:
  void send(Result<Bytes> answer) {
    std::exchange(reply_, nullptr)(std::move(answer));
    timer_.after(fragment_timeout, [this] { cancel(); });
  }

  Result<void> send_when_asked(Result<Bytes> answer) {
    while (!reply_ && !is_cancelled_) {
      const auto parking = parking_ = std::make_shared<client::Scheduler::Parking>();
      if (!gateway_.fibers().park(parking)) is_cancelled_ = true;
    }
    if (is_cancelled_) return ended();
    send(std::move(answer));
    return {};
  }

  /// The job may be gone afterwards.
  void wake() {
    if (const auto parked = std::exchange(parking_, nullptr)) parked->wake();
  }

  Gateway& gateway_;
  net::Timer timer_;
  ActivityPort::Reply reply_;  // empty: the sender has yet to ask
  FragmentPage page_;
  size_t page_bytes_ = 0;
  std::shared_ptr<client::Scheduler::Parking> parking_;
  bool is_cancelled_ = false;
};

Result<void> FragmentServer::admit(const FragmentRequest& request) const {
  if (!request.fragment || !request.fragment->read_ts || jobs_.contains(request.id))
    return fail(Code::usage, "the fragment is malformed");
  if (request.release != proto::program_version) return fail(Code::bad_data, "another gateway has another release");
  if (!request.region.empty() && request.region != region_)
    return fail(Code::wrong_range, "the other gateways are in other regions");
  if (is_stopped_ || waiting_.size() >= fragments_waiting_max)
    return fail(Code::try_again, "the other gateways are busy or stopping");
  return {};
}

void FragmentServer::answer(BytesView encoded, ActivityPort::Reply reply) {
  auto request = codec::decode<FragmentRequest>(encoded);
  if (!request) return reply(std::unexpected(request.error()));
  if (request->kind == FragmentRequest::Kind::start) {
    if (auto may = admit(*request); !may) return reply(std::unexpected(may.error()));
    jobs_.emplace(request->id, std::make_shared<Job>(loop_, gateway_, *std::move(request->fragment)));
    waiting_.push_back(request->id);
    if (running_ < fragments_running_max) ++running_, gateway_.fibers().spawn([this] { work(); });
  }
  if (!jobs_.contains(request->id)) return reply(Job::ended());
  const std::shared_ptr<Job> job = jobs_.at(request->id);
  if (request->kind == FragmentRequest::Kind::cancel) job->cancel();
  job->ask(std::move(reply));
}

void FragmentServer::stop() {
  is_stopped_ = true;
  idle_.reset();
  for (const auto& [id, job] : std::map{jobs_}) job->cancel();
}

void FragmentServer::work() {
  while (!waiting_.empty()) {
    const uint64_t id = waiting_.front();
    waiting_.pop_front();
    Job& job = *jobs_.at(id);
    const auto& [read_ts, task, place] = job.fragment;
    if (job.yield()) {
      const auto scope = request_crash_scope("fragment");
      const auto* const index = std::get_if<sql::IndexFragment>(&task);
      auto summary = index != nullptr ? sql::run_index_fragment(gateway_.kv(), *index, read_ts, job)
                                      : run_query(job, std::get<sql::QueryFragment>(task), read_ts);
      finished_ += summary ? 1 : 0;
      job.finish(std::move(summary));
    }
    jobs_.erase(id);
  }
  --running_;
}

Result<sql::FragmentSummary> FragmentServer::run_query(Job& job, const sql::QueryFragment& query, Timestamp read_ts) {
  const auto scope = statement_crash_scope(query.sql, Protocol::rpc);
  auto opened = open_session(query);
  if (!opened) return fail(Code::refused, opened.error().message);
  const auto& [database, context, session] = **opened;
  if (auto restored = context ? context->restore(query, *session) : Result<void>{}; !restored)
    return std::unexpected(restored.error());
  job.session = session.get();
  auto summary = session->run_fragment(query, read_ts, job);
  job.session = nullptr;
  if (summary && database == nullptr && !is_stopped_) idle_ = *std::move(opened);
  return summary;
}

Result<std::shared_ptr<OpenDatabase>> FragmentServer::open_database(uint64_t number) {
  if (number == 0) return nullptr;
  if (auto open = gateway_.others().find_open(number)) return open;
  const auto all = gateway_.others().list();
  if (!all) return std::unexpected(all.error());
  const auto found = std::ranges::find(*all, number, [](const sql::NamedDatabase& one) { return one.record.number; });
  if (found == all->end()) return fail(Code::not_found, "the database has been dropped");
  return gateway_.others().find_listed(found->name);
}

Result<std::unique_ptr<FragmentServer::OpenSession>> FragmentServer::open_session(const sql::QueryFragment& query) {
  auto database = open_database(query.tables.empty() ? 0 : query.tables.front() >> codec::database_id_bits);
  if (!database) return std::unexpected(database.error());
  if (*database == nullptr && idle_ != nullptr && (idle_->context == nullptr) == query.context.empty()) return std::move(idle_);
  auto context = query.context.empty() ? nullptr : make_context_();
  sql::SessionOptions options{.read_only = true};
  if (context != nullptr) context->extend(options);
  OpenDatabase& home = *database ? **database : gateway_.main();
  auto session = gateway_.session_without_turns(home, home.kv(), std::move(options));
  if (!session) return std::unexpected(session.error());
  return std::make_unique<OpenSession>(OpenSession{*std::move(database), std::move(context), *std::move(session)});
}

}  // namespace ddb::gateway
