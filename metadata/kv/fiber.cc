#include "metadata/kv/fiber.h"

#include <boost/context/fiber.hpp>
#include <boost/context/protected_fixedsize_stack.hpp>
#include <exception>
#include <vector>

#include "absl/base/attributes.h"
#include "absl/base/config.h"
#include "common/check.h"
#include "common/mutex.h"

#ifdef ABSL_HAVE_ADDRESS_SANITIZER
#include <sanitizer/common_interface_defs.h>
#endif
#ifdef OPENEFS_TSAN
#include <sanitizer/tsan_interface.h>
#endif

namespace openefs::metadata {
namespace {

// RocksDB's reads take some tens of KiB. A page below the stack stops whoever takes more than this.
constexpr size_t kStackBytes = size_t{1} << 20;

// Unwinds a task whose fiber has gone.
struct Abandoned {};

// Tells the sanitizers of each switch between a fiber's stack and that of its caller.
class SwitchNotes {
 public:
  explicit SwitchNotes(const boost::context::stack_context& stack)
      : other_bottom_(static_cast<char*>(stack.sp) - stack.size), other_bytes_(stack.size) {}

  ABSL_ATTRIBUTE_ALWAYS_INLINE void Before([[maybe_unused]] void** fake_stack) {
#ifdef ABSL_HAVE_ADDRESS_SANITIZER
    __sanitizer_start_switch_fiber(fake_stack, other_bottom_, other_bytes_);
#endif
#ifdef OPENEFS_TSAN
    if (other_fiber_ == nullptr) other_fiber_ = __tsan_create_fiber(0);
    __tsan_switch_to_fiber(std::exchange(other_fiber_, __tsan_get_current_fiber()), 0);
#endif
  }
  void After([[maybe_unused]] void* fake_stack) {
#ifdef ABSL_HAVE_ADDRESS_SANITIZER
    __sanitizer_finish_switch_fiber(fake_stack, &other_bottom_, &other_bytes_);
#endif
  }

 private:
  [[maybe_unused]] const void* other_bottom_;
  [[maybe_unused]] size_t other_bytes_;
  [[maybe_unused]] void* other_fiber_ = nullptr;
};

}  // namespace

// Runs one task after the other, for as long as the process lives.
class Fiber::Stack {
 public:
  // Null: only `leave` are free, or fewer.
  static Stack* Take(size_t leave) {
    Pool& pool = ThePool();
    MutexLock lock(pool.mu);
    if (pool.made - pool.unused.size() + leave >= kMaxStacks) return nullptr;
    if (pool.unused.empty()) {
      pool.unused.push_back(new Stack);
      ++pool.made;
    }
    Stack* const stack = pool.unused.back();
    pool.unused.pop_back();
    return stack;
  }

  void Release() {
    if (task_ != nullptr) {
      is_abandoned_ = true;
      SwitchAs(nullptr);
      is_abandoned_ = false;
      failure_ = nullptr;
    }
    Pool& pool = ThePool();
    MutexLock lock(pool.mu);
    pool.unused.push_back(this);
  }

  bool Start(absl::AnyInvocable<void()> task) {
    task_ = std::move(task);
    locks_of_caller_ = Mutex::HeldByThisThread();
    SwitchAs(this);
    PassOnFailure();
    return task_ == nullptr;
  }

  void Finish() {
    SwitchAs(nullptr);
    PassOnFailure();
  }

  void Pause() {
    OPENEFS_CHECK(Mutex::HeldByThisThread() == locks_of_caller_);
    Switch();
    if (is_abandoned_) throw Abandoned();
  }

  // The stack of the task that this thread runs inside Start.
  static inline thread_local Stack* starting = nullptr;

 private:
  struct Pool {
    Mutex mu;
    size_t made ABSL_GUARDED_BY(mu) = 0;
    std::vector<Stack*> unused ABSL_GUARDED_BY(mu);
  };
  static Pool& ThePool() {
    static auto* const pool = new Pool;
    return *pool;
  }

  using Allocator = boost::context::protected_fixedsize_stack;

  explicit Stack(boost::context::stack_context memory = Allocator(kStackBytes).allocate())
      : notes_(memory),
        other_(std::allocator_arg, boost::context::preallocated(memory.sp, memory.size, memory),
               Allocator(kStackBytes),
               [this](boost::context::fiber&& caller) -> boost::context::fiber {
                 notes_.After(nullptr);
                 other_ = std::move(caller);
                 while (true) RunTask();
               }) {}

  void RunTask() {
    try {
      task_();
    } catch (...) {
      failure_ = std::current_exception();
    }
    task_ = nullptr;
    Switch();
  }

  void PassOnFailure() {
    if (failure_ != nullptr) std::rethrow_exception(std::exchange(failure_, nullptr));
  }

  void SwitchAs(Stack* started) {
    OPENEFS_CHECK(starting == nullptr);
    starting = started;
    Switch();
    starting = nullptr;
  }

  // From the caller to the task, or back.
  void Switch() {
    void* fake_stack = nullptr;
    notes_.Before(&fake_stack);
    other_ = std::move(other_).resume();
    notes_.After(fake_stack);
  }

  SwitchNotes notes_;
  boost::context::fiber other_;  // the side that does not run
  absl::AnyInvocable<void()> task_;
  std::exception_ptr failure_;
  int locks_of_caller_ = 0;  // these stay with the thread that called Start
  bool is_abandoned_ = false;
};

void Fiber::GiveBack::operator()(Stack* stack) const { stack->Release(); }

bool Fiber::Start(size_t leave) {
  std::unique_ptr<Stack, GiveBack> stack(Stack::Take(leave));
  if (stack == nullptr) return false;
  if (stack->Start(std::exchange(task_, nullptr))) return true;
  stack_ = std::move(stack);
  return false;
}

void Fiber::Finish() {
  if (task_ != nullptr) std::exchange(task_, nullptr)();
  if (stack_ != nullptr) std::exchange(stack_, nullptr)->Finish();
}

// A caller into which these were inlined could keep the address of its former thread's variable.
ABSL_ATTRIBUTE_NOINLINE bool Fiber::MustNotBlock() { return Stack::starting != nullptr; }

ABSL_ATTRIBUTE_NOINLINE void Fiber::WillBlock() {
  if (Stack::starting != nullptr) Stack::starting->Pause();
}

}  // namespace openefs::metadata
