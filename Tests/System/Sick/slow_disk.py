"""A FUSE file system with one executable, whose reads take as long as a case wants. See linux/fuse.h."""

import contextlib
import errno
import os
import stat
import struct
import subprocess
import threading
import time

LOOKUP, FORGET, GETATTR, OPEN, READ, INIT, INTERRUPT, BATCH_FORGET = 1, 2, 3, 14, 15, 26, 36, 42
ROOT, FILE = 1, 2
KEEP_CACHE = 2
VALID_SECONDS, READAHEAD = 3600, 128 << 10
# struct fuse_in_header: length, opcode, request, node, and the caller's identity.
HEADER = struct.Struct("IIQQ16x")


class SlowDisk:
    """`path` is a copy of `program`. Each read takes `delay` seconds, and counts in `reads`."""

    def __init__(self, folder, program):
        self.folder, self.path, self.content = folder, folder / program.name, program.read_bytes()
        self.delay, self.reads = 0, 0
        folder.mkdir()
        device = os.open("/dev/fuse", os.O_RDWR)
        options = f"ro,fd={device},rootmode=40000,user_id=0,group_id=0,allow_other"
        command = ["mount", "--internal-only", "--types", "fuse", "--options", options, "slow", folder]
        subprocess.run(command, pass_fds=[device], check=True)
        threading.Thread(target=self.serve, args=(device,), daemon=True).start()

    def evict(self):
        """Drops the copy's pages from the cache, except those that a process has mapped."""
        with open(self.path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def remove(self):
        subprocess.run(["umount", "--lazy", self.folder], check=True)

    def serve(self, device):
        # Reading fails once the file system is unmounted.
        with contextlib.suppress(OSError):
            while True:
                request = os.read(device, 1 << 16)
                _, opcode, number, node = HEADER.unpack_from(request)
                if opcode in (FORGET, BATCH_FORGET, INTERRUPT):
                    continue
                answer = self.answer(opcode, node, request[HEADER.size :])
                error, body = (-answer, b"") if isinstance(answer, int) else (0, answer)
                # The caller may have been killed meanwhile.
                with contextlib.suppress(FileNotFoundError):
                    os.write(device, struct.pack("IiQ", 16 + len(body), error, number) + body)
        os.close(device)

    def answer(self, opcode, node, arguments):
        """Returns the body of the reply, or an error number."""
        if opcode == INIT:
            return struct.pack("IIII4xI", 7, 22, READAHEAD, 0, 4096)
        if opcode == LOOKUP:
            # A debug build looks for its libraries beside itself.
            if arguments.rstrip(b"\0") != self.path.name.encode():
                return errno.ENOENT
            return struct.pack("Q8xQQ8x", FILE, VALID_SECONDS, VALID_SECONDS) + self.attributes(FILE)
        if opcode == GETATTR:
            return struct.pack("Q8x", VALID_SECONDS) + self.attributes(node)
        if opcode == OPEN:
            return struct.pack("8xI4x", KEEP_CACHE)
        if opcode == READ:
            offset, size = struct.unpack_from("8xQI", arguments)
            self.reads += 1
            time.sleep(self.delay)
            return self.content[offset : offset + size]
        return errno.ENOSYS

    def attributes(self, node):
        """struct fuse_attr with inode, size, mode and link count."""
        mode = (stat.S_IFDIR if node == ROOT else stat.S_IFREG) | 0o755
        return struct.pack("QQ44xII20x", node, len(self.content), mode, 1)
