// What Glibc's Swift module does not bring: constants and calls of Linux that are macros or newer than the module.
#pragma once

#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/if_addr.h>
#include <linux/if_packet.h>
#include <linux/memfd.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sched.h>
#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <net/ethernet.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <sys/eventfd.h>
#include <sys/epoll.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/timerfd.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

// glibc declares these for GNU sources only, and the importer does not count as one.

/// Puts the calling thread into the namespace that a descriptor refers to, setns(2).
int setns(int descriptor, int kind);
/// Gives the calling thread a new namespace, unshare(2).
int unshare(int flags);
/// The processors that a thread may run on, 0 for the calling one, sched_setaffinity(2).
int sched_getaffinity(pid_t thread, size_t size, cpu_set_t *processors);
int sched_setaffinity(pid_t thread, size_t size, const cpu_set_t *processors);
/// A pipe whose descriptors do not leak into other threads' children, pipe2(2).
int pipe2(int descriptors[2], int flags);
/// A file in memory that has no name, memfd_create(2).
int memfd_create(const char *name, unsigned int flags);
/// Has a child close all descriptors from this one on, posix_spawn_file_actions_addclosefrom_np(3). glibc 2.34.
int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *actions, int first);
/// The name of an error number, such as "EPERM"; null for one that does not exist. glibc 2.32.
const char *strerrorname_np(int number);
/// The meaning of an error number, such as "Operation not permitted"; null for one that does not exist. glibc 2.32.
const char *strerrordesc_np(int number);

/// The name of a signal without its SIG, such as "KILL"; null for one that does not exist. glibc 2.32.
const char *sigabbrev_np(int number);

// open(2): a descriptor for a place rather than its content. <fcntl.h> has it for GNU sources only.
#ifndef O_PATH
#define O_PATH 010000000
#endif

// sched(7): what a real-time thread starts falls back to normal. <sched.h> has it for GNU sources only.
#ifndef SCHED_RESET_ON_FORK
#define SCHED_RESET_ON_FORK 0x40000000
#endif

// Older kernel headers lack these calls. Since Linux 5.1, a new call has the same number on x86-64 and arm64.
#ifndef SYS_pidfd_open
#define SYS_pidfd_open 434
#endif
#ifndef SYS_pidfd_getfd
#define SYS_pidfd_getfd 438
#endif
#ifndef SYS_close_range
#define SYS_close_range 436
#endif

/// The kernel's timer tick, in nanoseconds: the clock that moves with it has this resolution, clock_getres(2).
static inline int64_t kernel_tick_nanoseconds(void) {
  struct timespec resolution = {0, 0};
  clock_getres(CLOCK_MONOTONIC_COARSE, &resolution);
  return (int64_t)resolution.tv_sec * 1000000000 + resolution.tv_nsec;
}

/// A descriptor that becomes readable when the process with this number ends, pidfd_open(2); −1 with errno. The number
/// is that of a process, not of a thread.
static inline int open_process(int number) { return (int)syscall(SYS_pidfd_open, number, 0); }

/// Copies a descriptor of another process, pidfd_getfd(2). glibc has a wrapper only from 2.36 on.
static inline int copy_process_descriptor(int process, int number) {
  return (int)syscall(SYS_pidfd_getfd, process, number, 0U);
}

/// Gives the calling thread its own table of descriptors, with those below `first`; -1 with errno. The flag is
/// CLOSE_RANGE_UNSHARE of close_range(2).
static inline int unshare_and_close_from(int first) { return (int)syscall(SYS_close_range, first, ~0U, 2U); }

/// The calling thread's number, gettid(2).
static inline pid_t thread_number(void) { return (pid_t)syscall(SYS_gettid); }

/// Raises RLIMIT_MEMLOCK as far as permitted.
void raise_lock_limit(void);
/// Locks each page once it is used; populating all mappings would fill every thread's stack. Returns 0 or an errno.
int lock_used_pages(void);
/// Reads all of the executable and locks it, after `lock_used_pages`. Returns 0 or an errno.
int lock_program(void);

/// Names the calling thread, and with the main thread the process, prctl(2), PR_SET_NAME: at most 15 bytes. The call
/// itself is variadic, which the importer refuses.
static inline void set_thread_name(const char *name) { prctl(PR_SET_NAME, name); }

/// Whether other processes of this one's user may read its memory, prctl(2), PR_GET_DUMPABLE: 0 for no.
static inline int dumpable(void) { return prctl(PR_GET_DUMPABLE); }
/// Has them not do so, and the kernel write no core, PR_SET_DUMPABLE.
static inline void hide_memory(void) { prctl(PR_SET_DUMPABLE, 0); }

