// Reads the fields of X.509 certificates.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <string>

namespace ddb::net {

/// A part of the subject by its NID, such as NID_commonName, in UTF-8; empty if there is none.
std::string subject_entry(const X509* certificate, int nid);

/// When the certificate becomes valid, in Unix seconds.
int64_t valid_from(const X509* certificate);
/// When the certificate expires, in Unix seconds.
int64_t valid_until(const X509* certificate);

}  // namespace ddb::net
