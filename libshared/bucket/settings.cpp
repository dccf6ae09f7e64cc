#include "bucket/settings.hpp"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <sstream>

#include "backup/file.hpp"
#include "backup/storage.hpp"
#include "base/text.hpp"
#include "codec/json.hpp"

namespace ddb::bucket {

namespace {

constexpr size_t setting_bytes_max = 1 << 20;  // of a file, or of a command's output

std::string first_of(std::initializer_list<std::string> choices) {
  const auto* const found = std::ranges::find_if(choices, [](const std::string& choice) { return !choice.empty(); });
  return found == choices.end() ? "" : *found;
}

/// Whether it has only letters, digits and these characters, and at least one.
bool is_word(std::string_view text, std::string_view punctuation) {
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || punctuation.contains(c);
  });
}

std::string profile_name(const Environment& environment) {
  return first_of({environment.variable("AWS_PROFILE"), environment.variable("AWS_DEFAULT_PROFILE"), "default"});
}

/// The profile's values in both files, with those of its section of services.
Section read_profile(const Environment& environment) {
  const auto text_of = [&](const char* variable, const char* usual) {
    return environment.file(first_of({environment.variable(variable), environment.variable("HOME") + usual}));
  };
  const std::string name = profile_name(environment), config = text_of("AWS_CONFIG_FILE", "/.aws/config");
  Section profile = parse_section(text_of("AWS_SHARED_CREDENTIALS_FILE", "/.aws/credentials"), name);
  profile.merge(parse_section(config, "profile " + name));
  if (name == "default") profile.merge(parse_section(config, name));
  if (profile.contains("services")) profile.merge(parse_section(config, "services " + profile["services"]));
  return profile;
}

Result<Settings> parse_address(std::string_view address) {
  std::string path{address.substr(backup::bucket_scheme.size())};
  if (!path.ends_with('/')) path += '/';
  Settings settings{.bucket = path.substr(0, path.find('/')), .prefix = path.substr(path.find('/') + 1)};
  // Servers and proxies disagree on what empty and dotted parts of a path mean.
  const bool is_plain = !path.starts_with('.') && !path.contains("//") && !path.contains("/./") && !path.contains("/../");
  if (is_plain && is_word(settings.bucket, "-._")) return settings;
  return fail(Code::usage, std::string{address} + " is not the address of a bucket", "write s3://bucket/prefix");
}

Result<std::string> bucket_url(std::string endpoint, const std::string& name, bool is_in_host) {
  if (endpoint.ends_with('/')) endpoint.pop_back();
  const size_t host = endpoint.find("://") + 3;
  const bool has_scheme = endpoint.starts_with("https://") || endpoint.starts_with("http://");
  if (!has_scheme || !is_word(endpoint.substr(host), "-._:[]/") || endpoint[host] == '/')
    return fail(Code::usage, "the endpoint is not the URL of a server", "write https://host or http://host:port");
  return is_in_host ? endpoint.insert(host, name + ".") : endpoint + "/" + name;
}

Credentials parse_process_output(std::string_view text) {
  Credentials credentials;
  codec::JsonReader json{text};
  json.object([&](std::string_view name) {
    if (json.null()) return;
    if (name == "AccessKeyId") credentials.id = json.string();
    else if (name == "SecretAccessKey") credentials.secret = json.string();
    else if (name == "SessionToken") credentials.token = json.string();
    else json.skip();
  });
  return json.ok() ? credentials : Credentials{};
}

/// They go into headers, so they must be printable.
Result<Credentials> usable(Credentials credentials, const std::string& source) {
  const bool is_printable = std::ranges::all_of(credentials.id + credentials.token, [](char c) { return c > ' ' && c <= '~'; });
  if (is_printable && !credentials.id.empty() && !credentials.secret.empty()) return credentials;
  return fail(Code::refused, "no usable credentials for the bucket come from " + source,
              "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or see ddb-buckets(7)");
}

}  // namespace

Environment Environment::of_process() {
  const auto get = [](const char* name) -> std::string {
    const char* const value = std::getenv(name);
    return value != nullptr ? value : "";
  };
  const auto read = [](const std::string& path) {
    auto opened = backup::File::open(path);
    return opened ? opened->read(setting_bytes_max).value_or("") : "";
  };
  const auto run = [](const std::string& command) -> std::string {
    // NOLINTNEXTLINE(bugprone-command-processor): the setting is a command of the user
    FILE* const pipe = ::popen(("exec </dev/null; " + command).c_str(), "re");
    if (pipe == nullptr) return "";
    std::string text(setting_bytes_max, '\0');
    text.resize(std::fread(text.data(), 1, text.size(), pipe));
    return ::pclose(pipe) == 0 ? text : "";
  };
  return {get, read, run};
}

