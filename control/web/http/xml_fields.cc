#include "control/web/http/xml_fields.h"

#include <expat.h>

#include <memory>
#include <utility>

#include "common/check.h"

namespace openefs::control {
namespace {

// A page of 1,000 objects has about 10,000 elements.
constexpr size_t kMaxXmlElements = 100'000;
constexpr size_t kMaxXmlPathBytes = 256;

struct XmlParseState {
  XML_Parser parser;
  std::string path = {};
  std::string text = {};
  size_t elements = 0;
  std::map<std::string, std::vector<std::string>> fields = {};
};

void OnElementStart(void* data, const char* name, const char**) {
  auto& state = *static_cast<XmlParseState*>(data);
  state.path.append("/").append(name);
  state.text.clear();
  if (++state.elements > kMaxXmlElements || state.path.size() > kMaxXmlPathBytes) {
    XML_StopParser(state.parser, XML_FALSE);
  }
}

void OnElementEnd(void* data, const char*) {
  auto& state = *static_cast<XmlParseState*>(data);
  state.fields[state.path].push_back(std::exchange(state.text, {}));
  state.path.resize(state.path.rfind('/'));
}

void OnCharacters(void* data, const char* text, int length) {
  static_cast<XmlParseState*>(data)->text.append(text, length);
}

void OnDoctype(void* data, const char*, const char*, const char*, int) {
  XML_StopParser(static_cast<XmlParseState*>(data)->parser, XML_FALSE);
}

}  // namespace

XmlFields::XmlFields(const std::string& xml) {
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(XML_ParserCreate(nullptr),
                                                                       &XML_ParserFree);
  OPENEFS_CHECK(parser != nullptr);
  XmlParseState state{parser.get()};
  XML_SetUserData(parser.get(), &state);
  XML_SetElementHandler(parser.get(), &OnElementStart, &OnElementEnd);
  XML_SetCharacterDataHandler(parser.get(), &OnCharacters);
  XML_SetStartDoctypeDeclHandler(parser.get(), &OnDoctype);
  if (XML_Parse(parser.get(), xml.data(), static_cast<int>(xml.size()), XML_TRUE) ==
      XML_STATUS_OK) {
    fields_ = std::move(state.fields);
  }
}

std::vector<std::string> XmlFields::All(const std::string& path) const {
  const auto found = fields_.find(path);
  return found == fields_.end() ? std::vector<std::string>() : found->second;
}

std::string XmlFields::First(const std::string& path) const {
  const auto found = fields_.find(path);
  return found == fields_.end() ? "" : found->second.front();
}

std::vector<std::string> XmlFields::Paths() const {
  std::vector<std::string> paths;
  for (const auto& [path, texts] : fields_) paths.push_back(path);
  return paths;
}

}  // namespace openefs::control
