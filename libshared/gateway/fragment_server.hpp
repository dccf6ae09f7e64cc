// Runs the fragments that members of the cluster send to this gateway (../sql/fragment/README.md).
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "gateway/activity_port.hpp"
#include "gateway/fragment_messages.hpp"
#include "gateway/gateway.hpp"

namespace ddb::gateway {

/// The worker's side of a sql::FragmentContext, for one session.
class RestoredContext {
 public:
  virtual ~RestoredContext() = default;
  /// Adds its functions to the session that is about to be opened.
  virtual void extend(sql::SessionOptions& options) = 0;
  /// Before each fragment. Errors: bad_data.
  virtual Result<void> restore(const sql::QueryFragment& fragment, sql::Session& session) = 0;
};

/// Used on its loop's thread.
class FragmentServer {
 public:
  using MakeContext = std::function<std::unique_ptr<RestoredContext>()>;

  /// `gateway` must be open from the first answer() until stop(), and until no fragment runs any more.
  FragmentServer(net::Loop& loop, Gateway& gateway, std::string region, MakeContext make_context)
      : loop_{loop}, gateway_{gateway}, region_{std::move(region)}, make_context_{std::move(make_context)} {}

  /// Answers an encoded FragmentRequest with a FragmentPage. Errors: failed: so it would at any worker, and the detail is its SQLSTATE;
  /// unavailable: a range has not answered;
  /// bad_data: the sender has another release; wrong_range, refused and try_again: this worker does not take it.
  void answer(BytesView request, ActivityPort::Reply reply);
  /// Ends all fragments soon, and takes no more.
  void stop();

  size_t running() const { return running_; }
  uint64_t finished() const { return finished_; }

 private:
  class Job;
  /// Destroyed from the bottom up.
  struct OpenSession {
    std::shared_ptr<OpenDatabase> database;  // nullptr: the main one
    std::unique_ptr<RestoredContext> context;
    std::unique_ptr<sql::Session> session;
  };

  Result<void> admit(const FragmentRequest& request) const;
  void work();
  Result<sql::FragmentSummary> run_query(Job& job, const sql::QueryFragment& query, Timestamp read_ts);
  Result<std::unique_ptr<OpenSession>> open_session(const sql::QueryFragment& query);
  Result<std::shared_ptr<OpenDatabase>> open_database(uint64_t number);

  net::Loop& loop_;
  Gateway& gateway_;
  const std::string region_;
  const MakeContext make_context_;
  std::map<uint64_t, std::shared_ptr<Job>> jobs_;  // by id
  std::deque<uint64_t> waiting_;
  std::unique_ptr<OpenSession> idle_;  // of the main database: another one could not be dropped
  size_t running_ = 0;
  uint64_t finished_ = 0;
  bool is_stopped_ = false;
};

}  // namespace ddb::gateway