Section parse_section(std::string_view text, std::string_view name) {
  Section section;
  std::istringstream lines{std::string{text}};
  bool is_inside = false;
  std::string parent;  // with a dot
  size_t parent_indent = 0;
  for (std::string whole; std::getline(lines, whole);) {
    const std::string_view line = trimmed(whole, space_tab_or_cr);
    if (line.starts_with('[')) {
      is_inside = trimmed(line.substr(1, line.find(']') - 1), space_tab_or_cr) == name;
      parent.clear();
      continue;
    }
    const size_t equals = line.find('='), indent = whole.find_first_not_of(" \t");
    if (!is_inside || line.starts_with('#') || line.starts_with(';') || equals == line.npos) continue;
    std::string key{trimmed(line.substr(0, equals), space_tab_or_cr)};
    for (char& c : key) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    const std::string_view value = trimmed(line.substr(equals + 1), space_tab_or_cr);
    if (indent <= parent_indent) parent.clear();
    if (!value.empty()) {
      section[parent + key] = value;
    } else if (parent.empty()) {
      parent = key + ".";
      parent_indent = indent;
    }
  }
  return section;
}

Result<Settings> read_settings(const Environment& environment, std::string_view address, const std::string& endpoint) {
  auto settings = parse_address(address);
  if (!settings) return settings;
  const auto& variable = environment.variable;
  Section profile = read_profile(environment);
  // Otherwise a misspelt name would send the backups to Amazon instead of the profile's endpoint.
  if (const std::string name = profile_name(environment); profile.empty() && name != "default")
    return fail(Code::usage, "there is no AWS profile " + name, "add it to ~/.aws/config, or change AWS_PROFILE");
  const std::string region = first_of({variable("AWS_REGION"), variable("AWS_DEFAULT_REGION"), profile["region"]});
  const std::string given = first_of({endpoint, variable("AWS_ENDPOINT_URL_S3"), variable("AWS_ENDPOINT_URL"),
                                      profile["s3.endpoint_url"], profile["endpoint_url"]});
  if (given.empty() && region.empty())
    return fail(Code::usage, "no server is named for " + std::string{address}, "give --endpoint, or set AWS_REGION for Amazon's");
  settings->region = first_of({region, "us-east-1"});
  if (!is_word(settings->region, "-_")) return fail(Code::usage, region + " is not the name of a region", "change AWS_REGION");

  // Amazon's certificates do not cover names with dots.
  const std::string& style = profile["s3.addressing_style"];
  const bool is_in_host = style == "virtual" || (style != "path" && given.empty() && is_word(settings->bucket, "-"));
  const std::string amazon = "https://s3." + region + (region.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
  const auto url = bucket_url(first_of({given, amazon}), settings->bucket, is_in_host);
  if (!url) return std::unexpected(url.error());
  settings->url = *url;
  settings->authorities = first_of({variable("AWS_CA_BUNDLE"), profile["ca_bundle"]});

  const std::string attempts = first_of({variable("AWS_MAX_ATTEMPTS"), profile["max_attempts"]});
  const char* const end = attempts.data() + attempts.size();
  if (std::from_chars(attempts.data(), end, settings->attempts_max).ptr != end || settings->attempts_max < 1)
    return fail(Code::usage, attempts + " is not a number of attempts", "change AWS_MAX_ATTEMPTS");

  settings->encryption = variable("DDB_BUCKET_SSE");
  settings->encryption_key = variable("DDB_BUCKET_SSE_KEY");
  const bool uses_kms = settings->encryption == "aws:kms" || settings->encryption == "aws:kms:dsse";
  if (!uses_kms && !settings->encryption.empty() && settings->encryption != "AES256")
    return fail(Code::usage, settings->encryption + " is no encryption of a server",
                "set DDB_BUCKET_SSE to AES256, aws:kms or aws:kms:dsse");
  if (const std::string& key = settings->encryption_key; !key.empty() && (!uses_kms || !is_word(key, "-_:/")))
    return fail(Code::usage, "DDB_BUCKET_SSE_KEY cannot be used",
                "name the id or ARN of a key in it, and set DDB_BUCKET_SSE to aws:kms");
  return settings;
}

Result<Credentials> read_credentials(const Environment& environment) {
  const auto& variable = environment.variable;
  if (const std::string id = variable("AWS_ACCESS_KEY_ID"); !id.empty())
    return usable({id, variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")}, "the environment");
  Section profile = read_profile(environment);
  const std::string source = "profile " + profile_name(environment);
  if (profile.contains("role_arn"))
    return fail(Code::refused, source + " assumes a role, which ddb-backup does not do",
                "use a credential_process, see ddb-buckets(7)");
  if (!profile.contains("aws_access_key_id") && profile.contains("credential_process"))
    return usable(parse_process_output(environment.output(profile["credential_process"])), "the credential_process of " + source);
  return usable({profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["aws_session_token"]}, source);
}

}  // namespace ddb::bucket
