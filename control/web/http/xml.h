// Pieces of XML, which are joined with +.
#pragma once

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace openefs::control {

// Around what is XML already.
inline std::string XmlTree(const char* name, const std::string& xml) {
  return absl::StrCat("<", name, ">", xml, "</", name, ">");
}

inline std::string XmlText(const char* name, const std::string& text) {
  return XmlTree(name, absl::StrReplaceAll(text, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}}));
}

}  // namespace openefs::control
