#include "server/relay/state_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cerrno>
#include <cstring>
#include <exception>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/log.h"

namespace openefs::relay {
namespace {

constexpr char kRecordSuffix[] = ".json";

absl::Status FileFailure(const std::string& what, const std::string& path) {
  return absl::InternalError(absl::StrCat("cannot ", what, " ", path, ": ", std::strerror(errno)));
}

absl::StatusOr<Tunnel> ReadTunnel(const std::filesystem::path& file) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string text, ReadSmallFile(file));
  try {
    const boost::json::value record = boost::json::parse(text);
    const auto field = [&record](const char* name) {
      return std::string(record.at(name).as_string().c_str());
    };
    return Tunnel{field("name"),
                  {field("file_system"), field("access_point")},
                  {file.stem(), record.at("port").to_number<uint16_t>()},
                  record.at("released").as_bool()};
  } catch (const std::exception& error) {
    return absl::DataLossError(error.what());
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<StateDirectory>> StateDirectory::Lock(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error)
    return absl::InternalError(absl::StrCat("cannot create ", path, ": ", error.message()));
  // Whoever can open the file can lock it.
  const std::string file = path + "/lock";
  const int lock = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock < 0) return FileFailure("open", file);
  std::unique_ptr<StateDirectory> directory(new StateDirectory(path, lock));
  if (::flock(lock, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return FileFailure("lock", file);
    return absl::AbortedError("another relay has the lock " + file);
  }
  // The pid is there for operators only.
  const std::string pid = absl::StrCat(::getpid(), "\n");
  if (::ftruncate(lock, 0) != 0 || ::write(lock, pid.data(), pid.size()) < 0) {
    Log(LogLevel::kWarning, "relay.pid_not_written", {{"error", std::strerror(errno)}});
  }
  return directory;
}

StateDirectory::~StateDirectory() { ::close(lock_); }

absl::StatusOr<std::vector<Tunnel>> StateDirectory::Load() const {
  std::vector<Tunnel> tunnels;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path_, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().extension() != kRecordSuffix) continue;
    const absl::StatusOr<Tunnel> tunnel = ReadTunnel(entry->path());
    if (tunnel.ok()) {
      tunnels.push_back(*tunnel);
    } else {
      Log(LogLevel::kError, "relay.record_unreadable",
          {{"file", entry->path().string()}, {"error", std::string(tunnel.status().message())}});
    }
  }
  if (error) return absl::InternalError(absl::StrCat("cannot list ", path_, ": ", error.message()));
  return tunnels;
}

absl::Status StateDirectory::Save(const Tunnel& tunnel) const {
  const boost::json::object record = {{"name", tunnel.name},
                                      {"file_system", tunnel.target.file_system},
                                      {"access_point", tunnel.target.access_point},
                                      {"port", tunnel.entrance.port},
                                      {"released", tunnel.released}};
  return WriteFileDurably(FileOf(tunnel), boost::json::serialize(record) + "\n");
}

absl::Status StateDirectory::Remove(const Tunnel& tunnel) const {
  const std::string file = FileOf(tunnel);
  if (::unlink(file.c_str()) != 0 && errno != ENOENT) return FileFailure("remove", file);
  return SyncDirectory(path_);
}

std::string StateDirectory::FileOf(const Tunnel& tunnel) const {
  return absl::StrCat(path_, "/", tunnel.entrance.address, kRecordSuffix);
}

}  // namespace openefs::relay
