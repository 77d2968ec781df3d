#include "control/health/notices/channels.h"

#include <curl/curl.h>

#include <algorithm>
#include <boost/asio/ip/host_name.hpp>
#include <boost/url/parse.hpp>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "common/ip_range.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/health/notices/message.h"
#include "control/health/notices/send_mail.h"
#include "control/web/http/http_client.h"
#include "control/web/http/uri.h"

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
  if (!HasUsablePort(mail.server()))
    return absl::InvalidArgumentError("the mail server's port must be from 1 to 65535");
  if (mail.plaintext() && url.scheme() == "smtp" && !mail.user().empty() &&
      !IsLoopbackUrl(mail.server()))
    return absl::InvalidArgumentError("a password is not sent to another machine without TLS");
  for (const std::string& address : mail.to()) OPENEFS_RETURN_IF_ERROR(CheckMailAddress(address));
  return CheckMailAddress(mail.from());
}

// RFC 9110 10.2.3: seconds, or a date.
int64_t RetryAfterMs(const HttpResponse& response) {
  for (const auto& [name, value] : response.headers) {
    if (name != "retry-after") continue;
    if (uint32_t seconds = 0; absl::SimpleAtoi(value, &seconds)) return int64_t{seconds} * 1'000;
    const absl::Time until = absl::FromTimeT(curl_getdate(value.c_str(), nullptr));
    return std::max<int64_t>(0, absl::ToInt64Milliseconds(until - absl::Now()));
  }
  return 0;
}

Delivery CallWebhook(const pb::NoticeSettings::Webhook& webhook, const Notice& notice,
                     const std::shared_ptr<StopSignal>& signal) {
  const auto url = ViewOfUrl(webhook.url());
  HttpRequest request;
  request.method = "POST";
  request.target = std::string(url.encoded_target());
  request.headers = {{"content-type", "application/json"}, {"user-agent", "openefs"}};
  request.body = NoticeAsJson(notice, url.path());
  HttpClient client("", signal, {.timeout_ms = kNoticeTimeoutMs / 2, .ca_pem = webhook.ca_pem()});
  const absl::StatusOr<HttpResponse> response =
      client.Send(std::string(url.encoded_origin()), request);
  if (!response.ok()) return {Delivery::kUnanswered, std::string(response.status().message())};
  if (response->status / 100 == 2) return {};
  const bool may_pass = response->status >= 500 || response->status == 429;
  // Its body may repeat the URL.
  return {may_pass ? Delivery::kUnanswered : Delivery::kRefused,
          absl::StrCat("the server answered with HTTP ", response->status),
          RetryAfterMs(*response)};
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
  constexpr size_t kMostNameBytes = 255;
  for (const std::string& name : {settings.cluster_name(), settings.mail().user()}) {
    if (name.size() > kMostNameBytes || EscapeUnprintable(name) != name) {
      return absl::InvalidArgumentError(absl::StrCat("a name must be one line of at most ",
                                                     kMostNameBytes,
                                                     " bytes, without control characters"));
    }
  }
  const auto webhook = ViewOfUrl(settings.webhook().url());
  if (settings.has_webhook() && !HasSchemeAndHost(webhook, "http"))
    return absl::InvalidArgumentError("the webhook must be an https:// or http:// URL");
  if (settings.has_webhook() && !HasUsablePort(settings.webhook().url()))
    return absl::InvalidArgumentError("the webhook's port must be from 1 to 65535");
  return settings.has_mail() ? CheckMailSettings(settings.mail()) : absl::OkStatus();
}

bool IsLoopbackUrl(const std::string& url) {
  const std::string host(ViewOfUrl(url).encoded_host());
  return host == "localhost" || host == "[::1]" || IpRange::Parse("127.0.0.0/8")->Contains(host);
}

Delivery SendNotice(const pb::NoticeSettings& settings, const std::string& channel,
                    const Troubles& troubles, const std::shared_ptr<StopSignal>& signal) {
  boost::system::error_code nameless;
  const Notice notice{absl::BytesToHexString(SystemRandom::Get()->Bytes(16)), absl::Now(),
                      settings.cluster_name(), boost::asio::ip::host_name(nameless), troubles};
  if (channel == kWebhookChannel) return CallWebhook(settings.webhook(), notice, signal);
  return SendMail(settings.mail(), NoticeAsMail(notice, settings.mail()), notice.sender,
                  kNoticeTimeoutMs, *signal);
}

}  // namespace openefs::control
