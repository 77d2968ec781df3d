// An outside KMS as this cluster uses it. What answers is the KMS of another cluster, by HTTP; the
// test puts errors of other servers in its place.
#include "control/web/outside_kms/outside_kms.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <thread>

#include "control/api/dispatcher.h"
#include "control/core/resources/master_keys.h"
#include "control/web/http/credentials.h"
#include "control/web/http/http_server.h"
#include "tests/common/temp_dir.h"
#include "tests/common/wait.h"
#include "tests/control/api/fixture.h"
#include "tests/control/api/kms/kms_fixture.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

const SealingKey kRoot{std::string(SealingKey::kBytes, 'r')};

struct Fault {
  int status = 400;
  std::string body;
};
Fault ErrorOf(const std::string& type, int status = 400) {
  return {status, json::serialize(json::object{{"__type", type}, {"message", "so it is"}})};
}

class OtherCluster : public Fixture {
 public:
  OtherCluster() : Fixture(SystemClock::Get(), &kRoot), dispatcher_(services, {}) {
    std::ofstream(directory_ / "credentials")
        << "[other]\naws_access_key_id = AKIAOTHER\naws_secret_access_key = b\n"
        << "[default]\naws_access_key_id = " << kKey << "\naws_secret_access_key = " << kSecret
        << "\n";
    Start(0);
    settings.endpoint = "http://127.0.0.1:" + std::to_string(server_->port());
    // A fall-back to the machine's role must not reach a real metadata service.
    ::setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", settings.endpoint.c_str(), 1);
    settings.region = "us-east-1";
    settings.credentials_file = directory_ / "credentials";
    settings.check_seconds = 1;
    settings.key = MakeKey();
  }

  void Start(uint16_t port) {
    HttpServerOptions options;
    options.addresses = {"127.0.0.1"};
    options.port = port;
    server_ = std::make_unique<HttpServer>(
        options, [this](const HttpRequest& request) { return Handle(request); }, clock,
        SystemRandom::Get());
    REQUIRE(server_->Start().ok());
  }
  // The port of the server that is gone.
  uint16_t Stop() {
    const uint16_t port = server_->port();
    server_->Stop(0);
    server_.reset();
    return port;
  }

  // The id of a new master key.
  std::string MakeKey() {
    const std::string id = "12345678-1234-1234-1234-12345678900" + std::to_string(++keys_);
    REQUIRE(Decide(records, [&](Draft& draft) {
              AddMasterKey(draft, MakeMasterKey(services, kAccount, id));
              return true;
            }).ok());
    return id;
  }
  void ChangeKey(const std::function<void(pb::KmsKey&)>& change) {
    pb::KmsKey key;
    REQUIRE(key.ParseFromString(records.Read(efs_keys::KmsKey(settings.key))->value));
    change(key);
    Put(efs_keys::KmsKey(key.id()), key.SerializeAsString());
  }
  void SetState(pb::KmsKey::State state) {
    ChangeKey([&](pb::KmsKey& key) { key.set_state(state); });
  }

  // Answers everything; nothing: the KMS does.
  void SetFault(std::optional<Fault> fault) {
    MutexLock lock(mu_);
    fault_ = std::move(fault);
    answered_ = 0;
  }
  // Since the last fault was set.
  int answered() {
    MutexLock lock(mu_);
    return answered_;
  }

  KmsSettings settings;

 private:
  HttpResponse Handle(const HttpRequest& request) {
    {
      MutexLock lock(mu_);
      ++answered_;
      if (fault_) return {fault_->status, {}, fault_->body};
    }
    return dispatcher_.Handle(request);
  }

  const TempDir directory_;
  Dispatcher dispatcher_;
  int keys_ = 0;
  Mutex mu_;
  std::optional<Fault> fault_ ABSL_GUARDED_BY(mu_);
  int answered_ ABSL_GUARDED_BY(mu_) = 0;
  std::unique_ptr<HttpServer> server_;
};

pb::EfsFileSystem NewFileSystem(OutsideKms& kms, const std::string& id = "fs-1") {
  pb::EfsFileSystem file_system;
  file_system.set_id(id);
  const absl::Status added = kms.AddDataKey("", &file_system);
  INFO(added.ToString());
  REQUIRE(added.ok());
  return file_system;
}

