// Locks and flags of open files, fcntl(2).

#define _GNU_SOURCE
#include "CLinux.h"

#include <fcntl.h>

void lock_byte(int descriptor, int64_t offset) {
  struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = offset, .l_len = 1};
  fcntl(descriptor, F_OFD_SETLK, &lock);
}

_Bool is_locked_below(int descriptor, int64_t offset) {
  struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = 0, .l_len = offset};
  // A length of 0 would mean the whole file.
  return offset > 0 && fcntl(descriptor, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

void keep_access_time(int descriptor) { fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_NOATIME); }
