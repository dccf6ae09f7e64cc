// Where one writer's backups go, and which of them its next increment may follow (J18, J26, J28, J31).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/reporter.hpp"
#include "backup/storage.hpp"

namespace ddb::backup {

/// The end of a chain.
struct ChainEnd {
  Timestamp at;
  Revision recovered;   // J10
  Revision revision{};  // of the metadata; zero: unknown
  RowCounts counts{};   // as far as they are known
};

/// Errors: of Storage and of the cluster; with the detail chain_changed, open() has to be called again.
class Destination {
 public:
  virtual ~Destination() = default;

  /// Takes the writer's lock. `waits`: as for WriterLock::take(). busy: another process has it.
  virtual Result<void> lock(bool waits) = 0;
  virtual void unlock() {}
  /// Chooses the timeline. not_found: only a full backup can be written, and why. refused: none can.
  virtual Result<ChainEnd> open() = 0;
  /// J18: not_found says why no increment can begin at `from`.
  virtual Result<void> check_chain(Timestamp /*from*/) { return {}; }

  /// Call it as soon as the part has its moment. Gives it its timeline, and returns the ends of other files within its time.
  virtual Result<std::vector<TimeSpan>> begin(Part& /*part*/) { return {}; }
  /// `part.bytes`: as for Storage::create().
  virtual Result<std::unique_ptr<NewFile>> create(const Part& part) = 0;
  /// Makes the file appear, and records it in the cluster.
  virtual Result<void> publish(NewFile& file, const Part& part, const Head& head) = 0;
};

struct WriterOptions {
  Kind writer;              // full or incr
  std::string recipients;   // as fingerprints()
  Duration between_checks;  // of the chain in a bucket (J27)
};

/// `storage` null: standard output. The first three arguments must outlive the result.
std::unique_ptr<Destination> open_destination(Connection& connection, Storage* storage, Reporter& reporter,
                                              WriterOptions options);

}  // namespace ddb::backup
