#include "server/traffic/group_calls.h"

#include <utility>

namespace openefs::traffic {

void GroupCalls::Start(GroupId group, pb::Operation operation, Done done) {
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_group(group);
  request->set_fs_id(operation.note_access().fs_id());  // notes follow a file system that migrates
  *request->add_operations() = std::move(operation);
  ++awaited_[group];
  client_->Execute(std::move(request), [answers = answers_, group,
                                        done = std::move(done)](auto response) mutable {
    if (response.ok() && (*response)->results().empty())
      response = absl::InternalError("the reply has no result");
    answers->Put({group, response.ok() ? Result((*response)->results(0)) : response.status(),
                  std::move(done)});
  });
}

void GroupCalls::TakeAnswers(int64_t ms) {
  const int64_t end_ms = SystemClock::Get()->MonotonicMs() + ms;
  while (!awaited_.empty()) {
    std::optional<Answer> answer = answers_->Take(end_ms - SystemClock::Get()->MonotonicMs());
    if (!answer.has_value()) return;
    if (--awaited_[answer->group] == 0) awaited_.erase(answer->group);
    answer->done(answer->result);
  }
}

}  // namespace openefs::traffic
