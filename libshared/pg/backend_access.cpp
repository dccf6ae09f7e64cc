// Logging in, and what clients say about roles.
#include <openssl/crypto.h>

#include <array>

#include "pg/backend.hpp"
#include "pg/backend_inside.hpp"
#include "pg/catalog/session_defaults.hpp"
#include "pg/translate/source.hpp"
#include "sql/access/password.hpp"
#include "sql/access/statement.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view binding_suffix = "-PLUS";
constexpr std::string_view mechanism = "SCRAM-SHA-256";

/// GRANT, REVOKE or ALTER ... OWNER TO, with the objects that `path` finds called as they are stored.
std::string with_stored_names(const std::string& text, const sql::Schema& schema, const std::vector<std::string>& path) {
  const sql::ParsedStatement s = sql::parse_statement(text);
  const sql::TokenSpan all{0, s.tokens.size()};
  const size_t first = s.is(0, "ALTER") ? 2 : sql::find_word(s, all, "ON") + 1;
  const size_t end = sql::find_word(s, {std::min(first, all.last), all.last},
                                    s.is(0, "ALTER")   ? "OWNER"
                                    : s.is(0, "GRANT") ? "TO"
                                                       : "FROM");
  if (s.is(first, "SCHEMA") || s.is(first, "DATABASE") || s.is(first, "ALL")) return text;
  const std::optional searched{path};
  const DefinitionSource source{text, schema, searched};
  sql::Edits edits{text};
  for (size_t i = first; i < end; ++i) {
    const bool alone = s.is_identifier(i) && !s.symbol(i - 1, ".") && (i + 1 == end || s.symbol(i + 1, ","));
    if (alone) edits.replace(s.tokens[i].offset, s.tokens[i].end(), sql::quote_name(source.existing("", sql::folded_name(s, i))));
  }
  return edits.apply();
}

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

void Backend::mind_hashes(const sql::ParsedStatement& s, const sql::Access* before) {
  const sql::Role* const role = before == nullptr ? nullptr : before->find(sql::folded_name(s, 2));
  if (s.is(3, "RENAME") && role != nullptr && sql::is_md5_verifier(role->verifier))
    notice(Severity::notice, "00000", "MD5 password cleared because of role rename");
  for (size_t i = 3; i + 1 < s.tokens.size(); ++i)
    if (s.is(i, "PASSWORD") && s.tokens[i + 1].kind == sql::TokenKind::string && sql::is_md5_verifier(sql::unquote(s.at(i + 1))))
      notice(Severity::warning, "01P01",
             "setting an MD5-encrypted password: whoever has read it can log in by it, so set the password itself soon");
}

Backend::Tag Backend::change_access(const Statement& statement, const AccessCommand& command) {
  const auto access = surroundings_.access ? surroundings_.access() : nullptr;
  std::string text = statement.text;
  alter_as_table(text);
  const sql::ParsedStatement s = sql::parse_statement(text);
  const auto kind = sql::access_statement(s);
  // Dumps name the owners that there were elsewhere; where there are none of them it is whoever loads it.
  if (!command.owner.empty() && (!access || access->find(command.owner) == nullptr)) return kind->tag;
  if (kind->kind != sql::AccessKind::self) {
    const auto known = schema();
    const bool of_tables = s.is(0, "GRANT") || s.is(0, "REVOKE") || !command.owner.empty();
    const auto path = of_tables ? search_path(*known) : std::nullopt;
    const auto done = session_->execute(path ? with_stored_names(text, *known, *path) : text);
    if (!done) return std::unexpected(done.error());
    if (kind->kind == sql::AccessKind::roles) mind_hashes(s, access.get());
    const auto of_dropped = [&](const SessionDefaults& one) {
      bool named = false;
      for (size_t i = 2; i < s.tokens.size() && !one.role.empty(); ++i) named = named || sql::folded_name(s, i) == one.role;
      return named;
    };
    const auto forgotten = kind->tag == "DROP ROLE" ? forget_defaults(of_dropped) : SqlResult<void>{};
    return forgotten ? Tag{done->tag} : std::unexpected(forgotten.error());
  }
  const bool resets = s.is(0, "RESET") || s.is(2, "NONE");
  const size_t name = s.symbol(2, "=") || (s.is(2, "TO") && s.tokens.size() > 3) ? 3 : 2;
  if (!resets && (!s.is_name(name) || name + 1 != s.tokens.size())) return refuse("42601", "SET ROLE takes the name of one role");
  if (auto set = settings_.set("role", resets ? "none" : sql::folded_name(s, name)); !set) return std::unexpected(set.error());
  return kind->tag;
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
