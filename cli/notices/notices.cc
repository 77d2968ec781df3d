// `openefs notices`: where the cluster reports trouble, by mail or to a webhook.
#include <CLI/CLI.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/input/utf8_option.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/text_file.h"
#include "control/core/records/system_client.h"
#include "control/health/notices/channels.h"
#include "control/health/notices/settings.h"
#include "host/connection/ca_file.h"
#include "host/connection/cluster_connection.h"
#include "host/connection/find_root_key.h"
#include "metadata/rules.h"

namespace openefs::cli {
namespace {

struct NoticeOptions {
  ClusterLocation location;
  std::string name;
  std::string smtp;
  std::vector<std::string> to;
  std::string from;
  std::string user;
  std::string password_file;
  bool no_tls = false;
  std::string webhook;
  std::string webhook_file;
  std::string ca_file;
  bool test = false;
};

struct NoticeCall {
  const NoticeOptions& options;
  metadata::RecordStore& records;
  const SealingKey* root_key = nullptr;
};
using NoticeBody = absl::Status (*)(const NoticeCall&);

absl::StatusOr<std::string> ReadSecretLine(const std::string& file) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ReadTextFile(file));
  std::string line = text.substr(0, text.find_first_of("\r\n"));
  if (line.empty()) return absl::InvalidArgumentError(file + ": the first line is empty");
  return line;
}

absl::StatusOr<pb::NoticeSettings> SettingsOfOptions(const NoticeOptions& options) {
  pb::NoticeSettings settings;
  settings.set_cluster_name(options.name);
  std::string ca_pem;
  if (!options.ca_file.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(ca_pem, ReadCaFile(options.ca_file));
  }
  std::string url = options.webhook;
  if (!options.webhook_file.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(url, ReadSecretLine(options.webhook_file));
  }
  if (!url.empty()) {
    settings.mutable_webhook()->set_url(std::string(absl::StripAsciiWhitespace(url)));
    settings.mutable_webhook()->set_ca_pem(ca_pem);
  }
  if (options.smtp.empty()) return settings;
  pb::NoticeSettings::Mail& mail = *settings.mutable_mail();
  mail.set_server(absl::StrContains(options.smtp, "://") ? options.smtp : "smtp://" + options.smtp);
  mail.mutable_to()->Add(options.to.begin(), options.to.end());
  mail.set_from(options.from.empty() ? options.to.front() : options.from);
  mail.set_user(options.user);
  if (!options.password_file.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(*mail.mutable_password(), ReadSecretLine(options.password_file));
  }
  // A local relay seldom has a certificate that can be verified.
  mail.set_plaintext(options.no_tls || (ca_pem.empty() && control::IsLoopbackUrl(mail.server())));
  mail.set_ca_pem(ca_pem);
  return settings;
}

absl::Status ShowNotices(const NoticeCall& call) {
  OPENEFS_ASSIGN_OR_RETURN(const auto settings,
                           control::ReadNoticeSettings(call.records, call.root_key));
  const std::vector<std::string> channels = control::ChannelsOf(settings);
  if (channels.empty()) SafePrintf("no notices are sent\n");
  for (const std::string& channel : channels)
    SafePrintf("notices go by %s\n", control::DescribeChannel(settings, channel));
  return absl::OkStatus();
}

absl::Status TestNotices(const NoticeCall& call) {
  OPENEFS_ASSIGN_OR_RETURN(const auto settings,
                           control::ReadNoticeSettings(call.records, call.root_key));
  const control::Troubles test = {{"test", {"test", "This is a test."}}};
  std::vector<std::string> failures;
  if (control::ChannelsOf(settings).empty())
    failures.emplace_back("no mail server or webhook is set: see `openefs notices set --help`");
  for (const std::string& channel : control::ChannelsOf(settings)) {
    const auto sent = control::SendNotice(settings, channel, test, std::make_shared<StopSignal>());
    if (!sent.problem.empty()) {
      const char* const extent = sent.outcome == control::Delivery::kSent ? " to all" : "";
      failures.push_back(
          absl::StrCat("the test was not sent by ", channel, extent, ": ", sent.problem));
      continue;
    }
    SafePrintf("sent a test by %s\n", channel);
    OPENEFS_RETURN_IF_ERROR(control::ForgetDeliveryError(call.records, channel));
  }
  return failures.empty() ? absl::OkStatus()
                          : absl::UnavailableError(absl::StrJoin(failures, "; "));
}

