// Chooses among captured logs, and records what this tree's state machine makes of them.
//
//   choose_logs best|all ARCHIVE < LIST
//
// Each line of LIST has a captured file, the versions to replay it at and its origin, with tabs
// between them. The survey of a file is kept beside it, so a second run is quick.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <queue>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "common/check.h"
#include "common/violations.h"
#include "tests/releases/logs/archive.h"
#include "tests/releases/logs/recorder/behaviours.h"
#include "tests/releases/logs/recorder/variants.h"
#include "tests/releases/logs/replayer.h"

namespace openefs::old_logs {
namespace {

// Of all chosen logs, in the unit of Sighting::cost.
constexpr uint64_t kCostBudget = 14'000'000;

// A line of LIST.
struct Source {
  std::string path;
  std::vector<uint32_t> versions;
  std::string origin;
};

// The head of a variant's sightings in a survey's file.
struct SurveyHead {
  Variant variant;
  int captured_entries = 0;
  uint32_t sightings = 0;
};

struct Candidate {
  const Source* source = nullptr;
  SurveyHead head;
  std::vector<Sighting> sightings;
  Sighting chosen_to = {};  // its first `entries` are chosen
};

Log ReadCaptured(const Source& source) {
  std::ifstream file(source.path, std::ios::binary);
  Log log;
  OPENEFS_CHECK(log.ParseFromIstream(&file));
  log.set_origin(source.origin);
  return log;
}

void Truncate(int entries, Log* log) {
  log->mutable_entries()->DeleteSubrange(entries, log->entries_size() - entries);
}

// A CHECK may stop the process: tests plant damage, a capture may lack entries, and unlogged rows
// need not fit the state of another version.
void InChildProcess(absl::FunctionRef<void()> work) {
  const pid_t child = fork();
  OPENEFS_CHECK(child >= 0);
  if (child == 0) {
    work();
    std::_Exit(0);
  }
  OPENEFS_CHECK(waitpid(child, nullptr, 0) == child);
}

void WriteSurvey(const Source& source) {
  const std::vector<uint32_t>& versions = source.versions;
  std::ofstream file(source.path + ".survey", std::ios::binary);
  Log captured = ReadCaptured(source);
  const Log newest = MakeLog(captured, {versions.back(), versions.back()});
  const int left_out = newest.entries_size() - UsefulEntries(newest);
  Truncate(captured.entries_size() - left_out, &captured);
  for (const Variant variant : VariantsFrom(versions)) {
    InChildProcess([&] {
      const std::vector<Sighting> sightings = Survey(MakeLog(captured, variant));
      const SurveyHead head{variant, captured.entries_size(),
                            static_cast<uint32_t>(sightings.size())};
      file.write(reinterpret_cast<const char*>(&head), sizeof head);
      file.write(reinterpret_cast<const char*>(sightings.data()),
                 static_cast<std::streamsize>(sightings.size() * sizeof(Sighting)));
      file.flush();
    });
  }
}

std::vector<Source> ReadSources(std::istream& list) {
  std::vector<Source> sources;
  for (std::string line; std::getline(list, line);) {
    const std::vector<std::string> columns = absl::StrSplit(line, '\t');
    Source& source = sources.emplace_back(Source{columns.at(0), {}, columns.at(2)});
    for (const absl::string_view version : absl::StrSplit(columns.at(1), ',')) {
      OPENEFS_CHECK(absl::SimpleAtoi(version, &source.versions.emplace_back()));
    }
  }
  return sources;
}

std::vector<Candidate> SurveyAll(const std::vector<Source>& sources) {
  for (const Source& source : sources) {
    if (std::filesystem::exists(source.path + ".survey")) continue;
    InChildProcess([&] { WriteSurvey(source); });
  }
  std::vector<Candidate> candidates;
  for (const Source& source : sources) {
    std::ifstream file(source.path + ".survey", std::ios::binary);
    for (SurveyHead head; file.read(reinterpret_cast<char*>(&head), sizeof head);) {
      std::vector<Sighting> sightings(head.sightings);
      file.read(reinterpret_cast<char*>(sightings.data()),
                static_cast<std::streamsize>(sightings.size() * sizeof(Sighting)));
      OPENEFS_CHECK(file.good());
      candidates.push_back({&source, head, std::move(sightings)});
    }
  }
  return candidates;
}

// How far to extend a candidate's chosen entries, and the worth that each unit of cost then adds.
std::pair<double, Sighting> BestExtension(const Candidate& candidate,
                                          const absl::flat_hash_set<uint64_t>& shown) {
  std::pair<double, Sighting> best;
  double worth = 0;
  for (const Sighting& sighting : candidate.sightings) {
    if (shown.contains(sighting.behaviour)) continue;
    worth += sighting.worth;
    const double yield = worth / static_cast<double>(sighting.cost - candidate.chosen_to.cost);
    if (yield > best.first) best = {yield, sighting};
  }
  return best;
}

// The greedy algorithm for budgeted maximum coverage, with lazy evaluation.
void Choose(std::vector<Candidate>& candidates) {
  absl::flat_hash_set<uint64_t> shown;
  std::priority_queue<std::pair<double, size_t>> queue;
  for (size_t i = 0; i < candidates.size(); ++i) queue.emplace(HUGE_VAL, i);
  for (uint64_t spent = 0; !queue.empty() && spent < kCostBudget;) {
    const size_t i = queue.top().second;
    queue.pop();
    Candidate& candidate = candidates[i];
    const auto [yield, end] = BestExtension(candidate, shown);
    if (yield == 0) continue;
    if (!queue.empty() && yield < queue.top().first) {
      queue.emplace(yield, i);
      continue;
    }
    spent += end.cost - candidate.chosen_to.cost;
    candidate.chosen_to = end;
    for (const Sighting& sighting : candidate.sightings) {
      if (sighting.entries <= end.entries) shown.insert(sighting.behaviour);
    }
    queue.emplace(HUGE_VAL, i);
  }
  const size_t chosen = shown.size();
  for (const Candidate& candidate : candidates) {
    for (const Sighting& sighting : candidate.sightings) shown.insert(sighting.behaviour);
  }
  std::cout << "the chosen logs show " << chosen << " of " << shown.size() << " behaviours\n";
}

Archive ChosenLogs(const std::vector<Source>& sources) {
  std::vector<Candidate> candidates = SurveyAll(sources);
  Choose(candidates);
  Archive archive;
  for (const Candidate& candidate : candidates) {
    if (candidate.chosen_to.entries == 0) continue;
    Log captured = ReadCaptured(*candidate.source);
    Truncate(candidate.head.captured_entries, &captured);
    Log& log = *archive.add_logs() = MakeLog(captured, candidate.head.variant);
    Truncate(static_cast<int>(candidate.chosen_to.entries), &log);
  }
  return archive;
}

Archive AllLogs(const std::vector<Source>& sources) {
  Archive archive;
  for (const Source& source : sources) {
    for (const Variant variant : VariantsFrom(source.versions)) {
      *archive.add_logs() = MakeLog(ReadCaptured(source), variant);
    }
  }
  return archive;
}

absl::Status RecordArchive(const std::vector<std::string>& arguments) {
  if (arguments.size() != 2 || (arguments[0] != "best" && arguments[0] != "all")) {
    return absl::InvalidArgumentError("usage: choose_logs best|all ARCHIVE < LIST");
  }
  SetViolationHandler([](const std::string&) {});
  const std::vector<Source> sources = ReadSources(std::cin);
  Archive archive = arguments[0] == "all" ? AllLogs(sources) : ChosenLogs(sources);
  int entries = 0;
  for (Log& log : *archive.mutable_logs()) {
    Replayer replayer(log.group());
    for (Entry& entry : *log.mutable_entries()) {
      replayer.Plant(entry);
      *entry.mutable_outcome() = replayer.Apply(entry, replayer.Try(entry, replayer.version()));
    }
    entries += log.entries_size();
  }
  std::cout << archive.logs_size() << " logs with " << entries << " entries\n";
  return WriteArchive(arguments[1], archive);
}

}  // namespace
}  // namespace openefs::old_logs

int main(int argc, char** argv) {
  const absl::Status status = openefs::old_logs::RecordArchive({argv + 1, argv + argc});
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
