#include "net/revocations.hpp"

#include <openssl/obj_mac.h>

#include <algorithm>
#include <sstream>
#include <utility>

#include "net/certificate.hpp"

namespace ddb::net {

Result<void> Revocations::assign(const std::string& text, const std::string& path) {
  std::map<std::string, int64_t> until;
  std::istringstream words{text};
  for (std::string name; words >> name;) {
    int64_t seconds = 0;
    // Without its newline, the number may have been cut off.
    if (!(words >> seconds) || words.get() != '\n')
      return fail(Code::bad_data, path + " has a line that is not a name and a time",
                  "copy the file that ddb-keys revoke has written");
    until[name] = std::max(until[name], seconds);
  }
  const std::lock_guard lock{mutex_};
  if (until != until_) ++version_;
  until_ = std::move(until);
  return {};
}

bool Revocations::contains(const X509* certificate) const {
  if (certificate == nullptr) return false;
  const std::string name = subject_entry(certificate, NID_commonName);
  const std::lock_guard lock{mutex_};
  const auto found = until_.find(name);
  return found != until_.end() && valid_from(certificate) <= found->second;
}

}  // namespace ddb::net
