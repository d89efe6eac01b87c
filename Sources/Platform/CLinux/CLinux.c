// Starting a program as somebody else, which posix_spawn(3) cannot. The child of fork(2) has a copy of the memory that it came
// from, so nothing is shared with the other user. The helper does this, which has little memory, and no key in it.
//
// The child makes system calls and nothing else: another thread may have held any lock, such as that of malloc, and the calls
// that change the user are raw, because glibc's wrappers would have all threads follow (nptl(7), "NPTL and signals").

#define _GNU_SOURCE
#include "CLinux.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

// What goes wrong is told over a pipe that closes when the program begins.
struct failure {
  enum command_step step;
  int code;
};

static void fail(int report, enum command_step step) {
  struct failure failure = {step, errno};
  ssize_t written = write(report, &failure, sizeof failure);
  (void)written;
  _exit(127);
}

// What the agent has of a limit may be raised for heartbeats; a program gets no more than Linux gives by default.
static void lower(int resource, rlim_t soft, rlim_t hard) {
  struct rlimit limit;
  if (getrlimit(resource, &limit) < 0) return;
  if (limit.rlim_max > hard) limit.rlim_max = hard;
  limit.rlim_cur = soft < limit.rlim_max ? soft : limit.rlim_max;
  setrlimit(resource, &limit);
}

static void become(const struct command_start *start, int report) {
  if (setsid() < 0) fail(report, COMMAND_STEP_SESSION);
  if (dup2(start->input, 0) < 0 || dup2(start->output, 1) < 0 || dup2(start->error, 2) < 0)
    fail(report, COMMAND_STEP_DESCRIPTORS);
  if (report != 3 && dup3(report, 3, O_CLOEXEC) < 0) fail(report, COMMAND_STEP_DESCRIPTORS);
  report = 3;
  // Not every descriptor is close-on-exec. Before Linux 5.9, which brought close_range(2), glibc finds them in /proc, and
  // aborts if it cannot. It takes no lock for that.
  closefrom(4);
  if (chdir("/") < 0) fail(report, COMMAND_STEP_DIRECTORY);

  // What the agent has of these is for heartbeats alone. Whoever may not change them never had them.
  const struct sched_param ordinary = {.sched_priority = 0};
  sched_setscheduler(0, SCHED_OTHER, &ordinary);
  setpriority(PRIO_PROCESS, 0, 0);
  lower(RLIMIT_RTPRIO, 0, 0);
  lower(RLIMIT_NICE, 0, 0);
  lower(RLIMIT_RTTIME, RLIM_INFINITY, RLIM_INFINITY);
  lower(RLIMIT_MEMLOCK, 64 << 10, 64 << 10);
  // select(2) fails beyond 1024; who can do more raises it.
  lower(RLIMIT_NOFILE, 1024, 512 << 10);
  umask(022);
  int score = open("/proc/self/oom_score_adj", O_RDWR | O_CLOEXEC);
  char sign = 0;
  if (score >= 0 && pread(score, &sign, 1, 0) == 1 && sign == '-') {
    ssize_t written = pwrite(score, "0", 1, 0);
    (void)written;
  }

  // The kernel's struct sigaction, of which all zeros is SIG_DFL; glibc's call leaves out its own two signals.
  const char ordinary_action[64] = {0};
  for (int number = 1; number < NSIG; number++) syscall(SYS_rt_sigaction, number, ordinary_action, NULL, _NSIG / 8);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);

  // Last, so that the other user can reach this process for no longer than must be.
  if (start->changes_user) {
    if (syscall(SYS_setgroups, start->group_count, start->groups) < 0) fail(report, COMMAND_STEP_USER);
    if (syscall(SYS_setresgid, start->gid, start->gid, start->gid) < 0) fail(report, COMMAND_STEP_USER);
    if (syscall(SYS_setresuid, start->uid, start->uid, start->uid) < 0) fail(report, COMMAND_STEP_USER);
  }
  // After the change of user, which takes it away. Nobody would stop the program when its time is up.
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  execve(start->path, start->arguments, start->environment);
  fail(report, COMMAND_STEP_EXECUTE);
}

pid_t start_command(struct command_start *start) {
  int report[2];
  start->failed_step = COMMAND_STEP_NONE;
  if (pipe2(report, O_CLOEXEC) < 0) return -1;
  sigset_t all, former;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &former);
  pid_t pid = _Fork();
  if (pid == 0) become(start, report[1]);
  int code = errno;
  pthread_sigmask(SIG_SETMASK, &former, NULL);
  close(report[1]);
  struct failure failure;
  ssize_t received = 0;
  if (pid > 0) {
    do received = read(report[0], &failure, sizeof failure);
    while (received < 0 && errno == EINTR);
  }
  close(report[0]);
  if (received == sizeof failure) {
    start->failed_step = failure.step;
    code = failure.code;
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) continue;
    pid = -1;
  }
  errno = code;
  return pid;
}

int peek_wait_status(pid_t pid) {
  siginfo_t information;
  while (waitid(P_PID, pid, &information, WEXITED | WNOWAIT) < 0)
    if (errno != EINTR) return -1;
  return information.si_code == CLD_EXITED ? (information.si_status & 0xff) << 8 : information.si_status & 0x7f;
}
