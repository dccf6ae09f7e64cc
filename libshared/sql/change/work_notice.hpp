// Publishes the progress of a long job in the metadata. A job that takes less than two seconds writes nothing.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "env/clock.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"
#include "proto/work.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Calls may wait for the oracle, and so may the destructor, which withdraws the notice. Its errors are ignored: the job goes on.
/// The notice of a program that was killed, or that has made no progress, goes after half a minute.
class WorkNotice {
 public:
  /// `meta` must outlive it.
  WorkNotice(env::Meta& meta, std::function<Instant()> now, proto::Work work)
      : meta_{meta}, now_{std::move(now)}, work_{std::move(work)}, began_{now_()}, told_{began_} {}
  ~WorkNotice();
  WorkNotice(const WorkNotice&) = delete;
  WorkNotice& operator=(const WorkNotice&) = delete;

  /// Whether it is time for tell().
  bool is_due() const;
  void tell(uint64_t done, uint64_t total);

 private:
  env::Meta& meta_;
  const std::function<Instant()> now_;
  proto::Work work_;
  const Instant began_;
  Instant told_;
  LeaseId lease_;
};

/// A WorkWatch::went_on that publishes a schema change's `step`, such as "index by_name", which goes through the table's rows `passes`
/// times. When the first notice is due it counts them, or estimates those of many ranges.
/// `meta` and `kv` must outlive it.
std::function<Result<void>(uint64_t rows)> notice_rows(env::Meta& meta, env::Kv& kv, std::function<Instant()> now,
                                                       const std::string& step, const Table& table, uint64_t passes);

}  // namespace ddb::sql
