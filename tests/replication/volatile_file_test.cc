#include "replication/node/io/volatile_file.h"

#include <catch2/catch.hpp>
#include <filesystem>

#include "common/files.h"

namespace openefs::replication {
namespace {

constexpr GroupId kGroup = 7;

void Append(raft::VolatileLog* log, uint64_t count, size_t bytes = 10) {
  for (uint64_t i = 0; i < count; ++i) {
    log->Append(std::make_shared<const std::string>(bytes, static_cast<char>('a' + i % 26)));
  }
}

void CheckSame(const raft::VolatileLog& found, const raft::VolatileLog& wanted) {
  REQUIRE(found.term() == wanted.term());
  REQUIRE(found.last() == wanted.last());
  // It may still have what was forgotten since.
  for (uint64_t number = wanted.first(); number <= wanted.last(); ++number) {
    REQUIRE(*found.At(number) == *wanted.At(number));
  }
}

// Tests of one file run side by side.
std::string MakeDirectory() {
  std::string pattern =
      (std::filesystem::temp_directory_path() / "openefs-volatile-XXXXXX").string();
  REQUIRE(mkdtemp(pattern.data()) != nullptr);
  return pattern;
}

struct Fixture {
  raft::VolatileLog Load() { return VolatileFile(PosixFileSystem(), path, kGroup).Load(); }

  const std::string directory = MakeDirectory();
  const std::string path = directory + "/volatile";
  VolatileFile file{PosixFileSystem(), path, kGroup};
  raft::VolatileLog log;

  ~Fixture() { std::filesystem::remove_all(directory); }
};

}  // namespace

TEST_CASE("the volatile log: a process finds what the one before held") {
  Fixture fixture;
  CHECK(fixture.Load().empty());
  fixture.log.Begin(4);
  Append(&fixture.log, 3);
  fixture.file.Keep(fixture.log);
  CheckSame(fixture.Load(), fixture.log);
  fixture.log.ForgetBelow(3);
  Append(&fixture.log, 2);
  fixture.file.Keep(fixture.log);
  CheckSame(fixture.Load(), fixture.log);
  CHECK(fixture.Load().first() == 3);
  fixture.log.Begin(5);
  Append(&fixture.log, 1);
  fixture.file.Keep(fixture.log);
  CheckSame(fixture.Load(), fixture.log);
}

TEST_CASE("the volatile log: with a root key its file tells nothing to whoever has not got it") {
  Fixture fixture;
  const auto key = std::make_shared<const SealingKey>(std::string(SealingKey::kBytes, 'k'));
  fixture.log.Begin(4);
  VolatileFile file(PosixFileSystem(), fixture.path, kGroup, key);
  for (int i = 0; i < 3; ++i) {
    Append(&fixture.log, 2, 100);
    file.Keep(fixture.log);
  }
  CheckSame(VolatileFile(PosixFileSystem(), fixture.path, kGroup, key).Load(), fixture.log);
  CHECK(fixture.Load().empty());
  CHECK(ReadSmallFile(fixture.path)->find("aaaaaaaa") == std::string::npos);
}

TEST_CASE("the volatile log: a file that could not take its name is made again") {
  Fixture fixture;
  const std::string in_the_way = fixture.path + "/directory";
  REQUIRE(std::filesystem::create_directories(in_the_way));
  fixture.log.Begin(1);
  Append(&fixture.log, 1);
  fixture.file.Keep(fixture.log);
  REQUIRE(std::filesystem::remove_all(fixture.path) == 2);
  Append(&fixture.log, 1);
  fixture.file.Keep(fixture.log);
  CheckSame(fixture.Load(), fixture.log);
}

TEST_CASE("the volatile log: its file does not grow for ever") {
  Fixture fixture;
  fixture.log.Begin(1);
  for (int i = 0; i < 100; ++i) {
    Append(&fixture.log, 1, size_t{1} << 20);
    fixture.file.Keep(fixture.log);
    fixture.log.ForgetBelow(fixture.log.last());
  }
  CheckSame(fixture.Load(), fixture.log);
  const auto file = PosixFileSystem()->OpenExisting(fixture.path);
  REQUIRE(file.ok());
  CHECK(*(*file)->Size() < uint64_t{20} << 20);
}

TEST_CASE("the volatile log: what was torn is not believed, nor another group's") {
  Fixture fixture;
  fixture.log.Begin(4);
  Append(&fixture.log, 1);
  fixture.file.Keep(fixture.log);
  Append(&fixture.log, 1);
  fixture.file.Keep(fixture.log);
  CHECK(VolatileFile(PosixFileSystem(), fixture.path, kGroup + 1).Load().empty());
  auto file = PosixFileSystem()->OpenExisting(fixture.path);
  REQUIRE(file.ok());
  REQUIRE((*file)->Truncate(*(*file)->Size() - 8).ok());
  CHECK(fixture.Load().last() == 1);
}

}  // namespace openefs::replication
