// The members of a request that was found to be as the model wants it (model.h).
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace openefs::control::efs {

// Points to the members, which must outlive it. What is not there is empty, 0 or false.
class Input {
 public:
  explicit Input(const boost::json::object* members) : members_(members) {}

  bool Has(const char* name) const { return Find(name) != nullptr; }
  std::string Text(const char* name) const;
  bool Flag(const char* name) const;
  int64_t Number(const char* name) const;
  double Real(const char* name) const;
  std::string Bytes(const char* name) const;  // decoded
  Input Part(const char* name) const;

  std::vector<std::string> Texts(const char* name) const;
  std::vector<int64_t> Numbers(const char* name) const;
  std::vector<Input> Parts(const char* name) const;
  std::map<std::string, std::string> Map(const char* name) const;

  const boost::json::object& members() const { return *members_; }

 private:
  const boost::json::value* Find(const char* name) const;
  const boost::json::array& Items(const char* name) const;

  const boost::json::object* members_;
};

}  // namespace openefs::control::efs
