#include "common/log.h"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <memory>

#include "absl/strings/str_replace.h"
#include "common/text.h"

namespace openefs {
namespace {

spdlog::level::level_enum ToSpdlog(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarning:
      return spdlog::level::warn;
    case LogLevel::kError:
      return spdlog::level::err;
  }
  return spdlog::level::err;
}

// It is never destroyed, because gRPC's threads log until the process has ended.
spdlog::logger& Logger() {
  static spdlog::logger* const logger = [] {
    auto* const made =
        new spdlog::logger("openefs", std::make_shared<spdlog::sinks::stderr_sink_mt>());
    made->set_formatter(std::make_unique<spdlog::pattern_formatter>(
        "%Y-%m-%dT%H:%M:%S.%eZ %l %v", spdlog::pattern_time_type::utc));
    made->flush_on(spdlog::level::info);
    return made;
  }();
  return *logger;
}

// A value with blanks, quotes or control characters is quoted, so that a line stays one line.
void AppendValue(const std::string& value, std::string& line) {
  const std::string escaped =
      EscapeUnprintable(absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}}));
  const bool plain = escaped.find_first_of(" \\=") == std::string::npos && !escaped.empty();
  line += plain ? escaped : '"' + escaped + '"';
}

}  // namespace

void Log(LogLevel level, std::string_view event, std::initializer_list<LogField> fields) {
  if (!Logger().should_log(ToSpdlog(level))) return;
  std::string line(event);
  for (const LogField& field : fields) {
    line += ' ';
    line += field.key();
    line += '=';
    AppendValue(field.value(), line);
  }
  Logger().log(ToSpdlog(level), "{}", line);
}

void SetLogLevel(LogLevel level) { Logger().set_level(ToSpdlog(level)); }

}  // namespace openefs
