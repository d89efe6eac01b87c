// Locking a process in memory (mlock(2)).

#define _GNU_SOURCE
#include "CLinux.h"

#include <errno.h>
#include <link.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

void raise_lock_limit(void) {
  struct rlimit limit = {RLIM_INFINITY, RLIM_INFINITY};
  if (setrlimit(RLIMIT_MEMLOCK, &limit) == 0 || getrlimit(RLIMIT_MEMLOCK, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_MEMLOCK, &limit);
}

// This tries to exceed the limit, because CAP_IPC_LOCK in a user namespace does not lift it.
static int may_lock_any_amount(void) {
  struct rlimit limit;
  if (getrlimit(RLIMIT_MEMLOCK, &limit) != 0) return 0;
  if (limit.rlim_cur == RLIM_INFINITY) return 1;
  size_t size = (size_t)limit.rlim_cur + (size_t)sysconf(_SC_PAGESIZE);
  void *trial = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_LOCKED, -1, 0);
  if (trial == MAP_FAILED) return 0;
  munmap(trial, size);
  return 1;
}

int lock_used_pages(void) {
  // Under a limit, MCL_FUTURE would let a later allocation or thread fail.
  int future = may_lock_any_amount() ? MCL_FUTURE : 0;
  return mlockall(MCL_CURRENT | MCL_ONFAULT | future) == 0 ? 0 : errno;
}

__attribute__((no_sanitize("address", "thread"))) static int lock_segments(struct dl_phdr_info *program, size_t size,
                                                                           void *failure) {
  (void)size;
  uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
  for (int number = 0; number < program->dlpi_phnum; number++) {
    const ElfW(Phdr) *segment = &program->dlpi_phdr[number];
    if (segment->p_type != PT_LOAD) continue;
    uintptr_t start = program->dlpi_addr + segment->p_vaddr;
    uintptr_t end = start + segment->p_filesz;
    // mlock would make a private copy of writable pages. Reading them leaves them shared, and MCL_ONFAULT locks them.
    if (!(segment->p_flags & PF_W)) {
      if (mlock((const void *)start, end - start) == 0) continue;
      *(int *)failure = errno;
    }
    // Where locking is refused, mapped pages still outlast the rest of the cache.
    for (uintptr_t place = start & ~(page - 1); place < end; place += page) (void)*(const volatile char *)place;
  }
  // The executable comes first, and a release has no shared libraries.
  return 1;
}

int lock_program(void) {
  int failure = 0;
  dl_iterate_phdr(lock_segments, &failure);
  return failure;
}
