// What a request of EC2, STS or CloudWatch says: names and texts, where dots and numbers stand for
// structures and lists ("Filter.1.Value.2"). Points to the fields, which must outlive it.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace openefs::control {

class Form {
 public:
  using Fields = std::multimap<std::string, std::string>;

  explicit Form(const Fields* fields, std::string prefix = "")
      : fields_(fields), prefix_(std::move(prefix)) {}

  bool Has(const std::string& name) const { return fields_->contains(prefix_ + name); }
  bool HasPart(const std::string& name) const;      // some field begins with the name and a dot
  std::string Text(const std::string& name) const;  // empty: there is none

  Form Part(const std::string& name) const { return Form(fields_, prefix_ + name + "."); }

  // Lists are numbered from 1 on without a gap. What is listed twice comes once.
  std::vector<std::string> Texts(const std::string& name) const;
  std::vector<Form> Parts(const std::string& name) const;

 private:
  const Fields* fields_;
  std::string prefix_;
};

}  // namespace openefs::control
