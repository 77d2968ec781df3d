#include "tests/moves/world.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "absl/strings/str_cat.h"
#include "control/cluster/placement/growth.h"
#include "control/cluster/placement/placement_plan.h"
#include "datastore/codes/code_table.h"
#include "datastore/codes/stripe.h"
#include "metadata/fsck/check.h"
#include "metadata/rules.h"
#include "tests/moves/control_process.h"
#include "tests/moves/writer.h"

namespace openefs::moves {
namespace {

constexpr size_t kWriters = 3;
constexpr size_t kControls = 2;
constexpr size_t kMaxNodes = 12;
constexpr int kMaxDepth = 3;
constexpr int kSettleRounds = 3'000;
constexpr const char* kZones[] = {"a", "b", "c"};

std::string StoreId(uint64_t number) {
  std::string id = absl::StrCat("store-", number);
  id.resize(16, '.');
  return id;
}

// Whether a node holds places, or takes or gives one.
bool HasPlaces(const pb::ClusterMap& map, NodeId node) {
  return std::any_of(map.placement_groups().begin(), map.placement_groups().end(),
                     [&](const pb::PlacementGroup& group) {
                       const auto& holders = group.node_ids();
                       return std::find(holders.begin(), holders.end(), node) != holders.end() ||
                              group.move().from() == node || group.move().to() == node;
                     });
}

}  // namespace

void Counts::Add(const Counts& other) {
  writes += other.writes;
  refused_commits += other.refused_commits;
  moves += other.moves;
  given_up += other.given_up;
  disks_lost += other.disks_lost;
  nodes_added += other.nodes_added;
  nodes_drained += other.nodes_drained;
  nodes_removed += other.nodes_removed;
  jobs_killed += other.jobs_killed;
  late_deletes += other.late_deletes;
  groups_added += other.groups_added;
  writes_to_added += other.writes_to_added;
}

std::string Counts::ToString() const {
  return absl::StrCat(writes, " writes, ", refused_commits, " commits refused, ", moves, " moves, ",
                      given_up, " given up, ", disks_lost, " disks lost, ", nodes_added,
                      " nodes added, ", nodes_drained, " drained, ", nodes_removed, " removed, ",
                      jobs_killed, " jobs killed, ", late_deletes, " late deletions, ",
                      groups_added, " groups added, ", writes_to_added, " writes to them");
}

World::World(const Options& options) : options_(options), random_(options.seed) { Setup(); }
World::~World() = default;

bool World::Chance(double probability) {
  return static_cast<double>(random_() >> 11) * 0x1.0p-53 < probability;
}
size_t World::Below(size_t limit) { return random_() % limit; }

void World::Fail(const std::string& why) {
  if (failure_.empty()) failure_ = why;
}

DataNodeState* World::node(NodeId id) {
  const auto found = nodes_.find(id);
  return found == nodes_.end() ? nullptr : &found->second;
}

void World::Setup() {
  for (const GroupId id : {0, 1, 2}) {
    groups_[id] = std::make_unique<metadata::testing::TestGroup>(id);
    pb::Operation newest;
    newest.mutable_raise_rules()->set_version(metadata::kNewestRules);
    groups_[id]->Run({newest});
  }
  pb::Operation format;
  format.mutable_format_cluster()->set_cluster_id(std::string(16, 'c'));
  format.mutable_format_cluster()->mutable_secrets()->set_handle_key(std::string(16, 'k'));
  format.mutable_format_cluster()->mutable_secrets()->set_write_verifier(std::string(8, 'v'));
  format.mutable_format_cluster()->mutable_secrets()->set_server_owner("owner");
  group(kSystemGroup).Run({format});
  pb::Operation patience;
  patience.mutable_set_rebuild_time()->set_rebuild_after_ms(60'000);
  group(kSystemGroup).Run({patience});
  for (pb::PlacementGroup& planned : AddFirstNodes()) {
    pb::Operation define;
    *define.mutable_define_placement_group()->mutable_group() = std::move(planned);
    group(kSystemGroup).Run({define});
  }
  for (const GroupId id : namespace_groups()) {
    pb::Operation create;
    create.mutable_create_file_system()->add_groups(id);
    group(kSystemGroup).Run({create});
    metadata::testing::TestClient client(&group(id), "maker");
    client.MustOpen("f");
  }
  for (size_t i = 0; i < kWriters; ++i) writers_.push_back(std::make_unique<Writer>(this));
  for (size_t i = 0; i < kControls; ++i) {
    controls_.push_back(std::make_unique<ControlProcess>(this));
  }
}

std::vector<pb::PlacementGroup> World::AddFirstNodes() {
  if (options_.first_host_disks > 0) {
    for (int i = 0; i < options_.first_host_disks; ++i) AddNode(kZones[0], "first");
    auto plan = control::PlanMissingGroups(NewestState()->map(), {}, /*one_host=*/true);
    return {plan->begin(), plan->begin() + kFirstGroups};
  }
  const size_t per_zone = Chance(0.3) ? 1 : 2;  // three copies, or RS 3+3
  for (size_t i = 0; i < 3 * (per_zone + options_.spare_nodes); ++i) AddNode(kZones[i % 3]);
  const auto& nodes = NewestState()->map().data_nodes();
  return *control::PlanPlacementGroups({nodes.begin(), nodes.end()}, kFirstGroups, {},
                                       per_zone == 1 ? pb::RS_1_2 : pb::RS_3_3);
}

NodeId World::AddNode(const std::string& az, const std::string& host) {
  const auto id = static_cast<NodeId>(nodes_.size() + 1);
  nodes_[id] = {id, az, StoreId(random_()), true, false, {}, {}, host};
  Register(nodes_[id]);
  return id;
}

void World::Register(const DataNodeState& state) {
  pb::Operation add;
  add.mutable_register_data_node()->set_cluster_id(std::string(16, 'c'));
  pb::DataNode* node = add.mutable_register_data_node()->mutable_node();
  node->set_node_id(state.id);
  node->set_az(state.az);
  node->set_host(state.host);
  node->set_store_id(state.store_id);
  group(kSystemGroup).Run({add});
}

void World::Calm() {
  faults_ = false;
  depth_ = kMaxDepth;
}

void World::Advance(int64_t ms) {
  clock_.AdvanceMs(ms);
  for (auto& [id, group] : groups_) group->AdvanceMs(ms);
}

std::shared_ptr<const pb::ClusterState> World::NewestState() {
  const uint64_t applied = group(kSystemGroup).applied_index();
  if (std::exchange(newest_applied_, applied) == applied) return newest_;
  pb::Operation get;
  get.mutable_get_cluster_state()->set_known_epoch(newest_ == nullptr ? 0 : newest_->map().epoch());
  pb::SegmentRequest request;
  *request.add_operations() = get;
  pb::SegmentResponse response = group(kSystemGroup).Read(request);
  pb::ClusterState& state = *response.mutable_results(0)->mutable_cluster_state();
  if (newest_ == nullptr || state.map().epoch() != newest_->map().epoch()) {
    newest_ = std::make_shared<const pb::ClusterState>(std::move(state));
    for (const pb::PlacementGroup& group : newest_->map().placement_groups()) {
      const bool is_new = codes_.try_emplace(group.id(), group.code()).second;
      if (is_new && group.generation() > 0) ++counts_.groups_added;
    }
  }
  return newest_;
}

uint32_t World::LengthOf(const FragmentId& fragment) {
  const datastore::CodeSpec& code =
      *datastore::FindCode(codes_.at(fragment.blob.placement_group()));
  return datastore::Stripe(code, kBlobLength).LengthOf(static_cast<int>(fragment.index));
}

std::shared_ptr<const datastore::Placement> World::PlacementOf(const pb::ClusterMap& map) {
  datastore::Placement::Connections connections;
  return std::make_shared<const datastore::Placement>(
      map, [this](const pb::DataNode& node) { return Connect(this, node); }, &connections);
}

const pb::PlacementGroup* World::GroupNow(uint16_t id) {
  for (const pb::PlacementGroup& group : NewestState()->map().placement_groups()) {
    if (group.id() == id) return &group;
  }
  return nullptr;
}

// Fragments that somebody can find by the map: a node that is down has not lost what it has.
int World::ReadableIn(const pb::PlacementGroup& group, const BlobId& id) {
  int readable = 0;
  for (int i = 0; i < group.node_ids_size(); ++i) {
    const auto fragment = static_cast<uint32_t>(i);
    const auto has = [&](NodeId holder) {
      const DataNodeState* state = node(holder);
      return state != nullptr && state->fragments.contains({id, fragment});
    };
    const bool moves = group.has_move() && group.move().place() == fragment &&
                       group.move().step() != pb::PlaceMove::CLEANING;
    if (has(group.node_ids(i)) || (moves && has(group.move().to()))) ++readable;
  }
  return readable;
}

// Whether enough of it is somewhere, and was so first on nodes that are down.
bool World::IsAway(const Blob& blob, int needed) {
  std::set<uint32_t> left;
  bool silent = blob.away;
  for (const auto& [id, node] : nodes_) {
    if (node.removed) continue;
    for (const FragmentId& fragment : node.fragments) {
      if (fragment.blob != blob.id) continue;
      left.insert(fragment.index);
      silent |= !node.up;
    }
  }
  return silent && static_cast<int>(left.size()) >= needed;
}

std::string World::DescribeFragments(const BlobId& blob) {
  std::string text = GroupNow(blob.placement_group())->ShortDebugString();
  for (const auto& [id, node] : nodes_) {
    for (const FragmentId& fragment : node.fragments) {
      if (fragment.blob != blob) continue;
      absl::StrAppend(&text, "; ", fragment.index, " on node ", id, node.up ? "" : " (down)");
    }
  }
  return text;
}

bool World::TakerLacks(const pb::PlacementGroup& group, const BlobId& id) {
  if (!group.has_move() || group.move().step() == pb::PlaceMove::CLEANING) return false;
  const DataNodeState* taker = node(group.move().to());
  return taker == nullptr || !taker->fragments.contains({id, group.move().place()});
}

// Once all metadata groups refuse older writers, each write has a quorum whether the place moves or
// stays.
void World::CheckQuorums(const pb::PlacementGroup& group, const BlobId& id) {
  if (!group.has_move() || group.move().step() != pb::PlaceMove::COPYING) return;
  for (const NodeId holder : {group.move().from(), group.move().to()}) {
    pb::PlacementGroup alone = group;
    alone.clear_move();
    const auto place = static_cast<int>(group.move().place());
    if (place == alone.node_ids_size() && holder != 0) alone.add_node_ids(0);
    if (place < alone.node_ids_size()) alone.set_node_ids(place, holder);
    const int quorum =
        control::IsShortGroup(alone) ? 1 : datastore::FindCode(group.code())->DegradedQuorum();
    if (ReadableIn(alone, id) < quorum) {
      Fail("a blob was acknowledged without the quorum of the old or of the new members");
    }
  }
}

void World::Acknowledge(GroupId file, uint32_t slot, const BlobId& id, uint32_t length) {
  const pb::PlacementGroup* group = GroupNow(id.placement_group());
  const int readable = ReadableIn(*group, id);
  blobs_[{file, slot}] = {
      id, length, readable, TakerLacks(*group, id), false, group->node_ids_size()};
  if (group->generation() > 0) ++counts_.writes_to_added;
  CheckQuorums(*group, id);
  const datastore::CodeSpec& code = *datastore::FindCode(group->code());
  if (readable < code.k) Fail("a blob was acknowledged that nobody can read");
}

void World::Check(const char* after, bool lost) {
  for (auto& [place, blob] : blobs_) {
    const pb::PlacementGroup* group = GroupNow(blob.id.placement_group());
    const int readable = ReadableIn(*group, blob.id);
    const int needed = datastore::FindCode(group->code())->k;
    // A place that a short group has gained has every blob.
    blob.readable += group->node_ids_size() - std::exchange(blob.places, group->node_ids_size());
    const int expected = lost ? needed : std::max(needed, blob.readable - (blob.behind ? 1 : 0));
    blob.away = readable < expected && IsAway(blob, expected);
    if (readable < needed && !blob.away) {
      return Fail(absl::StrCat("after ", after, ": ", readable, " of ", needed,
                               " fragments are left of a blob"));
    }
    if (readable < expected && !blob.away) {
      return Fail(absl::StrCat("after ", after, ": a blob had ", blob.readable,
                               " fragments that can be found, and has ", readable, ": ",
                               DescribeFragments(blob.id)));
    }
    blob.readable = readable;
    // A short group does not wait for a blob whose only copies are on nodes that are down.
    const auto serves = [id = blob.id](const auto& each) {
      const auto first = each.second.fragments.lower_bound({id, 0});
      return each.second.up && first != each.second.fragments.end() && first->blob == id;
    };
    blob.behind |= control::IsShortGroup(*group) && std::ranges::none_of(nodes_, serves);
    blob.behind = blob.behind && TakerLacks(*group, blob.id);
  }
}

void World::Interleave() {
  if (depth_ >= kMaxDepth || failed()) return;
  ++depth_;
  while (Chance(0.25) && !failed()) RandomEvent();
  --depth_;
}

void World::DeliverLate() {
  std::swap(late_[Below(late_.size())], late_.back());
  const std::function<void()> request = std::move(late_.back());
  late_.pop_back();
  request();
}

void World::RandomEvent() {
  Advance(static_cast<int64_t>(Below(400)));
  if (!late_.empty() && Chance(0.004)) DeliverLate();
  if (Chance(0.6)) return writers_[Below(writers_.size())]->Step();
  if (!faults_ || Chance(0.6)) return controls_[Below(controls_.size())]->Step();
  if (Chance(0.5)) return ChangeNode();
  Operate();
}

// Whether enough is left of everything that anybody relies on when this node has nothing any more.
// More than the codes can bear is no fault of the movement.
bool World::CanLose(const DataNodeState& node) {
  for (const std::unique_ptr<Writer>& writer : writers_) {
    if (writer->Needs(node)) return false;
  }
  for (const auto& [place, blob] : blobs_) {
    const pb::PlacementGroup& group = *GroupNow(blob.id.placement_group());
    const bool has = std::any_of(node.fragments.begin(), node.fragments.end(),
                                 [&](const FragmentId& id) { return id.blob == blob.id; });
    if (has && ReadableIn(group, blob.id) <= datastore::FindCode(group.code())->k) return false;
  }
  return true;
}

void World::LoseDisk(DataNodeState& node) {
  ++counts_.disks_lost;
  for (auto& [place, blob] : blobs_) {  // the place may be handed over before the loss is known
    const pb::PlacementGroup& group = *GroupNow(blob.id.placement_group());
    blob.behind |= group.move().to() == node.id && !TakerLacks(group, blob.id);
  }
  node.fragments.clear();
  node.adopted.clear();
  node.store_id = StoreId(random_());
  node.up = false;  // until somebody has put a new disk in
  Check("a disk was lost", /*lost=*/true);
}

void World::ChangeNode() {
  auto it = nodes_.begin();
  std::advance(it, Below(nodes_.size()));
  DataNodeState& node = it->second;
  if (node.removed) return;
  if (!node.up) {
    node.up = true;
  } else if (Chance(0.3) && CanLose(node)) {
    LoseDisk(node);
  } else {
    node.up = false;
  }
  SayStatuses();
}

void World::SayStatuses() {
  for (const pb::DataNode& known : NewestState()->map().data_nodes()) {
    const DataNodeState& node = nodes_.at(known.node_id());
    if (known.status() == pb::NODE_GONE) continue;
    if ((!node.up || node.store_id != known.store_id()) && known.status() == pb::NODE_UP) {
      pb::Operation down;
      down.mutable_set_node_status()->set_node_id(node.id);
      down.mutable_set_node_status()->set_status(pb::NODE_DOWN);
      group(kSystemGroup).Run({down});
    } else if (node.up && known.status() == pb::NODE_DOWN) {
      Register(node);
    }
  }
  Check("nodes came and went", /*lost=*/true);
}

void World::Operate() {
  const auto state = NewestState();
  if (nodes_.size() < kMaxNodes && Chance(0.3)) {
    ++counts_.nodes_added;
    AddNode(kZones[Below(3)]);
    return;
  }
  const pb::DataNode& chosen =
      state->map().data_nodes(static_cast<int>(Below(state->map().data_nodes_size())));
  if (chosen.status() == pb::NODE_GONE) return;
  // What was given up with a silent node is waited for, and not thrown away.
  const bool empty =
      !HasPlaces(state->map(), chosen.node_id()) && CanLose(nodes_.at(chosen.node_id()));
  if (chosen.draining() && empty) {
    ++counts_.nodes_removed;
    pb::Operation remove;
    remove.mutable_set_node_status()->set_node_id(chosen.node_id());
    remove.mutable_set_node_status()->set_status(pb::NODE_GONE);
    group(kSystemGroup).Run({remove});
    nodes_.at(chosen.node_id()).up = false;
    nodes_.at(chosen.node_id()).removed = true;
    return Check("an empty node was removed");
  }
  pb::Operation drain;
  drain.mutable_drain_data_node()->set_node_id(chosen.node_id());
  drain.mutable_drain_data_node()->set_draining(!chosen.draining() || Chance(0.5));
  counts_.nodes_drained += chosen.draining() ? 0 : 1;
  group(kSystemGroup).Run({drain});
}

// Empty once every place is held, its holder has its fragment of every blob, and nobody has
// anything else.
std::string World::WhatIsLeft() {
  const pb::ClusterMap& map = NewestState()->map();
  for (const pb::PlacementGroup& group : map.placement_groups()) {
    if (group.has_move()) return absl::StrCat("a place of group ", group.id(), " moves");
    if (control::IsUnspread(map, group))
      return absl::StrCat("group ", group.id(), " is not spread");
  }
  if (options_.grows && control::NeedsMoreGroups(map, TinySizing)) return "the pool lacks groups";
  size_t wanted = 0;
  for (const auto& [place, blob] : blobs_) {
    const pb::PlacementGroup& group = *GroupNow(blob.id.placement_group());
    wanted += static_cast<size_t>(group.node_ids_size());
    const int readable = ReadableIn(group, blob.id);
    if (readable != group.node_ids_size()) return absl::StrCat("a blob has ", readable);
  }
  const control::MovePlan plan = control::PlanMoves(map, {.now_ms = ~uint64_t{0} >> 1});
  if (!plan.moves.empty()) return absl::StrCat(plan.moves.size(), " moves are planned");
  if (plan.places_waiting != 0) return absl::StrCat(plan.places_waiting, " places wait");
  size_t held = 0;
  for (const auto& [id, node] : nodes_) held += node.up ? node.fragments.size() : 0;
  if (held == wanted) return "";
  std::string first;
  for (const auto& [id, node] : nodes_) {
    for (const FragmentId& fragment : node.fragments) {
      const pb::PlacementGroup& group = *GroupNow(fragment.blob.placement_group());
      const bool placed = group.node_ids(static_cast<int>(fragment.index)) == id;
      const bool used = std::any_of(blobs_.begin(), blobs_.end(), [&](const auto& blob) {
        return blob.second.id == fragment.blob;
      });
      if (!node.up || (placed && used)) continue;
      first = absl::StrCat("; node ", id, " has fragment ", fragment.index, " of a blob that is ",
                           used ? "used" : "not used", " and ",
                           clock_.WallMs() - static_cast<int64_t>(fragment.blob.created_ms()),
                           " ms old, in group ", group.id(), " of membership ", group.membership(),
                           ", which it has adopted at ",
                           node.adopted.contains(group.id()) ? node.adopted.at(group.id()) : 0);
    }
  }
  return absl::StrCat(held, " fragments are held instead of ", wanted, first);
}

// No more faults: everything must come to rest, whole and without leftovers.
void World::Settle() {
  faults_ = false;
  while (!late_.empty()) DeliverLate();
  for (const pb::DataNode& node : NewestState()->map().data_nodes()) {
    if (node.status() == pb::NODE_GONE) continue;
    nodes_.at(node.node_id()).up = true;
    pb::Operation stay;
    stay.mutable_drain_data_node()->set_node_id(node.node_id());
    group(kSystemGroup).Run({stay});
  }
  // Zones whose nodes were all removed get new ones, as status asks for.
  for (const char* zone : kZones) {
    for (size_t i = 0; i < 2; ++i) AddNode(zone);
  }
  SayStatuses();
  writers_.clear();
  Calm();
  for (int round = 0; round < kSettleRounds && !failed(); ++round) {
    if (WhatIsLeft().empty()) return;
    controls_[0]->RunAll();
    SayStatuses();
    Advance(round < 200 ? 1'000 : 600'000);  // until orphans are old enough to be one
  }
  Fail(absl::StrCat("it does not come to rest: ", WhatIsLeft()));
}

std::string World::Run() {
  // Later, some node is nearly always down, and then no pool grows.
  if (options_.grows) controls_[0]->RunAll();
  for (int i = 0; i < options_.events && !failed(); ++i) RandomEvent();
  // Slots are vacant or moving now.
  const metadata::CheckReport fsck = metadata::CheckStore(*group(kSystemGroup).Snapshot(), {});
  if (!fsck.problems.empty()) Fail("fsck: " + fsck.problems.front());
  if (!failed()) Settle();
  return failure_;
}

}  // namespace openefs::moves
