#include "control/cluster/nodes/data_nodes.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/backoff.h"
#include "common/log.h"
#include "common/mutex.h"
#include "control/cluster/placement/fragment_places.h"

namespace openefs::control {
namespace {

// A node that does not answer is passed over for a while, so that the others wait for it once and
// not at every call. One that answers that it cannot now costs nobody time, and is soon asked
// again.
constexpr int64_t kSilenceMs = 30'000;
constexpr int64_t kRefusalMs = 500;

const absl::Status& StatusOf(const absl::Status& status) { return status; }
template <typename Value>
const absl::Status& StatusOf(const absl::StatusOr<Value>& value) {
  return value.status();
}

// As many in each as one call takes.
std::vector<std::vector<FragmentId>> SplitIntoCalls(const std::vector<FragmentId>& ids) {
  std::vector<std::vector<FragmentId>> calls;
  for (size_t i = 0; i < ids.size(); i += DataNodes::kMaxFragments) {
    const size_t end = std::min(ids.size(), i + DataNodes::kMaxFragments);
    calls.emplace_back(ids.begin() + static_cast<ptrdiff_t>(i),
                       ids.begin() + static_cast<ptrdiff_t>(end));
  }
  return calls;
}

}  // namespace

ConnectDataNode ShareConnections(ConnectDataNode connect) {
  struct Shared {
    Mutex mu;
    std::map<std::tuple<NodeId, std::string, std::string>, std::weak_ptr<datastore::DataNodeClient>>
        clients ABSL_GUARDED_BY(mu);
  };
  return [connect = std::move(connect), shared = std::make_shared<Shared>()](
             const pb::DataNode& node) -> std::shared_ptr<datastore::DataNodeClient> {
    MutexLock lock(shared->mu);
    auto& known = shared->clients[{node.node_id(), node.address(), node.store_id()}];
    std::shared_ptr<datastore::DataNodeClient> client = known.lock();
    if (client == nullptr) known = client = connect(node);
    return client;
  };
}

void DataNodes::DropOutdatedClients(const pb::ClusterMap& map) {
  for (const pb::DataNode& node : map.data_nodes()) {
    auto client = clients_.lower_bound({node.node_id(), "", ""});
    while (client != clients_.end() && std::get<0>(client->first) == node.node_id()) {
      const bool is_outdated =
          node.status() == pb::NODE_GONE || std::get<1>(client->first) != node.address();
      client = is_outdated ? clients_.erase(client) : std::next(client);
    }
  }
}

DataNodes::Client DataNodes::Connect(JobContext& context, NodeId node) {
  const pb::DataNode* known = FindDataNode(context.cluster->map(), node);
  if (known == nullptr || known->status() != pb::NODE_UP) return nullptr;
  const auto silence = silences_.find(node);
  if (silence != silences_.end() && context.clock.MonotonicMs() < silence->second.until_ms) {
    return nullptr;
  }
  Client& client = clients_[{node, known->address(), known->store_id()}];
  if (client == nullptr) client = context.connect(*known);
  return client;
}

void DataNodes::LeaveAlone(JobContext& context, NodeId node, int64_t ms, const absl::Status& why) {
  const int64_t now_ms = context.clock.MonotonicMs();
  Silence& silence = silences_[node];
  if (context.signal->Stopped() || now_ms < silence.until_ms) return;
  silence.length_ms = Backoff(ms, kSilenceMs).AfterMs(silence.length_ms);
  silence.until_ms = now_ms + silence.length_ms;
  Log(LogLevel::kWarning, "control.data_node_silent", {{"node", node}, {"why", why.ToString()}});
}

template <typename Answer>
std::vector<std::pair<NodeId, Answer>> DataNodes::AskAll(
    JobContext& context, const std::vector<Question<Answer>>& questions) {
  const auto inbox = std::make_shared<Inbox<std::pair<NodeId, Answer>>>(context.signal);
  DropOutdatedClients(context.cluster->map());
  std::multiset<NodeId> waiting;
  for (const Question<Answer>& question : questions) {
    const Client client = Connect(context, question.node);
    if (client == nullptr) continue;
    waiting.insert(question.node);
    question.ask(*client, [inbox, node = question.node](Answer answer) {
      inbox->Put({node, std::move(answer)});
    });
  }
  std::vector<std::pair<NodeId, Answer>> answers;
  while (!waiting.empty()) {
    auto answer = inbox->Take(context.data_node_patience_ms);
    if (!answer.has_value()) break;
    waiting.erase(waiting.find(answer->first));
    if (const absl::Status status = StatusOf(answer->second); !status.ok()) {
      LeaveAlone(context, answer->first, kRefusalMs, status);
    } else {
      silences_.erase(answer->first);
      answers.push_back(*std::move(answer));
    }
  }
  for (const NodeId node : std::set<NodeId>(waiting.begin(), waiting.end())) {
    LeaveAlone(context, node, kSilenceMs, absl::DeadlineExceededError("no answer"));
  }
  return answers;
}

std::map<NodeId, DataNodes::Page> DataNodes::List(JobContext& context,
                                                  const std::set<NodeId>& nodes, BlobId after,
                                                  size_t limit) {
  std::map<NodeId, size_t> limits;
  for (const NodeId node : nodes) limits[node] = limit;
  return ListEach(context, limits, after);
}

std::map<NodeId, DataNodes::Page> DataNodes::ListEach(JobContext& context,
                                                      const std::map<NodeId, size_t>& limits,
                                                      BlobId after) {
  using Listed = absl::StatusOr<pb::ListFragmentsResponse>;
  pb::ListFragmentsRequest request;
  *request.mutable_after() = ToProto(after);
  std::vector<Question<Listed>> questions;
  for (const auto& [node, limit] : limits) {
    request.set_limit(static_cast<uint32_t>(std::min(limit, kMaxFragments)));
    questions.push_back({node, [request](auto& client, auto done) { client.List(request, done); }});
  }
  std::map<NodeId, Page> pages;
  for (auto& [node, listed] : AskAll(context, questions)) {
    Page& page = pages[node];
    auto& entries = *listed->mutable_entries();
    page.entries.assign(std::make_move_iterator(entries.begin()),
                        std::make_move_iterator(entries.end()));
    page.end = listed->end() || page.entries.empty();
  }
  return pages;
}

std::map<NodeId, pb::DataNodeStatus> DataNodes::Status(JobContext& context,
                                                       const std::set<NodeId>& nodes) {
  std::vector<Question<absl::StatusOr<pb::DataNodeStatus>>> questions;
  for (const NodeId node : nodes) {
    questions.push_back({node, [](auto& client, auto done) { client.Status(done); }});
  }
  std::map<NodeId, pb::DataNodeStatus> found;
  for (auto& [node, status] : AskAll(context, questions)) found[node] = *std::move(status);
  return found;
}

std::set<NodeId> DataNodes::Delete(JobContext& context, const FragmentsByNode& fragments) {
  std::vector<Question<absl::Status>> questions;
  std::map<NodeId, size_t> unanswered;
  for (const auto& [node, ids] : fragments) {
    for (const std::vector<FragmentId>& some : SplitIntoCalls(ids)) {
      questions.push_back(
          {node, [some](auto& client, auto done) { client.Delete(some, std::move(done)); }});
      ++unanswered[node];
    }
  }
  std::set<NodeId> forgotten;
  for (const auto& [node, deleted] : AskAll(context, questions)) {
    if (--unanswered[node] == 0) forgotten.insert(node);
  }
  return forgotten;
}

bool DataNodes::Leave(JobContext& context, NodeId node, const std::vector<FragmentId>& ids,
                      uint64_t membership) {
  std::vector<Question<absl::Status>> questions;
  for (const std::vector<FragmentId>& some : SplitIntoCalls(ids)) {
    questions.push_back({node, [some, membership](auto& client, auto done) {
                           client.DeleteLeft(some, membership, std::move(done));
                         }});
  }
  return AskAll(context, questions).size() == questions.size();
}

bool DataNodes::Copy(JobContext& context, const FragmentId& id, uint32_t length, NodeId from,
                     NodeId to) {
  const std::vector<Question<absl::StatusOr<Buffer>>> get = {
      {from, [&](auto& client, auto done) {
         client.Get(id, 0, length, kRepairRequester, std::move(done));
       }}};
  const auto got = AskAll(context, get);
  if (got.empty()) return false;
  const BufferList bytes = {*got.front().second};
  const std::vector<Question<absl::Status>> put = {
      {to,
       [&](auto& client, auto done) { client.Put(id, bytes, kRepairRequester, std::move(done)); }}};
  return !AskAll(context, put).empty();
}

std::set<NodeId> DataNodes::Adopt(JobContext& context, const Adoptions& adoptions) {
  std::vector<Question<absl::Status>> questions;
  for (const auto& [node, of_node] : adoptions) {
    pb::AdoptPlacesRequest request;
    request.mutable_adoptions()->Add(of_node.begin(), of_node.end());
    questions.push_back(
        {node, [request](auto& client, auto done) { client.Adopt(request, std::move(done)); }});
  }
  std::set<NodeId> adopted;
  for (const auto& [node, status] : AskAll(context, questions)) adopted.insert(node);
  return adopted;
}

}  // namespace openefs::control
