// Prepares two kinds of injected errors: a write that stores only its first part, and a sync that fails and loses data.
// docs/faults.md#power-cuts says why Linux allows each outcome, and orders.h carries them out.
//
// Both need to know the file and the bytes of the held call. Both are also safe only while no other thread is changing
// a file, so this file tracks the calls that the interceptor has let pass and that may not have returned yet.

// MAX_BUSY limits the tracked threads, MAX_REPORTED the descriptors that have got the error of a sync, and MAX_PARTS
// the buffers of a writev.
enum { PAGE_BYTES = 4096, MAX_BUSY = 1024, MAX_REPORTED = 1024, MAX_PARTS = 1024 };

// RWF_APPEND of pwritev2(2), and S_IFMT and S_IFREG of inode(7).
enum { RWF_APPEND_FLAG = 0x10, FILE_TYPE_MASK = 0170000, REGULAR_FILE = 0100000 };

static void sleep_ms(long ms) {
  sys(nanosleep, &(struct timespec){.tv_nsec = ms * 1000000});
}

// Opens /proc/THREAD/ENTRY, with the number of a descriptor at its end unless that is negative.
static long open_proc_file(int thread, const char *entry, int file, int flags) {
  Text path;
  set_proc_path(&path, thread, entry);
  if (file >= 0) append_number(&path, file);
  long opened = sys(openat, proc_folder, path.bytes, flags);

  if (opened != -EACCES && opened != -EPERM) return opened;
  act_as_owner_of(thread);
  return sys(openat, proc_folder, path.bytes, flags);
}

// Reads the beginning of a file that `open_proc_file` opens. Returns 0 or the negative errno.
static long read_proc_file(Text *content, int thread, const char *entry, int file) {
  long opened = open_proc_file(thread, entry, file, O_RDONLY);
  long count = opened < 0 ? opened : sys(read, opened, content->bytes, PATH_MAX - 1);
  if (opened >= 0) sys(close, opened);
  truncate_text(content, count < 0 ? 0 : count);
  return count < 0 ? count : 0;
}

// Parses the number that follows the first occurrence of `label`. Returns 0 if there is none.
static long number_after(const Text *content, const char *label, int base) {
  long number = 0;
  for (const char *cursor = skip_past(content->bytes, label); cursor && is_digit(*cursor); cursor++)
    number = number * base + *cursor - '0';
  return number;
}

// The id of the process to which a thread belongs.
static long process_of(int thread) {
  Text status;
  read_proc_file(&status, thread, "/status", -1);
  return number_after(&status, "Tgid:\t", 10) ?: thread;
}

// The file of a call whose first argument is a descriptor.
typedef struct {
  struct stat stats;
  long position, flags;
} File;

static bool find_file(File *file, const Request *request) {
  long opened = open_proc_file(request->pid, "/fd/", argument(request, 1), O_PATH);
  if (opened < 0) return false;
  long result = sys(fstat, opened, &file->stats);
  sys(close, opened);

  Text info;
  if (result < 0 || read_proc_file(&info, request->pid, "/fdinfo/", argument(request, 1)) < 0) return false;

  file->position = number_after(&info, "pos:\t", 10);
  file->flags = number_after(&info, "flags:\t", 8);
  return true;
}

static bool is_regular(const File *file) {
  return (file->stats.st_mode & FILE_TYPE_MASK) == REGULAR_FILE;
}

// The range of a write in its file. A short write would end at `cut`, which is 0 if this write cannot be short.
typedef struct {
  long start, cut, end;
} Write;

// Chooses where a short write ends, or returns 0 if this write cannot be short. A full disk ends a write between two
// pages. Only a write that extends its file is cut within a page, as a limit on the file's size would do. So a small
// overwrite of existing bytes stays atomic, as programs may assume.
static long short_write_end(long start, long end, const File *file) {
  // If the write crosses boundaries between pages, take the middle one.
  long first = start / PAGE_BYTES + 1;
  long last = (end - 1) / PAGE_BYTES;
  if (first <= last) return (first + last) / 2 * PAGE_BYTES;

  // Otherwise take the middle of the bytes that extend the file. A write with O_DIRECT is not cut, because direct I/O
  // could not stop within a page.
  long from = start > file->stats.st_size ? start : file->stats.st_size;
  return end - from < 2 || file->flags & O_DIRECT ? 0 : (from + end) / 2;
}

// Works out where a call would write. All fields are zero unless it is a write from memory to a regular file.
static Write measure_write(const Request *request) {
  int number = request->data.nr;
  bool has_parts = number == __NR_writev || number == __NR_pwritev || number == __NR_pwritev2;
  File file;
  if (!has_parts && number != __NR_write && number != __NR_pwrite64) return (Write){0};
  if (!find_file(&file, request) || !is_regular(&file)) return (Write){0};

  long bytes = has_parts ? 0 : argument(request, 3);
  if (has_parts) {
    static struct iovec parts[MAX_PARTS];
    long count = read_memory(request->pid, argument(request, 2), parts, sizeof parts) / sizeof *parts;
    for (long index = 0; index < count && index < argument(request, 3); index++) bytes += parts[index].iov_len;
  }

  bool has_offset = number != __NR_write && number != __NR_writev && argument(request, 4) >= 0;
  bool appends = file.flags & O_APPEND || (number == __NR_pwritev2 && argument(request, 6) & RWF_APPEND_FLAG);
  long start = file.position;
  if (appends) start = file.stats.st_size;
  else if (has_offset) start = argument(request, 4);
  return (Write){start, short_write_end(start, start + bytes, &file), start + bytes};
}

