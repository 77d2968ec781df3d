#include "control/web/http/form.h"

#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace openefs::control {

bool Form::HasPart(const std::string& name) const {
  const std::string prefix = absl::StrCat(prefix_, name, ".");
  const auto first = fields_->lower_bound(prefix);
  return first != fields_->end() && absl::StartsWith(first->first, prefix);
}

std::string Form::Text(const std::string& name) const {
  const auto found = fields_->find(prefix_ + name);
  return found == fields_->end() ? "" : found->second;
}

std::vector<std::string> Form::Texts(const std::string& name) const {
  std::vector<std::string> texts;
  std::set<std::string> seen;
  for (int i = 1; Has(absl::StrCat(name, ".", i)); ++i) {
    std::string text = Text(absl::StrCat(name, ".", i));
    if (seen.insert(text).second) texts.push_back(std::move(text));
  }
  return texts;
}

std::vector<Form> Form::Parts(const std::string& name) const {
  std::vector<Form> parts;
  for (int i = 1; HasPart(absl::StrCat(name, ".", i)); ++i) {
    parts.emplace_back(fields_, absl::StrCat(prefix_, name, ".", i, "."));
  }
  return parts;
}

}  // namespace openefs::control
