#include "metadata/kv/fiber.h"

#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "common/mutex.h"

namespace openefs::metadata {

TEST_CASE("a fiber that never blocks ends where it began") {
  bool must_not_block = false;
  Fiber fiber([&] { must_not_block = Fiber::MustNotBlock(); });
  CHECK(fiber.Start());
  CHECK(must_not_block);
  CHECK_FALSE(Fiber::MustNotBlock());
  Fiber::WillBlock();
}

TEST_CASE("a fiber goes on on another thread from where it paused, and pauses once") {
  std::string trace;
  Fiber fiber([&] {
    for (const char step : {'a', 'b', 'c'}) {
      trace += {step, Fiber::MustNotBlock() ? '!' : '.'};
      Fiber::WillBlock();
    }
  });
  REQUIRE_FALSE(fiber.Start());
  CHECK(trace == "a!");
  CHECK_FALSE(Fiber::MustNotBlock());
  std::thread([moved = std::move(fiber)]() mutable { moved.Finish(); }).join();
  CHECK(trace == "a!b.c.");
}

TEST_CASE("a fiber that is given up frees what its task holds") {
  std::weak_ptr<int> held;
  bool went_on = false;
  for (size_t i = 0; i <= Fiber::kMaxStacks; ++i) {
    Fiber fiber([&] {
      const auto local = std::make_shared<int>();
      held = local;
      Fiber::WillBlock();
      went_on = true;
    });
    REQUIRE_FALSE(fiber.Start());
    REQUIRE_FALSE(held.expired());
  }
  CHECK(held.expired());
  CHECK_FALSE(went_on);
}

TEST_CASE("a fiber may pause under its caller's lock, and after releasing its own") {
  Mutex callers;
  Mutex own;
  int held_afterwards = 0;
  Fiber fiber([&] {
    { const MutexLock lock(own); }
    Fiber::WillBlock();
    const MutexLock lock(own);
    held_afterwards = Mutex::HeldByThisThread();
  });
  const MutexLock lock(callers);
  REQUIRE_FALSE(fiber.Start());
  std::thread([&] { fiber.Finish(); }).join();
  CHECK(held_afterwards == 1);
  CHECK(Mutex::HeldByThisThread() == 1);
}

TEST_CASE("a fiber that pauses while it holds a lock aborts the process") {
  const pid_t child = ::fork();
  if (child == 0) {
    const rlimit no_core = {0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
    std::signal(SIGABRT, SIG_DFL);
    Mutex mu;
    Fiber fiber([&] {
      const MutexLock lock(mu);
      Fiber::WillBlock();
    });
    ::_exit(fiber.Start() ? 1 : 0);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  REQUIRE(WIFSIGNALED(status));
  CHECK(WTERMSIG(status) == SIGABRT);
}

TEST_CASE("a fiber's exception reaches whoever runs it") {
  CHECK_THROWS_AS(Fiber([] { throw std::length_error(""); }).Start(), std::length_error);
  Fiber late([] {
    Fiber::WillBlock();
    throw std::length_error("");
  });
  REQUIRE_FALSE(late.Start());
  CHECK_THROWS_AS(late.Finish(), std::length_error);
  CHECK(Fiber([] {}).Start());
}

TEST_CASE("fibers for which no stack is left run once, all on the second thread") {
  size_t begun = 0;
  size_t ended = 0;
  std::vector<Fiber> fibers(Fiber::kMaxStacks + 10);
  for (Fiber& fiber : fibers) {
    fiber = Fiber([&] {
      ++begun;
      Fiber::WillBlock();
      ++ended;
    });
    REQUIRE_FALSE(fiber.Start());
  }
  CHECK(begun == Fiber::kMaxStacks);
  for (Fiber& fiber : fibers) fiber.Finish();
  CHECK(begun == fibers.size());
  CHECK(ended == fibers.size());
}

}  // namespace openefs::metadata