absl::Status SetNotices(const NoticeCall& call) {
  OPENEFS_ASSIGN_OR_RETURN(const pb::NoticeSettings change, SettingsOfOptions(call.options));
  if (control::ChannelsOf(change).empty())
    return absl::InvalidArgumentError("pass --smtp with --to, or --webhook or --webhook-file");
  boost::system::error_code nameless;
  OPENEFS_RETURN_IF_ERROR(control::ChangeNoticeSettings(
      call.records, call.root_key, change, ToValidUtf8(boost::asio::ip::host_name(nameless))));
  OPENEFS_RETURN_IF_ERROR(ShowNotices(call));
  return call.options.test ? TestNotices(call) : absl::OkStatus();
}

absl::Status ClearNotices(const NoticeCall& call) {
  OPENEFS_RETURN_IF_ERROR(control::ClearNoticeSettings(call.records));
  return ShowNotices(call);
}

absl::Status RunNoticeCommand(const NoticeOptions& options, NoticeBody body) {
  OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster, ConnectToCluster(options.location));
  metadata::RecordStore records(cluster.client.get());
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key, FindRootKey(options.location, records));
  return body({options, records, root_key.get()});
}

void AddNoticeChannelOptions(CLI::App& set, NoticeOptions* options) {
  CLI::Option* const smtp = set.add_option(
      "--smtp", options->smtp,
      "Mail server: HOST[:PORT] with STARTTLS, or smtps://HOST[:PORT] for implicit TLS");
  smtp->needs(set.add_option("--to", options->to, "Recipients")->delimiter(',')->needs(smtp));
  set.add_option("--from", options->from, "Sender. Default: the first recipient")->needs(smtp);
  CLI::Option* const user = set.add_option("--user", options->user, "User at the mail server")
                                ->check(CheckUtf8Option)
                                ->needs(smtp);
  user->needs(set.add_option("--password-file", options->password_file,
                             "File whose first line is that user's password")
                  ->needs(user));
  set.add_flag("--no-tls", options->no_tls, "Send mail without STARTTLS")->needs(smtp);
  set.add_option("--webhook", options->webhook, "URL to which notices are posted as JSON");
  set.add_option("--webhook-file", options->webhook_file,
                 "File whose first line is that URL, to keep it out of the shell's history")
      ->excludes("--webhook");
  set.add_option("--ca-file", options->ca_file,
                 "Certificate authority of that server. Default: the system's");
  set.add_option("--name", options->name, "The cluster's name in notices. Default: this host's")
      ->check(NotEmpty)
      ->check(CheckUtf8Option);
  set.add_flag("--test", options->test, "Then send a test");
}

}  // namespace

void AddNoticesCommands(CLI::App& app, int* exit_code) {
  CLI::App* const notices = app.add_subcommand("notices", "Report trouble by mail or to a webhook");
  notices->require_subcommand(1);
  const auto options = std::make_shared<NoticeOptions>();
  const auto add = [&](const char* name, const char* help, NoticeBody body) {
    CLI::App* const command = notices->add_subcommand(name, help);
    AddClusterLocationOptions(*command, &options->location);
    return command->callback([options, body, exit_code] {
      const absl::Status status = RunNoticeCommand(*options, body);
      std::fflush(stdout);
      *exit_code = status.ok() ? 0 : ReportError(status);
    });
  };
  AddNoticeChannelOptions(
      *add("set", "Set a mail server or a webhook. The other one stays as it is", SetNotices),
      options.get());
  add("test", "Send a test from this host", TestNotices);
  add("list", "Show where notices go", ShowNotices);
  add("clear", "Send no more notices", ClearNotices);
}

}  // namespace openefs::cli
