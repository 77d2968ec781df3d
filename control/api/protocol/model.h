// Reads requests as the model of a service describes them: which members there are, and what each
// must look like.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <regex>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "control/api/protocol/shape.h"
#include "control/core/resources/action.h"
#include "control/web/http/form.h"

namespace openefs::control {

// Constant once it is made; any thread.
class Model {
 public:
  // `shapes` outlive it; a name means the same in all requests. `code`: of the error for a request
  // that is wrong. `missing_code` takes its place where a required member is missing.
  Model(std::span<const Shape> shapes, const char* code, const char* missing_code = nullptr);

  // The `members` of a request, wherever they stand: in the URI, the query or the body. They are
  // named with blanks between them, "!" behind those that are required: "FileSystemId! Tags". What
  // else the request has is left out. The error names the first member that is missing or wrong,
  // and the rule.
  std::variant<boost::json::object, ApiError> Read(const ApiRequest& request,
                                                   const char* members) const;

  // The same members, whatever they look like.
  boost::json::object Find(const ApiRequest& request, const char* members) const;

  // The body that a request of the query protocol would have in JSON. Nothing is checked yet.
  boost::json::object FromForm(const Form& form, const char* members,
                               const std::string& prefix = "") const;

 private:
  boost::json::value FromField(const Form& form, const Shape& shape, const std::string& name) const;
  const Shape& ShapeOf(std::string_view name) const;
  boost::json::value FindMember(const ApiRequest& request, const Shape& shape) const;
  boost::json::value FromQuery(const ApiRequest& request, const Shape& shape) const;

  // A whole sentence: it depends on what is inside which member is wrong. Empty: nothing is.
  std::string Check(const std::string& where, const Shape& shape,
                    const boost::json::value& value) const;
  std::string CheckList(const std::string& where, const Shape& shape,
                        const boost::json::value& value) const;
  std::string CheckMap(const std::string& where, const Shape& shape,
                       const boost::json::value& value) const;
  std::string CheckStructure(const std::string& where, const Shape& shape,
                             const boost::json::value& value) const;

  // "must ...". Empty: nothing is wrong.
  std::string CheckValue(const Shape& shape, const boost::json::value& value) const;
  std::string CheckText(const Shape& shape, const boost::json::value& value) const;

  const std::span<const Shape> shapes_;
  const char* const code_;
  const char* const missing_code_;
  std::map<std::string_view, std::regex> patterns_;
};

}  // namespace openefs::control
