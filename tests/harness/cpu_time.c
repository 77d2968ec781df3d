// cpu_time COMMAND [ARGUMENT...] runs a test and prints the processor time of all its processes.
// Unlike time(1) it counts servers and guests whose parents have exited, because it adopts them.
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

// Exit codes, as in a shell.
enum { kUsage = 2, kCannotRun = 127, kSignalled = 128 };

static double Seconds(struct timeval time) {
  return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

int main(int argc, char** argv) {
  if (argc < 2) {
    fputs("usage: cpu_time COMMAND [ARGUMENT...]\n", stderr);
    return kUsage;
  }
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const pid_t test = fork();
  if (test == 0) execvp(argv[1], argv + 1);
  if (test <= 0) {
    perror(argv[1]);
    return kCannotRun;
  }
  int status = 0;
  for (pid_t ended = 0; ended != test;) {
    ended = wait(&status);
    if (ended < 0) {
      perror("wait");
      return kCannotRun;
    }
  }
  struct rusage usage;
  getrusage(RUSAGE_CHILDREN, &usage);
  // CTest sets the variable. The build also comes through here, to list the test cases.
  if (getenv("CTEST_INTERACTIVE_DEBUG_MODE") != NULL) {
    fprintf(stderr, "\nprocessor seconds: %.2f\n",
            Seconds(usage.ru_utime) + Seconds(usage.ru_stime));
  }
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  psignal(WTERMSIG(status), argv[1]);
  return kSignalled + WTERMSIG(status);
}
