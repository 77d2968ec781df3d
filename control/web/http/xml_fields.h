// Reads the XML of S3's responses.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace openefs::control {

class XmlFields {
 public:
  // A document that is malformed, too deep or has a DTD has no fields.
  explicit XmlFields(const std::string& xml);

  // The texts of the elements at a path such as "/Error/Code", in document order.
  std::vector<std::string> All(const std::string& path) const;
  std::string First(const std::string& path) const;  // empty if there is none
  std::vector<std::string> Paths() const;            // of all elements, sorted

 private:
  std::map<std::string, std::vector<std::string>> fields_;
};

}  // namespace openefs::control