std::string AwaitKey(OutsideKms& kms, const pb::EfsFileSystem& file_system, int version = 0) {
  Await([&] { return kms.OpenDataKey(file_system, version).ok(); });
  return *kms.OpenDataKey(file_system, version);
}

}  // namespace

TEST_CASE("an outside KMS makes data keys and opens them", "[outside_kms]") {
  OtherCluster other;
  OutsideKms kms(other.settings);
  pb::EfsFileSystem file_system = NewFileSystem(kms);
  CHECK(file_system.kms() == other.settings.endpoint);
  CHECK(file_system.master_key() == "arn:aws:kms:us-east-1:123456789012:key/" + other.settings.key);
  const uint64_t version = kms.version();
  CHECK(absl::IsUnavailable(kms.OpenDataKey(file_system, 0).status()));  // it is being asked
  const std::string first = AwaitKey(kms, file_system);
  CHECK(first.size() == 32);
  CHECK(kms.version() > version);
  REQUIRE(kms.AddDataKey(file_system.master_key(), &file_system).ok());
  CHECK(AwaitKey(kms, file_system, 1) != first);
  CHECK(AwaitKey(kms, file_system, 0) == first);

  file_system.set_id("fs-2");  // somebody has copied the key
  Await([&] { return absl::IsDataLoss(kms.OpenDataKey(file_system, 0).status()); });
  CHECK(absl::IsFailedPrecondition(kms.AddDataKey("alias/nobody", &file_system)));
}

TEST_CASE("a key that is disabled or gone in an outside KMS", "[outside_kms]") {
  OtherCluster other;
  OutsideKms kms(other.settings);
  const pb::EfsFileSystem file_system = NewFileSystem(kms);
  const std::string key = AwaitKey(kms, file_system);
  const auto status = [&] { return kms.OpenDataKey(file_system, 0).status(); };
  for (const auto state : {pb::KmsKey::DISABLED, pb::KmsKey::PENDING_DELETION}) {
    other.SetState(state);
    Await([&] { return absl::IsUnavailable(status()); });
    pb::EfsFileSystem another;
    another.set_id("fs-2");
    CHECK(absl::IsFailedPrecondition(kms.AddDataKey("", &another)));
    other.SetState(pb::KmsKey::ENABLED);
    CHECK(AwaitKey(kms, file_system) == key);
  }
  // What the KMS says of the ciphertext then is that it may not be decrypted.
  REQUIRE(
      other.records.Change(metadata::RecordChange().Remove(efs_keys::KmsKey(other.settings.key)))
          .value());
  Await([&] { return absl::IsDataLoss(status()); });
  CHECK_THAT(std::string(status().message()), Catch::Contains("has deleted its key"));
}

TEST_CASE("a key is gone only if the KMS says so that has made it", "[outside_kms]") {
  OtherCluster other;
  OutsideKms kms(other.settings);
  pb::EfsFileSystem file_system = NewFileSystem(kms);
  file_system.set_kms("https://another.test");
  file_system.set_master_key("arn:aws:kms:us-east-1:123456789012:key/" + std::string(36, 'a'));
  Await([&] {
    const absl::Status status = kms.OpenDataKey(file_system, 0).status();
    REQUIRE(absl::IsUnavailable(status));
    return status.message().find("created at https://another.test") != std::string::npos;
  });
}

TEST_CASE("a data key that is refused stops no other of its master key", "[outside_kms]") {
  OtherCluster other;
  OutsideKms kms(other.settings);
  const pb::EfsFileSystem good = NewFileSystem(kms);
  AwaitKey(kms, good);
  pb::EfsFileSystem refused = good;
  refused.set_id("fs-0");
  refused.set_kms("https://another.test");
  Await([&] {
    return kms.OpenDataKey(refused, 0).status().message().find("refuses") != std::string::npos;
  });
  CHECK(kms.OpenDataKey(good, 0).ok());
  AwaitKey(kms, NewFileSystem(kms, "fs-2"));
  other.SetState(pb::KmsKey::DISABLED);
  Await([&] { return absl::IsUnavailable(kms.OpenDataKey(good, 0).status()); });
  other.SetState(pb::KmsKey::ENABLED);
  AwaitKey(kms, good);
}

