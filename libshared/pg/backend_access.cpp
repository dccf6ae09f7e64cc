// Logging in, and what clients say about roles.
#include <openssl/crypto.h>

#include <algorithm>
#include <array>

#include "pg/backend.hpp"
#include "pg/backend_inside.hpp"
#include "pg/catalog/session_defaults.hpp"
#include "sql/access/password.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view binding_suffix = "-PLUS";
constexpr std::string_view mechanism = "SCRAM-SHA-256";

}  // namespace

/// SE6.
void Backend::log_in() {
  environment_.login = environment_.user;
  environment_.prepared = [this] {
    std::vector<Prepared> out;
    for (const auto& [name, statement] : statements_)
      if (!name.empty())
        out.push_back({.name = name, .statement = statement->text, .parameter_types = statement->parameter_types});
    return out;
  };
  if (surroundings_.log_ins == nullptr) return welcome(sql::everybody);
  newcomer_ = surroundings_.newcomer();
  newcomer_.role = environment_.user;
  const auto known = surroundings_.log_ins->recognize(newcomer_);
  if (!known) return say_goodbye("28000", known.error().message);
  if (*known) return welcome(**known);
  if (const auto challenge = surroundings_.log_ins->hash_challenge(newcomer_)) {
    put_md5_challenge(out_, challenge->drawn);
    hash_answer_ = challenge->answer;
    reader_.expect_password(true);
    flush();
    return;
  }
  const std::string binding = std::string{mechanism}.append(binding_suffix);
  const std::array<std::string_view, 2> mechanisms{binding, mechanism};
  put_sasl(out_, newcomer_.binding.empty() ? std::span{mechanisms}.subspan(1) : std::span{mechanisms});
  reader_.expect_password(true);
  scram_.emplace(surroundings_.log_ins->challenge(newcomer_));
  flush();
}

/// First the mechanism, a length, and SCRAM's message; then its second one as it is.
void Backend::prove(const PasswordMessage& message) {
  if (const auto wanted = std::exchange(hash_answer_, std::nullopt)) {
    const std::string_view said = std::string_view{message.bytes}.substr(0, message.bytes.find('\0'));
    const bool right = said.size() == wanted->size() && CRYPTO_memcmp(said.data(), wanted->data(), said.size()) == 0;
    return let_in(right ? Result<std::string>{} : ddb::fail(Code::refused, "the password is not right"));
  }
  if (!scram_) return say_goodbye("08P01", "no password was asked for");
  if (!scram_begun_) {
    const size_t end = message.bytes.find('\0');
    const std::string_view name = std::string_view{message.bytes}.substr(0, end);
    const bool binds = name.ends_with(binding_suffix);
    const bool known =
        name == mechanism || (binds && name.size() == mechanism.size() + binding_suffix.size() && !newcomer_.binding.empty());
    if (end == Bytes::npos || message.bytes.size() < end + 5 || !known)
      return say_goodbye("08P01", "client selected an invalid SASL authentication mechanism");
    const auto answer = scram_->first(std::string_view{message.bytes}.substr(end + 5), binds);
    if (!answer) return say_goodbye("08P01", answer.error().message);
    scram_begun_ = true;
    put_sasl_data(out_, false, *answer);
    flush();
    return;
  }
  const auto proof = scram_->last(message.bytes);
  if (!proof && proof.error().code == Code::bad_data) return say_goodbye("08P01", proof.error().message);
  scram_.reset();
  let_in(proof);
}

/// `proof`: what SCRAM has the server say to the client in turn; empty: nothing.
void Backend::let_in(const Result<std::string>& proof) {
  const auto role = surroundings_.log_ins->judge(newcomer_, proof);
  if (!role) return say_goodbye("28P01", role.error().message);
  if (!proof->empty()) put_sasl_data(out_, true, *proof);
  welcome(*role);
}

Backend::Tag Backend::change_access(const AccessCommand& command) {
  const auto access = surroundings_.access ? surroundings_.access() : nullptr;
  // Dumps name the owners that there were elsewhere; where there are none of them it is whoever loads it.
  if (!command.owner.empty() && (!access || access->find(command.owner) == nullptr)) return command.tag;
  const auto done = session_->execute(command.sql);
  if (!done) return std::unexpected(done.error());
  const sql::Role* const renamed = access ? access->find(command.renamed) : nullptr;
  if (renamed != nullptr && sql::is_md5_verifier(renamed->verifier))
    notice(Severity::notice, "00000", "MD5 password cleared because of role rename");
  if (command.hashed)
    notice(Severity::warning, "01P01",
           "setting an MD5-encrypted password: whoever has read it can log in by it, so set the password itself soon");
  const auto gone = [&](const SessionDefaults& one) {
    return !one.role.empty() && std::ranges::count(command.dropped, one.role) > 0;
  };
  const auto forgotten = command.dropped.empty() ? SqlResult<void>{} : forget_defaults(gone);
  return forgotten ? Tag{command.tag} : std::unexpected(forgotten.error());
}

SqlResult<void> Backend::follow_role() {
  if (std::exchange(role_version_, settings_.version()) == settings_.version()) return {};
  std::string named = *settings_.get("role");
  if (named == role_setting_) return {};
  const auto access = surroundings_.access ? surroundings_.access() : nullptr;
  const std::string wanted = sql::equal_nocase(named, "none") ? environment_.login : named;
  const sql::Role* const role = access ? access->find(wanted) : nullptr;
  // Whoever was let in without a role of his own, for nobody has to log in, may name himself all the same.
  const bool self = wanted == environment_.login && (role == nullptr || wanted != named);
  if (const auto done = session_->execute(self ? "RESET ROLE" : "SET ROLE " + sql::quote_name(wanted)); !done) {
    (void)settings_.set("role", role_setting_, block_ || implicit_);
    return std::unexpected(done.error());
  }
  environment_.user = wanted;
  environment_.role = role == nullptr || self ? role_ : role->id;
  role_setting_ = std::move(named);
  return {};
}

}  // namespace ddb::pg
