#include "gateway/fragment_client.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "client/pushdown_suspensions.hpp"
#include "codec/archive.hpp"
#include "gateway/activity_port.hpp"
#include "gateway/fragment_messages.hpp"
#include "policy/locality.hpp"
#include "proto/version.hpp"
#include "sql/fragment/fragment_output.hpp"
#include "sql/fragment/fragment_schedule.hpp"

namespace ddb::gateway {

namespace {

constexpr Duration workers_refresh_interval = std::chrono::seconds{2};
constexpr Duration workers_connect_max = std::chrono::milliseconds{500};
constexpr Duration workers_connect_poll = std::chrono::milliseconds{1};
constexpr Duration cancel_poll = std::chrono::milliseconds{20};

}  // namespace

/// Carries out the schedule of one call of run(). Its destruction cancels the fragments that still run.
class FragmentClient::Run {
 public:
  Run(FragmentClient& client, std::vector<std::shared_ptr<Worker>> workers, sql::FragmentSchedule schedule,
      std::span<const sql::Fragment> fragments, sql::FragmentOutput& output)
      : client_{client}, workers_{std::move(workers)}, schedule_{std::move(schedule)}, fragments_{fragments}, output_{output} {}
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;
  // NOLINTNEXTLINE(bugprone-exception-escape): encoding throws only for gigabytes, and this request is an id
  ~Run() {
    for (const auto& [id, assignment] : running_) send({FragmentRequest::Kind::cancel, id});
  }

  Result<void> to_end(const std::function<Result<void>()>& check) {
    for (const Instant connected_by = net::Loop::now() + workers_connect_max; !schedule_.is_done();) {
      if (auto goes_on = check(); !goes_on) return goes_on;
      if (client::PushdownSuspensions::of_process().has_suspended_scans(client_.cluster_.oracle().identity().cluster,
                                                                        net::Loop::now()))
        return fail(Code::refused, "pushdown is suspended after the loss of a node");  // PD2
      start_fragments();
      const bool connects = schedule_.awaits_connections() && net::Loop::now() < connected_by;
      if (schedule_.is_stuck() && !connects) return std::unexpected(last_error_);
      if (inbox_->answers.empty() && !wait(connects ? workers_connect_poll : cancel_poll))
        return fail(Code::unavailable, "the program is stopping");
      for (const auto& [id, answer] : std::exchange(inbox_->answers, {}))
        if (auto taken = take(id, answer); !taken) return taken;
    }
    return {};
  }

 private:
  using Assignment = sql::FragmentSchedule::Assignment;

  /// Answers may come after the run has ended.
  struct Inbox {
    std::deque<std::pair<uint64_t, Result<Bytes>>> answers;
    std::shared_ptr<client::Scheduler::Parking> parking;

    void wake() {
      if (const auto parked = std::exchange(parking, nullptr)) parked->wake();
    }
  };

  bool wait(Duration most) {
    const auto parking = inbox_->parking = std::make_shared<client::Scheduler::Parking>();
    net::Timer timer{client_.cluster_.loop()};
    timer.after(most, [inbox = inbox_] { inbox->wake(); });
    return client_.scheduler_.park(parking);
  }

  void start_fragments() {
    for (size_t i = 0; i < workers_.size(); ++i)
      if (workers_[i]->channel->up()) schedule_.connected(i);
    while (const auto assignment = schedule_.next()) {
      const uint64_t id = client_.random_();
      running_.emplace(id, *assignment);
      send({FragmentRequest::Kind::start, id, fragments_[assignment->fragment], proto::program_version,
            assignment->is_beside_replica ? "" : policy::region_of(client_.cluster_.options().locality)});
    }
  }

  void send(const FragmentRequest& request) {
    Worker& worker = *workers_[running_.at(request.id).worker];
    worker.channel->request({}, port_question(worker.name, Topic::fragment, codec::encode(request)), fragment_timeout,
                            [inbox = inbox_, id = request.id](Result<Bytes>&& answer) {
                              inbox->answers.emplace_back(id, std::move(answer));
                              inbox->wake();
                            });
  }

