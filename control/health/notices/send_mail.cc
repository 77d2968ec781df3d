#include "control/health/notices/send_mail.h"

#include <curl/curl.h>

#include <boost/url/url.hpp>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "common/text.h"
#include "control/web/http/curl_options.h"

namespace openefs::control {
namespace {

// Follows the commands and replies, of which libcurl reports only the last reply's code.
class SmtpDialogue {
 public:
  explicit SmtpDialogue(const std::string& password) : secrets_{{password, kHidden}} {}

  static int Listen(CURL*, curl_infotype type, char* data, size_t size, void* self) {
    const std::string line(absl::StripAsciiWhitespace(absl::string_view(data, size)));
    if (type == CURLINFO_HEADER_OUT) static_cast<SmtpDialogue*>(self)->OnCommand(line);
    if (type == CURLINFO_HEADER_IN) static_cast<SmtpDialogue*>(self)->OnReply(line);
    return 0;
  }

  bool has_tried_login() const { return has_tried_login_; }
  bool is_refused_for_good() const { return is_refused_for_good_; }
  std::string Refusals() const {
    return EscapeUnprintable(absl::StrReplaceAll(absl::StrJoin(refusals_, "; "), secrets_));
  }

 private:
  static constexpr char kHidden[] = "***";
  static constexpr size_t kMostRefusals = 100;
  static constexpr size_t kMostRefusalBytes = 1'000;

  void OnCommand(const std::string& line) {
    is_in_refusal_ = false;
    if (is_challenged_) return (void)secrets_.emplace_back(line, kHidden);
    const size_t address = line.find('<');
    if (line.starts_with("RCPT") && address != std::string::npos) {
      subject_ = "the recipient " + line.substr(address);
    } else if (line.starts_with("MAIL") && address != std::string::npos) {
      subject_ = "the sender " + line.substr(address);
    } else if (line.starts_with("AUTH")) {
      subject_ = "the login";
      has_tried_login_ = true;
    } else if (line == "DATA") {
      subject_ = "the message";
    } else {
      // libcurl follows a refused EHLO with HELO, and after QUIT nothing matters.
      subject_ = line.starts_with("EHLO") || line == "QUIT" ? "" : line;
    }
  }

  void OnReply(const std::string& line) {
    is_challenged_ = line.starts_with("334");
    if (subject_.empty() || !(line.starts_with('4') || line.starts_with('5'))) return;
    is_refused_for_good_ |= line.starts_with('5');
    if (!is_in_refusal_ && refusals_.size() < kMostRefusals)
      refusals_.push_back(absl::StrCat("the server refused ", subject_, ":"));
    is_in_refusal_ = true;
    if (refusals_.back().size() < kMostRefusalBytes) absl::StrAppend(&refusals_.back(), " ", line);
  }

  std::vector<std::pair<std::string, std::string>> secrets_;  // a server may repeat them
  std::string subject_ = "the connection";
  std::vector<std::string> refusals_;
  bool is_challenged_ = false;
  bool is_in_refusal_ = false;
  bool has_tried_login_ = false;
  bool is_refused_for_good_ = false;
};

// libcurl says the URL's path in EHLO. That must be a full name or an address (RFC 5321 2.3.5).
std::string UrlWithOwnName(const std::string& server, const std::string& host_name) {
  boost::urls::url url(server);
  if (url.encoded_path().size() <= 1)
    url.set_path("/" + (absl::StrContains(host_name, '.') ? host_name : "[127.0.0.1]"));
  return std::string(url.buffer());
}

size_t GiveMailBytes(char* buffer, size_t, size_t count, void* unsent) {
  std::string_view& rest = *static_cast<std::string_view*>(unsent);
  const size_t copied = rest.copy(buffer, count);
  rest.remove_prefix(copied);
  return copied;
}

void SetServer(CURL* curl, const pb::NoticeSettings::Mail& mail, const std::string& host_name) {
  curl_easy_setopt(curl, CURLOPT_URL, UrlWithOwnName(mail.server(), host_name).c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_USE_SSL,
                   long{mail.plaintext() ? CURLUSESSL_NONE : CURLUSESSL_ALL});
  SetTrustedAuthorities(curl, /*file=*/"", mail.ca_pem());
  if (mail.user().empty()) return;
  curl_easy_setopt(curl, CURLOPT_USERNAME, mail.user().c_str());
  curl_easy_setopt(curl, CURLOPT_PASSWORD, mail.password().c_str());
  // libcurl would prefer GSSAPI, NTLM or CRAM-MD5, which servers offer without taking a password
  // so.
  curl_easy_setopt(curl, CURLOPT_LOGIN_OPTIONS, "AUTH=PLAIN;AUTH=LOGIN");
}

}  // namespace

Delivery SendMail(const pb::NoticeSettings::Mail& mail, std::string_view bytes,
                  const std::string& host_name, int64_t timeout_ms, StopSignal& signal) {
  SmtpDialogue dialogue(mail.password());
  CURL* const curl = curl_easy_init();
  curl_slist* recipients = nullptr;
  for (const std::string& to : mail.to()) recipients = curl_slist_append(recipients, to.c_str());
  char error[CURL_ERROR_SIZE] = {};
  const absl::Cleanup release = [&] {
    curl_easy_cleanup(curl);
    curl_slist_free_all(recipients);
  };
  SetServer(curl, mail, host_name);
  EndTransferOnStop(curl, &signal);
  curl_easy_setopt(curl, CURLOPT_MAIL_FROM, mail.from().c_str());
  curl_easy_setopt(curl, CURLOPT_MAIL_RCPT, recipients);
  // One mailbox that was closed must not keep the notice from the others.
  curl_easy_setopt(curl, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
  curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(curl, CURLOPT_READFUNCTION, &GiveMailBytes);
  curl_easy_setopt(curl, CURLOPT_READDATA, &bytes);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, static_cast<long>(timeout_ms));
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error);
  curl_easy_setopt(curl, CURLOPT_VERBOSE, 1L);
  curl_easy_setopt(curl, CURLOPT_DEBUGFUNCTION, &SmtpDialogue::Listen);
  curl_easy_setopt(curl, CURLOPT_DEBUGDATA, &dialogue);
  CURLcode code = curl_easy_perform(curl);
  if (code == CURLE_LOGIN_DENIED && !dialogue.has_tried_login()) {  // it offers neither method
    curl_easy_setopt(curl, CURLOPT_LOGIN_OPTIONS, "AUTH=*");
    code = curl_easy_perform(curl);
  }
  std::string problem = dialogue.Refusals();
  if (code == CURLE_OK) return {Delivery::kSent, problem};
  if (code == CURLE_USE_SSL_FAILED && problem.empty())
    problem = "the server offers no STARTTLS; to do without, set --no-tls";
  if (problem.empty()) problem = error[0] != '\0' ? error : curl_easy_strerror(code);
  const bool is_refused = dialogue.is_refused_for_good() || code == CURLE_LOGIN_DENIED;
  return {is_refused ? Delivery::kRefused : Delivery::kUnanswered, problem};
}

}  // namespace openefs::control
