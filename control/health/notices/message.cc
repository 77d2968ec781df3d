#include "control/health/notices/message.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "common/text.h"

namespace openefs::control {
namespace {

std::string SubjectOfNotice(const Notice& notice) {
  constexpr size_t kMostSubjectBytes = 250;
  // An end must not hide a beginning.
  const auto first = std::ranges::min_element(
      notice.troubles, {}, [](const auto& each) { return each.second.level.empty(); });
  const size_t others = notice.troubles.size() - 1;
  const std::string subject = absl::StrCat("[openefs ", notice.cluster, "] ", first->second.title);
  return ToValidUtf8(EscapeUnprintable(subject), kMostSubjectBytes) +
         (others == 0 ? "" : absl::StrCat(" (and ", others, " more)"));
}

std::string TextOfNotice(const Notice& notice) {
  std::string text;
  for (const auto& [topic, trouble] : notice.troubles) {
    absl::StrAppend(&text, EscapeUnprintable(trouble.title), "\n");
    for (const std::string& line : trouble.details)
      absl::StrAppend(&text, "  ", EscapeUnprintable(line), "\n");
    text += "\n";
  }
  return absl::StrCat(text, "Cluster ", EscapeUnprintable(notice.cluster), ", as seen from ",
                      EscapeUnprintable(notice.sender), " at ",
                      absl::FormatTime("%F %T UTC", notice.time, absl::UTCTimeZone()), ".\n");
}

// RFC 2047. Text that looks like an encoded word is encoded too, or a reader would decode it.
std::string AsMailHeaderText(std::string_view text) {
  constexpr size_t kBytesPerWord = 39;  // a line has at most 76 characters
  if (std::ranges::all_of(text, absl::ascii_isprint) && text.find("=?") == std::string_view::npos)
    return std::string(text);
  std::vector<std::string> words;
  while (!text.empty()) {
    const std::string piece = ToValidUtf8(text, kBytesPerWord);
    words.push_back("=?UTF-8?B?" + absl::Base64Escape(piece) + "?=");
    text.remove_prefix(piece.size());
  }
  return absl::StrJoin(words, "\r\n ");
}

// In a code block, where Markdown has no effect.
void AddForDiscord(const Notice& notice, boost::json::object& body) {
  constexpr size_t kMostContentBytes = 1'990;  // of 2,000 characters
  const std::string text = absl::StrReplaceAll(
      absl::StrCat(SubjectOfNotice(notice), "\n\n", TextOfNotice(notice)), {{"`", "'"}});
  body["content"] = "```\n" + ToValidUtf8(text, kMostContentBytes) + "\n```";
  body["allowed_mentions"] = boost::json::object{{"parse", boost::json::array()}};
}

// An Adaptive Card. Markdown has no effect in a TextRun.
void AddForTeams(const Notice& notice, boost::json::object& body) {
  boost::json::array blocks;
  const auto add = [&blocks](const std::string& text, const char* weight) {
    boost::json::array runs;
    runs.emplace_back(boost::json::object{{"type", "TextRun"}, {"text", text}, {"weight", weight}});
    blocks.emplace_back(boost::json::object{{"type", "RichTextBlock"}, {"inlines", runs}});
  };
  add(SubjectOfNotice(notice), "bolder");
  for (const auto line : absl::StrSplit(TextOfNotice(notice), '\n', absl::SkipEmpty()))
    add(std::string(line), "default");
  const boost::json::object card{{"type", "AdaptiveCard"}, {"version", "1.2"}, {"body", blocks}};
  body["type"] = "message";
  body["attachments"].emplace_array().emplace_back(boost::json::object{
      {"contentType", "application/vnd.microsoft.card.adaptive"}, {"content", card}});
}

}  // namespace

std::string NoticeAsMail(const Notice& notice, const pb::NoticeSettings::Mail& mail) {
  constexpr int kBase64LineBytes = 76;
  const std::string body =
      absl::Base64Escape(absl::StrReplaceAll(TextOfNotice(notice), {{"\n", "\r\n"}}));
  const std::vector<std::string> lines = {
      "Date: " + absl::FormatTime("%a, %d %b %Y %T +0000", notice.time, absl::UTCTimeZone()),
      "From: openefs <" + mail.from() + ">",
      "To: " + absl::StrJoin(mail.to(), ",\r\n "),
      "Subject: " + AsMailHeaderText(SubjectOfNotice(notice)),
      "Message-ID: <" + notice.id + "@" + mail.from().substr(mail.from().find('@') + 1) + ">",
      "Auto-Submitted: auto-generated",
      "MIME-Version: 1.0",
      "Content-Type: text/plain; charset=utf-8",
      "Content-Transfer-Encoding: base64",
      "",
      absl::StrJoin(absl::StrSplit(body, absl::ByLength(kBase64LineBytes)), "\r\n")};
  return absl::StrJoin(lines, "\r\n") + "\r\n";
}

std::string NoticeAsJson(const Notice& notice, const std::string& path) {
  boost::json::array events;
  for (const auto& [topic, trouble] : notice.troubles) {
    events.push_back({{"topic", topic},
                      {"resolved", trouble.level.empty()},
                      {"title", EscapeUnprintable(trouble.title)}});
  }
  boost::json::object body{{"cluster", EscapeUnprintable(notice.cluster)},
                           {"time", absl::FormatTime("%FT%TZ", notice.time, absl::UTCTimeZone())},
                           {"subject", SubjectOfNotice(notice)},
                           {"text", TextOfNotice(notice)},
                           {"events", events}};
  if (path.starts_with("/api/webhooks/") && !path.ends_with("/slack")) AddForDiscord(notice, body);
  if (absl::StrContains(path, "/workflows/") && absl::StrContains(path, "/triggers/"))
    AddForTeams(notice, body);
  return boost::json::serialize(body);
}

}  // namespace openefs::control