  Result<void> take(uint64_t id, const Result<Bytes>& answer) {
    const Assignment assignment = running_.at(id);
    const auto body = read_port_answer(answer);
    auto page = body ? codec::decode<FragmentPage>(*body) : std::unexpected(body.error());
    if (!page || page->summary) running_.erase(id);
    if (!page) return run_elsewhere(assignment, std::move(page.error()), answer.has_value());
    if (!page->summary) send({FragmentRequest::Kind::next_page, id});
    if (auto kept = output_.append(assignment.fragment, page->pairs); !kept || !page->summary) return kept;
    sql::FragmentOutput::Part& part = output_.parts()[assignment.fragment];
    part.summary = *std::move(page->summary);
    part.gateway = workers_[assignment.worker]->name.substr(0, workers_[assignment.worker]->name.rfind('/'));
    schedule_.finished(assignment);
    return {};
  }

  /// FR4. It fails if another worker would fare no better: after an error in SQL, or when two have waited for a range in vain.
  Result<void> run_elsewhere(const Assignment& assignment, Error why, bool has_answered) {
    Worker& worker = *workers_[assignment.worker];
    if (why.code == Code::failed) why.state = SqlState::parse(std::exchange(why.detail, {}), {});
    worker.is_far |= why.code == Code::wrong_range;
    worker.is_of_other_release |= why.code == Code::bad_data;
    if (has_answered && (why.code == Code::failed || (why.code == Code::unavailable && ++range_timeouts_ > 1)))
      return std::unexpected(std::move(why));
    last_error_ = std::move(why);
    output_.discard(assignment.fragment);
    schedule_.failed(assignment);
    return {};
  }

  FragmentClient& client_;
  const std::vector<std::shared_ptr<Worker>> workers_;
  sql::FragmentSchedule schedule_;
  const std::span<const sql::Fragment> fragments_;
  sql::FragmentOutput& output_;
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();
  std::map<uint64_t, Assignment> running_;  // by id
  Error last_error_{Code::unavailable, "no other gateway can be reached at its activity port", {}, {}};
  int range_timeouts_ = 0;
};

void FragmentClient::refresh(client::Done<void> done) {
  refreshed_ = net::Loop::now();
  const auto learn = [weak = std::weak_ptr{workers_}](const env::MetaRange& ports) {
    const auto workers = weak.lock();
    if (workers == nullptr) return;
    Workers known = std::exchange(*workers, {});
    for (const env::MetaEntry& port : ports.entries) {
      const std::string name = port.key.substr(ports_prefix.size());
      if (known.contains(name)) workers->insert(known.extract(name));
      else if (const auto address = net::parse_address(port.value)) workers->emplace(name, new Worker{name, *address});
    }
  };
  cluster_.oracle().range(Bytes{ports_prefix}, prefix_end(ports_prefix),
                          [learn, then = std::move(done)](Result<env::MetaRange>&& ports) mutable {
                            if (ports) learn(*ports);
                            then({});
                          });
}

size_t FragmentClient::count(bool may_wait) {
  if (!refreshed_ && may_wait) (void)client::await<void>(scheduler_, [&](client::Done<void> done) { refresh(std::move(done)); });
  else if (!refreshed_ || net::Loop::now() - *refreshed_ > workers_refresh_interval) refresh([](const Result<void>&) {});
  return static_cast<size_t>(std::ranges::count_if(*workers_, [](const auto& one) { return one.second->is_usable(); }));
}

Result<void> FragmentClient::run(std::span<const sql::Fragment> fragments, sql::FragmentOutput& output,
                                 const std::function<Result<void>()>& check) {
  std::vector<std::shared_ptr<Worker>> workers;
  for (const auto& [name, worker] : *workers_)
    if (worker->is_usable()) workers.push_back(worker);
  std::ranges::shuffle(workers, random_);  // or all queries with few fragments would go to the same ones
  std::vector<sql::FragmentSchedule::Worker> described;
  for (const auto& worker : workers) {
    if (!worker->channel) worker->channel.emplace(cluster_.loop(), identity_, worker->address).expect_gateway();
    described.push_back({net::to_string(worker->address), worker->is_far});
  }
  std::vector<env::RangePlace> places;
  std::ranges::transform(fragments, std::back_inserter(places), &sql::Fragment::place);
  return Run{*this, std::move(workers), {std::move(described), std::move(places)}, fragments, output}.to_end(check);
}

}  // namespace ddb::gateway
