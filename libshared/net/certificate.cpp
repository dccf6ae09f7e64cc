#include "net/certificate.hpp"

#include <openssl/x509.h>

#include <algorithm>
#include <ctime>

namespace ddb::net {

namespace {

int64_t unix_seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return timegm(&parts);
}

}  // namespace

std::string subject_entry(const X509* certificate, int nid) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  const int at = X509_NAME_get_index_by_NID(subject, nid, -1);
  if (at < 0) return {};
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  std::string entry{reinterpret_cast<char*>(text), static_cast<size_t>(std::max(size, 0))};
  OPENSSL_free(text);
  return entry;
}

int64_t valid_from(const X509* certificate) { return unix_seconds_of(X509_get0_notBefore(certificate)); }
int64_t valid_until(const X509* certificate) { return unix_seconds_of(X509_get0_notAfter(certificate)); }

}  // namespace ddb::net