TEST_CASE("one answer stops all file systems of a disabled master key", "[outside_kms]") {
  OtherCluster other;
  other.settings.check_seconds = 3'600;
  OutsideKms kms(other.settings);
  pb::EfsFileSystem asked = NewFileSystem(kms);
  const pb::EfsFileSystem idle = NewFileSystem(kms, "fs-2");
  AwaitKey(kms, asked);
  AwaitKey(kms, idle);
  REQUIRE(kms.AddDataKey("", &asked).ok());
  other.SetState(pb::KmsKey::DISABLED);
  CHECK(absl::IsUnavailable(kms.OpenDataKey(asked, 1).status()));
  Await([&] { return absl::IsUnavailable(kms.OpenDataKey(idle, 0).status()); });
}

TEST_CASE("a damaged data key does not hide that its master key is disabled", "[outside_kms]") {
  OtherCluster other;
  OutsideKms kms(other.settings);
  const pb::EfsFileSystem good = NewFileSystem(kms);
  AwaitKey(kms, good);
  pb::EfsFileSystem damaged = good;
  damaged.set_id("fs-0");
  damaged.set_data_keys(0, "no ciphertext");
  Await([&] { return absl::IsDataLoss(kms.OpenDataKey(damaged, 0).status()); });
  other.SetState(pb::KmsKey::DISABLED);
  Await([&] { return absl::IsUnavailable(kms.OpenDataKey(good, 0).status()); });
}

TEST_CASE("a KMS that does not answer takes no key away", "[outside_kms]") {
  OtherCluster other;
  OutsideKms kms(other.settings);
  const pb::EfsFileSystem file_system = NewFileSystem(kms);
  const std::string key = AwaitKey(kms, file_system);
  for (const char* error : {"ThrottlingException", "InvalidCiphertextException"}) {
    other.SetFault(ErrorOf(error));
    Await([&] { return other.answered() >= 3; });
    CHECK(kms.OpenDataKey(file_system, 0).value() == key);
  }
  const uint16_t port = other.Stop();

  // A process that has just been started knows nothing.
  OutsideKms later(other.settings);
  Await([&] {
    const absl::Status status = later.OpenDataKey(file_system, 0).status();
    REQUIRE(absl::IsUnavailable(status));
    return status.message().find("did not return") != std::string::npos;
  });
  pb::EfsFileSystem another;
  CHECK(absl::IsUnavailable(later.AddDataKey("", &another)));
  CHECK(kms.OpenDataKey(file_system, 0).value() == key);
  other.SetFault(std::nullopt);
  other.Start(port);
  CHECK(AwaitKey(later, file_system) == key);
  // And what was said last holds.
  other.SetState(pb::KmsKey::DISABLED);
  Await([&] { return absl::IsUnavailable(kms.OpenDataKey(file_system, 0).status()); });
  other.SetFault(ErrorOf("KMSInternalException", 500));
  Await([&] { return other.answered() >= 3; });
  CHECK(absl::IsUnavailable(kms.OpenDataKey(file_system, 0).status()));
}

