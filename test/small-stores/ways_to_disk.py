"""No store. It writes blocks to a log in one of many ways, and prints when each write began and ended.
Arguments: FOLDER WAY. The output is a JSON list of pairs, in milliseconds of the monotonic clock."""
import ctypes, json, mmap, os, platform, struct, sys, threading, time

BLOCK, COUNT = 4096, 24
folder, way = sys.argv[1:]
libc = ctypes.CDLL(None, use_errno=True)
block = mmap.mmap(-1, BLOCK)
block.write(b"x" * BLOCK)


def opened(name, flags=0):
    return os.open(os.path.join(folder, name), os.O_RDWR | os.O_CREAT | flags)


def address_of(buffer):
    return ctypes.addressof(ctypes.c_char.from_buffer(buffer))


def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def system_call(number, *arguments):
    return checked(libc.syscall(*map(ctypes.c_long, (number, *arguments))))


def aio_write(descriptor, offset):
    """One write through Linux's native AIO. linux/aio_abi.h has the layouts."""
    setup, submit, get_events = (206, 209, 208) if platform.machine() == "x86_64" else (0, 2, 4)
    if not hasattr(aio_write, "context"):
        aio_write.context = ctypes.c_ulong()
        system_call(setup, 1, ctypes.addressof(aio_write.context))

    request = bytearray(struct.pack("16x HhI QQq 16x", 1, 0, descriptor, address_of(block), BLOCK, offset))
    requests = bytearray(struct.pack("Q", address_of(request)))
    event = bytearray(32)
    system_call(submit, aio_write.context.value, 1, address_of(requests))
    system_call(get_events, aio_write.context.value, 1, 1, address_of(event), 0)
    assert struct.unpack("16x q 8x", event) == (BLOCK,)


class Ring:
    """An io_uring with room for one request. linux/io_uring.h has the layouts."""

    def __init__(self):
        parameters = bytearray(120)
        self.descriptor = system_call(425, 1, address_of(parameters))
        _, self.submitted_tail = struct.unpack_from("II", parameters, 40)
        self.completed_head, _, _, _, _, self.completions = struct.unpack_from("6I", parameters, 80)
        self.rings = mmap.mmap(self.descriptor, BLOCK)
        self.request = mmap.mmap(self.descriptor, 64, offset=0x10000000)
        self.count = 0

    def run(self, opcode, descriptor, offset=0, address=0, length=0):
        self.request[:] = struct.pack("B3x i QQI 36x", opcode, descriptor, offset, address, length)
        struct.pack_into("I", self.rings, self.submitted_tail, self.count + 1)
        system_call(426, self.descriptor, 1, 1, 1, 0, 0)
        assert struct.unpack_from("8x i", self.rings, self.completions + 16 * (self.count % 2)) == (length,)
        self.count += 1
        struct.pack_into("I", self.rings, self.completed_head, self.count)


# The log is read, as after a restart, and then filled with zeros, so that no write has to change its metadata.
log = opened("log")
os.read(log, BLOCK)
os.pwrite(log, bytes(BLOCK * COUNT), 0)
os.fsync(log)
os.posix_fadvise(log, 0, 0, os.POSIX_FADV_DONTNEED)
text_log = opened("text.log", os.O_APPEND)
ring = Ring() if "io_uring" in way else None
mapping = mmap.mmap(log, BLOCK * COUNT) if "mmap" in way else None

# A way is a list of steps with commas between them. Words such as O_DIRECT name the flags with which the log is opened.
flags = [word for word in way.replace(",", " ").split() if word.startswith("O_")]
log = opened("log", sum(getattr(os, flag) for flag in flags))
steps = {
    "write": lambda offset: os.pwrite(log, block, offset),
    "RWF_DSYNC write": lambda offset: os.pwritev(log, [block], offset, os.RWF_DSYNC),
    "mmap write": lambda offset: mapping.__setitem__(offset, 1),
    "AIO write": lambda offset: aio_write(log, offset),
    "io_uring write": lambda offset: ring.run(23, log, offset, address_of(block), BLOCK),
    "io_uring fsync": lambda offset: ring.run(3, log),
    "fsync": lambda offset: os.fsync(log),
    "fdatasync": lambda offset: os.fdatasync(log),
    "msync": lambda offset: mapping.flush(),
    "syncfs": lambda offset: checked(libc.syncfs(log)),
    "sync_file_range": lambda offset: checked(libc.sync_file_range(log, ctypes.c_long(offset), ctypes.c_long(BLOCK), 7)),
    "fadvise": lambda offset: os.posix_fadvise(log, 0, 0, os.POSIX_FADV_DONTNEED),
    "fsync of every eighth": lambda offset: offset // BLOCK % 8 == 7 and os.fsync(log),
    "fsync of a text log": lambda offset: (os.write(text_log, b"line\n"), os.fsync(text_log)),
    "fsync of the folder": lambda offset: os.fsync(os.open(folder, os.O_RDONLY)),
    # Four writers meet, and one of them syncs for all.
    "group commit": lambda offset: group.wait(),
}
group = threading.Barrier(4, action=lambda: os.fdatasync(log))
writers = group.parties if "group commit" in way else 1
times = []


def write_blocks(first):
    for index in range(first, COUNT, writers):
        time.sleep(0.005)
        began = time.monotonic()
        for step in way.split(", "):
            steps[" ".join(word for word in step.split() if word not in flags)](index * BLOCK)
        times.append([began * 1000, time.monotonic() * 1000])


threads = [threading.Thread(target=write_blocks, args=(first,)) for first in range(writers)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
print(json.dumps(times))
