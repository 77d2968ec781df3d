// A user of the EFS API, and what background jobs and front-ends do for him.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>

#include "common/clock.h"
#include "common/random.h"
#include "control/core/resources/action.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "tests/control/support/test_cluster.h"

namespace openefs::control {

struct EfsFixture {
  static constexpr char kAccount[] = "123456789012";

  // `members` go to where the model has them: into the URI, the query or the body.
  ApiResult Run(const std::string& action, const boost::json::object& members);
  // Its answer; a failure of the test if it has another status.
  boost::json::object Ok(const std::string& action, const boost::json::object& members,
                         int status = 200);
  // Its error; a failure of the test if it has none.
  ApiError Error(const std::string& action, const boost::json::object& members);
  std::string ErrorCode(const std::string& action, const boost::json::object& members) {
    return Error(action, members).code;
  }

  // Ids. The file system is available, and has the namespace of the test cluster.
  std::string CreateFileSystem(const std::string& token);
  std::string CreateMountTarget(const std::string& file_system, const std::string& subnet);
  std::string CreateAccessPoint(const std::string& file_system, const std::string& token);

  pb::EfsFileSystem FileSystem(const std::string& id);
  void Put(const pb::EfsFileSystem& file_system);
  bool Exists(const std::string& key);
  size_t Count(const std::string& prefix);

  TestCluster cluster;
  metadata::RecordStore records{&cluster};
  Network network{"us-east-1",
                  "vpc-0123456789abcdef0",
                  {{"subnet-00000000000000001", "az-1", "use1-az1", "127.1.0.0/16"},
                   {"subnet-00000000000000002", "az-2", "use1-az2", "127.2.0.0/16"},
                   {"subnet-00000000000000003", "az-3", "use1-az3", "127.3.0.0/29"}}};
  ApiLimits limits;
  ManualClock clock;
  ApiServices services{records, network, limits, clock, *SystemRandom::Get(), cluster};
  Caller caller{kAccount, "ann", "AKIAIOSFODNN7EXAMPLE"};
};

inline std::string TextOf(const boost::json::object& object, const char* name) {
  return std::string(object.at(name).as_string().c_str());
}

}  // namespace openefs::control
