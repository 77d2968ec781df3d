#include "control/health/notices/channels.h"

#include <curl/curl.h>

#include <algorithm>
#include <boost/asio/ip/host_name.hpp>
#include <boost/url/parse.hpp>
#include <string_view>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "common/assign_or_return.h"
#include "common/ip_range.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "control/health/notices/message.h"
#include "control/web/http/curl_options.h"
#include "control/web/http/http_client.h"

namespace openefs::control {
namespace {

constexpr long kNoticeTimeoutMs = 30'000;

// Empty: it is no URL.
boost::urls::url_view ViewOfUrl(const std::string& url) {
  const auto parsed = boost::urls::parse_uri(url);
  return parsed ? *parsed : boost::urls::url_view();
}

bool HasSchemeAndHost(const boost::urls::url_view& url, const std::string& scheme) {
  return (url.scheme() == scheme || url.scheme() == scheme + "s") && !url.encoded_host().empty();
}

// RFC 5322's dot-atoms, which need no quoting in a header or a command.
absl::Status CheckMailAddress(const std::string& address) {
  constexpr size_t kMostAddressBytes = 254;
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) ||
           std::string_view("@.!#$%&'*+-/=^_`{|}~").find(c) != std::string_view::npos;
  };
  if (std::ranges::count(address, '@') == 1 && address.front() != '@' && address.back() != '@' &&
      address.size() <= kMostAddressBytes && std::ranges::all_of(address, is_plain))
    return absl::OkStatus();
  return absl::InvalidArgumentError(address + " is not a mail address such as ops@example.com");
}

absl::Status CheckMailSettings(const pb::NoticeSettings::Mail& mail) {
  const auto url = ViewOfUrl(mail.server());
  if (!HasSchemeAndHost(url, "smtp") || url.has_userinfo()) {
    return absl::InvalidArgumentError(
        "the mail server must be smtp://HOST[:PORT] or smtps://HOST[:PORT], without a user");
  }
  if (mail.plaintext() && url.scheme() == "smtp" && !mail.user().empty() &&
      !IsLoopbackUrl(mail.server()))
    return absl::InvalidArgumentError("a password is not sent to another machine without TLS");
  for (const std::string& address : mail.to()) OPENEFS_RETURN_IF_ERROR(CheckMailAddress(address));
  return CheckMailAddress(mail.from());
}

size_t GiveMailBytes(char* buffer, size_t, size_t count, void* unsent) {
  std::string_view& rest = *static_cast<std::string_view*>(unsent);
  const size_t copied = rest.copy(buffer, count);
  rest.remove_prefix(copied);
  return copied;
}

absl::Status SendMail(const pb::NoticeSettings::Mail& mail, std::string_view bytes,
                      StopSignal& signal) {
  CURL* const curl = curl_easy_init();
  curl_slist* recipients = nullptr;
  for (const std::string& to : mail.to()) recipients = curl_slist_append(recipients, to.c_str());
  char error[CURL_ERROR_SIZE] = {};
  const absl::Cleanup release = [&] {
    curl_easy_cleanup(curl);
    curl_slist_free_all(recipients);
  };
  curl_easy_setopt(curl, CURLOPT_URL, mail.server().c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_USE_SSL,
                   long{mail.plaintext() ? CURLUSESSL_NONE : CURLUSESSL_ALL});
  SetTrustedAuthorities(curl, /*file=*/"", mail.ca_pem());
  EndTransferOnStop(curl, &signal);
  if (!mail.user().empty()) {
    curl_easy_setopt(curl, CURLOPT_USERNAME, mail.user().c_str());
    curl_easy_setopt(curl, CURLOPT_PASSWORD, mail.password().c_str());
  }
  curl_easy_setopt(curl, CURLOPT_MAIL_FROM, mail.from().c_str());
  curl_easy_setopt(curl, CURLOPT_MAIL_RCPT, recipients);
  // One mailbox that was closed must not keep the notice from the others.
  curl_easy_setopt(curl, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
  curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(curl, CURLOPT_READFUNCTION, &GiveMailBytes);
  curl_easy_setopt(curl, CURLOPT_READDATA, &bytes);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, kNoticeTimeoutMs);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error);
  const CURLcode code = curl_easy_perform(curl);
  if (code == CURLE_OK) return absl::OkStatus();
  if (code == CURLE_USE_SSL_FAILED)
    return absl::UnavailableError("the server offers no STARTTLS; to do without, set --no-tls");
  return absl::UnavailableError(error[0] != '\0' ? error : curl_easy_strerror(code));
}

absl::Status CallWebhook(const pb::NoticeSettings::Webhook& webhook, const std::string& body,
                         const std::shared_ptr<StopSignal>& signal) {
  const auto url = ViewOfUrl(webhook.url());
  HttpRequest request;
  request.method = "POST";
  request.target = std::string(url.encoded_target());
  request.headers = {{"content-type", "application/json"}, {"user-agent", "openefs"}};
  request.body = body;
  HttpClient client("", signal, {.timeout_ms = kNoticeTimeoutMs / 2, .ca_pem = webhook.ca_pem()});
  OPENEFS_ASSIGN_OR_RETURN(const HttpResponse response,
                           client.Send(std::string(url.encoded_origin()), request));
  if (response.status / 100 == 2) return absl::OkStatus();
  // Its body may repeat the URL.
  return absl::UnavailableError(absl::StrCat("the server answered with HTTP ", response.status));
}

}  // namespace

std::vector<std::string> ChannelsOf(const pb::NoticeSettings& settings) {
  std::vector<std::string> channels;
  if (settings.has_mail()) channels.emplace_back(kMailChannel);
  if (settings.has_webhook()) channels.emplace_back(kWebhookChannel);
  return channels;
}

std::string DescribeChannel(const pb::NoticeSettings& settings, const std::string& channel) {
  if (channel == kWebhookChannel)
    return "webhook to " + std::string(ViewOfUrl(settings.webhook().url()).encoded_host_and_port());
  return absl::StrCat("mail to ", absl::StrJoin(settings.mail().to(), ", "), " through ",
                      settings.mail().server());
}

absl::Status CheckNoticeSettings(const pb::NoticeSettings& settings) {
  if (settings.has_webhook() && !HasSchemeAndHost(ViewOfUrl(settings.webhook().url()), "http"))
    return absl::InvalidArgumentError("the webhook must be an https:// or http:// URL");
  return settings.has_mail() ? CheckMailSettings(settings.mail()) : absl::OkStatus();
}

bool IsLoopbackUrl(const std::string& url) {
  const std::string host(ViewOfUrl(url).encoded_host());
  return host == "localhost" || host == "[::1]" || IpRange::Parse("127.0.0.0/8")->Contains(host);
}

absl::Status SendNotice(const pb::NoticeSettings& settings, const std::string& channel,
                        const Troubles& troubles, const std::shared_ptr<StopSignal>& signal) {
  boost::system::error_code nameless;
  const Notice notice{absl::BytesToHexString(SystemRandom::Get()->Bytes(16)), absl::Now(),
                      settings.cluster_name(), boost::asio::ip::host_name(nameless), troubles};
  return channel == kMailChannel
             ? SendMail(settings.mail(), NoticeAsMail(notice, settings.mail()), *signal)
             : CallWebhook(settings.webhook(), NoticeAsJson(notice), signal);
}

}  // namespace openefs::control