/// Has this process killed when the thread that started it ends, prctl(2), PR_SET_PDEATHSIG. A change of user cancels that.
static inline void die_with_parent(void) { prctl(PR_SET_PDEATHSIG, SIGKILL); }

/// Makes a timer that kills this process when it expires, even if the process is stopped. -1 with errno set.
static inline int make_kill_timer(void) {
  struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
  int timer;
  return syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer) < 0 ? -1 : timer;
}

/// Has that timer expire so many seconds from now.
static inline void set_kill_timer(int timer, int64_t seconds) {
  struct itimerspec time = {.it_value = {.tv_sec = seconds}};
  syscall(SYS_timer_settime, timer, 0, &time, NULL);
}

/// fork(2), which Swift does not offer. Only while there is one thread.
static inline pid_t fork_process(void) { return fork(); }

// Starting a program as another user, which posix_spawn(3) cannot. See CLinux.c.

/// The step at which a program could not be started.
enum command_step {
  COMMAND_STEP_NONE,
  COMMAND_STEP_SESSION,
  COMMAND_STEP_DESCRIPTORS,
  COMMAND_STEP_DIRECTORY,
  COMMAND_STEP_USER,
  COMMAND_STEP_EXECUTE,
};

/// A program to be started, and how that failed.
struct command_start {
  /// The executable, and its arguments and environment, each list ended by a null.
  const char *path;
  char *const *arguments;
  char *const *environment;
  /// What become standard input, output and error; all above 2.
  int input, output, error;
  /// Whether the user is changed, and to whom.
  int changes_user;
  uid_t uid;
  gid_t gid;
  const gid_t *groups;
  size_t group_count;
  /// Where it failed, if the program did not begin.
  enum command_step failed_step;
};

/// Starts a program in a session of its own, with default signals, ordinary scheduling, an unadjusted oom score and no
/// descriptors but the three; it is killed when the calling thread ends. Returns its process id, or -1 with errno set.
pid_t start_command(struct command_start *start);

/// How a child ended, as waitpid(2) gives it. Waits for that, and leaves the child to be collected: until then nobody else can
/// have its process id. -1 with errno set.
int peek_wait_status(pid_t pid);

// Descriptors that go from one process to another, unix(7), SCM_RIGHTS. The macros for it are beyond the importer.

/// The most descriptors of a message.
enum { MOST_DESCRIPTORS = 4 };

/// Sends one message with descriptors, which stay open here. Returns what sendmsg(2) does.
ssize_t send_with_descriptors(int socket, const void *bytes, size_t size, const int *descriptors, size_t count);
/// Receives one message, waiting for it. `descriptors` has room for the most, and -1 where there is none. Returns what
/// recvmsg(2) does; a message that did not fit is an error, EMSGSIZE.
ssize_t receive_with_descriptors(int socket, void *bytes, size_t size, int *descriptors);

// Locks of an open file description, and reading without a write, fcntl(2) and open(2). Their flags are for GNU sources only.

/// Takes a read lock on one byte, which lasts until the descriptor is closed. A failure is ignored.
void lock_byte(int descriptor, int64_t offset);
/// Whether another open file description has locked a byte before this one. False if the kernel does not tell.
_Bool is_locked_below(int descriptor, int64_t offset);
/// Keeps reads from updating the file's access time, if this process owns the file.
void keep_access_time(int descriptor);

// Many datagrams in one call. `struct mmsghdr` is for GNU sources only.

/// The most datagrams of a call.
enum { MOST_DATAGRAMS = 16 };

/// A datagram that was received.
struct arrival {
  size_t size;
  struct sockaddr_in6 sender;
};

/// Receives what has arrived, without waiting, recvmmsg(2). `bytes` has `room` for each of the most datagrams, and `arrivals` a
/// place. Returns how many there were; -1 with errno set.
int receive_datagrams(int socket, void *bytes, size_t room, struct arrival *arrivals);
/// Sends up to the most datagrams of one size, which stand one after the other, over a connected socket, sendmmsg(2). Returns how
/// many were sent; -1 with errno set.
int send_datagrams(int socket, const void *bytes, size_t size, int count);

// What a process may do, capabilities(7).

/// Keeps no more than these capabilities (bits of CAP_…) for good. They pass on to programs that it starts, and none can get more
/// by a file's set-user-id bit. Only while there is one thread. -1 with errno set.
int keep_capabilities(uint64_t capabilities);
/// Becomes another user for good, with no more than these capabilities. -1 with errno set.
int become_user(uid_t uid, gid_t gid, const gid_t *groups, size_t group_count, uint64_t capabilities);
/// Gives up what a process needs to start programs, to look into others, and to open anything but internet and Unix sockets,
/// for good and for all threads (seccomp(2)). -1 with errno set.
int forbid_programs(void);