TEST_CASE("what the errors of a KMS say of a key", "[outside_kms]") {
  using Code = absl::StatusCode;
  struct Case {
    Fault fault;
    Code code;
  };
  const std::vector<Case> cases = {
      {ErrorOf("DisabledException"), Code::kFailedPrecondition},
      {ErrorOf("com.amazonaws.kms#DisabledException"), Code::kFailedPrecondition},
      {ErrorOf("KMSInvalidStateException"), Code::kFailedPrecondition},
      {ErrorOf("AccessDeniedException"), Code::kFailedPrecondition},
      {ErrorOf("NotFoundException"), Code::kNotFound},
      {ErrorOf("InvalidCiphertextException"), Code::kDataLoss},
      {ErrorOf("IncorrectKeyException"), Code::kDataLoss},
      {ErrorOf("ValidationException"), Code::kInvalidArgument},
      // Nothing follows from these.
      {ErrorOf("ThrottlingException"), Code::kUnavailable},
      {ErrorOf("LimitExceededException"), Code::kUnavailable},
      {ErrorOf("KMSInternalException", 500), Code::kUnavailable},
      {ErrorOf("KeyUnavailableException", 500), Code::kUnavailable},
      {ErrorOf("DependencyTimeoutException", 503), Code::kUnavailable},
      {ErrorOf("NotFoundException", 500), Code::kUnavailable},
      {ErrorOf("UnrecognizedClientException"), Code::kUnavailable},
      {ErrorOf("InvalidSignatureException"), Code::kUnavailable},
      {ErrorOf("ExpiredTokenException"), Code::kUnavailable},
      {ErrorOf("SomethingNewException"), Code::kUnavailable},
      {{404, "<html>no such page</html>"}, Code::kUnavailable},
      {{200, "<html>sign in first</html>"}, Code::kUnavailable},
      {{200, std::string(100'000, ' ')}, Code::kUnavailable},
      {{302, ""}, Code::kUnavailable},
  };
  OtherCluster other;
  KmsClient client(other.settings, std::make_shared<StopSignal>());
  for (const Case& each : cases) {
    other.SetFault(each.fault);
    const auto answer = client.Call("Decrypt", {});
    INFO(each.fault.status << " " << each.fault.body.substr(0, 100));
    CHECK(answer.status().code() == each.code);
  }
  other.SetFault(std::nullopt);
  const json::object which = {{"KeyId", other.settings.key}};
  CHECK(client.Call("DescribeKey", which).ok());
  KmsSettings wrong = other.settings;
  wrong.profile = "other";
  KmsClient stranger(wrong, std::make_shared<StopSignal>());
  CHECK(absl::IsUnavailable(stranger.Call("DescribeKey", which).status()));
  wrong.profile = "nobody";
  KmsClient nobody(wrong, std::make_shared<StopSignal>());
  const absl::Status without = nobody.Call("DescribeKey", which).status();
  CHECK(absl::IsUnavailable(without));
  CHECK_THAT(std::string(without.message()), Catch::Contains("the profile nobody"));
}

TEST_CASE("a cluster with an outside KMS keeps the keys that it has made itself", "[outside_kms]") {
  OtherCluster other;
  OutsideKms outside(other.settings);
  KmsFixture own;
  const std::string key = own.CreateKey();
  const auto create = [&](const std::string& token, const json::object& more) {
    json::object members = {{"CreationToken", token}};
    members.insert(more.begin(), more.end());
    return own.Run("CreateFileSystem", members);
  };
  REQUIRE(std::holds_alternative<ApiReply>(create("before", {})));
  own.network.kms = other.settings.endpoint;
  const ApiResult unknown = create("a", {});
  CHECK_THAT(std::get<ApiError>(unknown).message, Catch::Contains(other.settings.endpoint));

  own.services.outside_kms = &outside;
  const std::string arn = "arn:aws:kms:us-east-1:123456789012:key/" + other.settings.key;
  const json::object usual = own.Ok("CreateFileSystem", {{"CreationToken", "b"}}, 201);
  CHECK(TextOf(usual, "DefaultKmsKeyId") == arn);
  CHECK(own.FileSystem(TextOf(usual, "FileSystemId")).kms() == other.settings.endpoint);
  const ApiResult strange = create("c", {{"Encrypted", true}, {"KmsKeyId", key}});
  CHECK(std::get<ApiError>(strange).code == "BadRequest");
  CHECK(std::get<ApiReply>(create("d", {{"Encrypted", false}})).status == 201);

  CHECK(own.KmsError("DisableKey", {{"KeyId", key}}).empty());
  CHECK(own.KmsError("CreateAlias", {{"AliasName", "alias/a"}, {"TargetKeyId", key}}).empty());
  CHECK(own.KmsError("DescribeKey", {{"KeyId", "alias/a"}}).empty());
  CHECK(own.KmsError("ListKeys", {}).empty());
  for (const char* action : {"CreateKey", "DescribeKey", "ListResourceTags", "GenerateDataKey"}) {
    CHECK(own.KmsError(action, {{"KeyId", arn}}) == "UnsupportedOperationException");
  }
}

TEST_CASE("credentials are found where AWS's programs look", "[outside_kms]") {
  const TempDir directory;
  const std::string file = directory / "credentials";
  std::ofstream(file) << "# ours\n[default]\naws_access_key_id=A\naws_secret_access_key = s=1\n\n"
                      << "[ files ]\n[files]\n aws_access_key_id = B\naws_secret_access_key=t\n"
                      << "aws_session_token = u\n";
  KmsSettings settings;
  settings.credentials_file = file;
  CHECK(FindCredentials(settings)->access_key == "A");
  CHECK(FindCredentials(settings)->secret == "s=1");
  settings.profile = "files";
  CHECK(FindCredentials(settings)->access_key == "B");
  CHECK(FindCredentials(settings)->session_token == "u");
  settings.credentials_file = directory / "none";
  CHECK(absl::IsNotFound(FindCredentials(settings).status()));
}

}  // namespace openefs::control
