#include "control/api/cloudwatch/labels.h"

#include <algorithm>
#include <string_view>
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace openefs::control::cloudwatch {
namespace {

constexpr size_t kMaxLabelBytes = 1'024;

using Texts = std::vector<std::pair<std::string, std::string>>;

Texts PropertiesOf(const efs::Call& call, const Series& series) {
  return {{"${LABEL}", series.label},
          {"${PROP('AccountId')}", call.caller.account},
          {"${PROP('Dim.FileSystemId')}", series.name.file_system},
          {"${PROP('Dim.StorageClass')}", series.name.storage_class},
          {"${PROP('MetricName')}", series.name.metric},
          {"${PROP('Namespace')}", kNamespace},
          {"${PROP('Period')}", absl::StrCat(series.period_s)},
          {"${PROP('Region')}", call.services.network.region},
          {"${PROP('Stat')}", series.name.statistic}};
}

void AddFigures(const Series& series, Texts* texts) {
  const Samples all = PointsOf(series);
  const bool has_points = !series.points.empty();
  const std::pair<const char*, double> figures[] = {
      {"${AVG}", has_points ? all.sum / all.count : 0},
      {"${FIRST}", has_points ? series.points.begin()->second : 0},
      {"${LAST}", has_points ? series.points.rbegin()->second : 0},
      {"${MAX}", all.max},
      {"${MIN}", all.min},
      {"${SUM}", all.sum}};
  for (const auto& [name, figure] : figures) {
    texts->emplace_back(name, has_points ? absl::StrCat(figure) : "--");
  }
  texts->emplace_back("${DATAPOINT_COUNT}", absl::StrCat(series.points.size()));
}

// A part of a character would spoil the whole answer.
std::string CutToLabel(std::string text) {
  if (text.size() <= kMaxLabelBytes) return text;
  size_t end = kMaxLabelBytes;
  while (end > 0 && (text[end] & 0xc0) == 0x80) --end;  // UTF-8's continuation bytes
  text.resize(end);
  return text;
}

// It stops where the label is full: a label may name a hundred others of the same length.
std::string Expand(std::string_view label, const Texts& texts) {
  std::string expanded;
  while (!label.empty() && expanded.size() <= kMaxLabelBytes) {
    const auto named = std::find_if(texts.begin(), texts.end(), [label](const auto& text) {
      return label.starts_with(text.first);
    });
    const size_t length = named == texts.end() ? label.find("${", 1) : named->first.size();
    const std::string_view part = label.substr(0, length);
    expanded += named == texts.end() ? part : named->second;
    label.remove_prefix(part.size());
  }
  return CutToLabel(std::move(expanded));
}

}  // namespace

Samples PointsOf(const Series& series) {
  Samples all;
  for (const auto& [second, value] : series.points) all.Add({1, value, value, value});
  return all;
}

void Label(const efs::Call& call, const efs::Input& query, Operand* value) {
  const bool is_array = value->kind == Operand::Kind::kArray;
  std::string label = CutToLabel(query.Text("Label"));
  if (label.empty() && !is_array && query.Has("Expression")) label = query.Text("Id");
  if (label.empty()) return;
  const bool tells_apart =
      absl::StrContains(label, "${LABEL}") || absl::StrContains(label, "${PROP");
  if (is_array && !tells_apart) label += " ${LABEL}";
  for (Series& series : value->series) {
    Texts texts = PropertiesOf(call, series);
    AddFigures(series, &texts);
    series.label = Expand(label, texts);
  }
}

}  // namespace openefs::control::cloudwatch
