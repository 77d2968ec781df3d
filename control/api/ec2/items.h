// Lists of EC2's describe calls, from which requests choose by ids and filters.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control/api/protocol/query_call.h"
#include "proto/efs.pb.h"

namespace openefs::control::ec2 {

class Item {
 public:
  // An element. Filters find it by its name, which EC2 spells both "vpcId" and "vpc-id".
  Item& Add(const std::string& name, const std::string& text);
  // More elements, in which no filter looks.
  Item& AddXml(const std::string& xml);
  // What filters find besides.
  Item& AddProperty(const std::string& name, const std::string& value);
  Item& AddTags(const google::protobuf::RepeatedPtrField<pb::EfsTag>& tags);

  const std::string& xml() const { return xml_; }
  bool Has(const std::string& property) const;
  bool Is(const std::string& property, const std::string& value) const;
  // `patterns` may have "*" and "?".
  bool Matches(const std::string& property, const std::vector<std::string>& patterns) const;

 private:
  std::string xml_;
  std::multimap<std::string, std::string> properties_;
};

// A parameter that lists what is wanted: "SubnetId.1", "SubnetId.2" and so on.
struct Wanted {
  const char* parameter;
  const char* property;
  const char* error;  // the code for one that does not exist
};
ApiError DoesNotExist(const Wanted& wanted, const std::string& id);
// Leaves those that the request lists, or all if it lists none.
std::optional<ApiError> ChooseWanted(const Form& form, const Wanted& wanted,
                                     std::vector<Item>* items);

// Those that pass all filters of the request, inside an element with this name, and the marker of
// the next page if there is one. InvalidParameterValue: there is no such filter.
QueryResult ListItems(const Form& form, const char* name, const std::vector<Item>& items,
                      const std::string& next = "");

// InvalidPaginationToken: the request has a `NextToken` that is no id of this type, such as "sg-".
std::optional<ApiError> CheckNextToken(const Form& form, const char* type);

// The records whose keys begin with `prefix`, a page at a time, as the request's `MaxResults` and
// `NextToken` say.
struct RecordPage {
  std::vector<metadata::Record> records;
  std::string next;  // empty: it was the last
};
RecordPage ListRecords(const QueryCall& call, const std::string& prefix, uint32_t most);

}  // namespace openefs::control::ec2