// Sets RLIMIT_FSIZE of a process, and returns the old limit or the negative errno. LONG_MAX stands for no limit.
static long set_file_size_limit(int process, long bytes) {
  // In a container, root may change a limit only while it has the real ids of that process.
  long user = sys(getuid, 0);
  long group = sys(getgid, 0);
  Text status;
  read_proc_file(&status, process, "/status", -1);
  sys(setresgid, number_after(&status, "Gid:\t", 10), -1, -1);
  sys(setresuid, number_after(&status, "Uid:\t", 10), -1, -1);

  struct rlimit64 old = {0};
  long result = sys(prlimit64, process, RLIMIT_FSIZE, NULL, &old);
  struct rlimit64 limit = {bytes == __LONG_MAX__ ? RLIM64_INFINITY : (__u64)bytes, old.rlim_max};
  if (result == 0) result = sys(prlimit64, process, RLIMIT_FSIZE, &limit);

  sys(setresuid, user, -1, -1);
  sys(setresgid, group, -1, -1);
  if (result < 0) return result;
  return old.rlim_cur > __LONG_MAX__ ? __LONG_MAX__ : (long)old.rlim_cur;
}

// The threads whose last call changed a file and may still be under way, each with the number of that call.
static struct { int thread, number; } busy_threads[MAX_BUSY];

static int busy_count;
// Set for good if the table has overflowed. No short write or loss of data is injected after that.
static bool has_lost_track;

static void forget_thread(int thread) {
  for (int index = 0; index < busy_count; index++)
    if (busy_threads[index].thread == thread) busy_threads[index] = busy_threads[--busy_count];
}

// Forgets each busy thread that is gone or sleeps in another call. A running thread stays in the table, because the
// kernel does not tell which call it is in.
static void forget_returned_threads(void) {
  for (int index = busy_count - 1; index >= 0; index--) {
    Text state;
    long result = read_proc_file(&state, busy_threads[index].thread, "/syscall", -1);
    bool is_elsewhere = result == 0 && !skip_prefix(state.bytes, "running") &&
                        (state.bytes[0] == '-' || number_after(&state, "", 10) != busy_threads[index].number);
    if (is_elsewhere || result == -ENOENT || result == -ESRCH) busy_threads[index] = busy_threads[--busy_count];
  }
}

// Records that a thread is being let into a call that changes a file.
static void note_busy(const Request *request) {
  if (busy_count == MAX_BUSY && !has_lost_track) forget_returned_threads();
  if (busy_count == MAX_BUSY) has_lost_track = true;
  else {
    busy_threads[busy_count].thread = request->pid;
    busy_threads[busy_count].number = request->data.nr;
    busy_count++;
  }
}

// Whether the thread's process may have a writable, shared mapping of this file. A write to a mapping makes no system
// call, so the interceptor cannot stop it.
static bool may_have_mapped(int thread, const File *file) {
  long maps = open_proc_file(thread, "/maps", -1, O_RDONLY);
  if (maps < 0) return true;

  Text line, inode;
  set_text(&inode, " ");
  append_number(&inode, file->stats.st_ino);
  append_text(&inode, " ");
  truncate_text(&line, 0);

  // Look for a line of proc_pid_maps(5) that is a writable shared mapping, and has the file's inode.
  bool is_mapped = false;
  char chunk[PAGE_BYTES];
  for (long count; (count = sys(read, maps, chunk, sizeof chunk)) > 0;)
    for (char *cursor = chunk; cursor < chunk + count; cursor++) {
      append_byte(&line, *cursor);
      if (*cursor != '\n') continue;
      is_mapped |= skip_past(line.bytes, "w-s ") && skip_past(line.bytes, inode.bytes);
      truncate_text(&line, 0);
    }

  sys(close, maps);
  return is_mapped;
}

// The file whose sync has failed. `error` is 0 until one has. `reported_to` lists the descriptors that have got the
// error, each with its process in the upper 32 bits.
static struct {
  unsigned long device, inode;
  int error, reported_count;
  long reported_to[MAX_REPORTED];
} failed_sync;

// Records this sync as the failed one, so that the data of its file may be dropped. Returns false if that is not safe,
// for example because the node could change the file through a mapping, which the interceptor does not see.
static bool mark_sync_failed(const Request *request) {
  File file;
  if (request->data.nr != __NR_fsync && request->data.nr != __NR_fdatasync) return false;
  if (failed_sync.error || !find_file(&file, request) || !is_regular(&file)) return false;
  if (file.flags & O_DIRECT || may_have_mapped(request->pid, &file)) return false;

  failed_sync.device = file.stats.st_dev;
  failed_sync.inode = file.stats.st_ino;
  failed_sync.error = EIO;
  return true;
}

// Returns the error that a sync must get, or 0. Linux reports a failed writeback once to each open file, and this does
// the same. A sync that was held at the same time as the failed one (`has_waited`) gets the error even if its
// descriptor has had it before.
static int error_of_sync(const Request *request, bool has_waited) {
  int number = request->data.nr;
  File file;
  if (!failed_sync.error || (number != __NR_fsync && number != __NR_fdatasync && number != __NR_syncfs)) return 0;
  if (!find_file(&file, request)) return failed_sync.error;
  if (file.stats.st_dev != failed_sync.device || (number != __NR_syncfs && file.stats.st_ino != failed_sync.inode))
    return 0;

  long descriptor = process_of(request->pid) << 32 | (unsigned)argument(request, 1);
  for (int index = 0; index < failed_sync.reported_count; index++)
    if (failed_sync.reported_to[index] == descriptor) return has_waited ? failed_sync.error : 0;
  if (failed_sync.reported_count < MAX_REPORTED) failed_sync.reported_to[failed_sync.reported_count++] = descriptor;
  return failed_sync.error;
}
