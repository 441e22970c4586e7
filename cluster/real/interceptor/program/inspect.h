// Looks into the thread that made a reported call: its memory, its descriptors and the paths that it names.
//
// The kernel reports only the raw arguments of a call. The rest is read from /proc/THREAD while the thread waits.
// Nothing is cached, because a descriptor can be a socket in one call and a file in the next.

// A call that the kernel has reported. Its `pid` is the id of the calling thread.
typedef struct seccomp_notif Request;

// An argument of the call. Positions count from 1.
static long argument(const Request *request, int position) {
  return request->data.args[position - 1];
}

// A descriptor of /proc.
static int proc_folder;
// The real paths of the node's data directory, and of its standard output and standard error.
static Text data_directory, log_files[2];
// Whether the kernel has refused a look into the calling thread.
static bool is_denied;

// Passes the result of a system call through, and sets `is_denied` if it is a refusal.
static long note_denial(long result) {
  is_denied |= result == -EACCES || result == -EPERM;
  return result;
}

// Sets `path` to "THREAD/ENTRY", which is relative to /proc. Thread 0 stands for the interceptor itself.
static void set_proc_path(Text *path, int thread, const char *entry) {
  set_text(path, thread ? "" : "self");
  if (thread) append_number(path, thread);
  append_text(path, entry);
}

// Sets `found` to the path of a thread's open file. Returns false if there is none.
static bool resolve_descriptor(Text *found, int thread, unsigned file) {
  Text link;
  set_proc_path(&link, thread, "/fd/");
  append_number(&link, file);
  long length = note_denial(sys(readlinkat, proc_folder, link.bytes, found->bytes, PATH_MAX - 1));
  truncate_text(found, length < 0 ? 0 : length);

  return length > 0;
}

// Sets `found` to the real path of a folder, without a slash at its end. Returns 0 or the negative errno.
static long resolve_folder(Text *found, const char *path) {
  long folder = note_denial(sys(openat, proc_folder, path, O_PATH | O_DIRECTORY));
  if (folder < 0) return folder;
  resolve_descriptor(found, 0, folder);
  if (found->length == 1) truncate_text(found, 0);
  return sys(close, folder);
}

// Call this before the node starts. The node inherits the interceptor's standard output and standard error.
static void remember_paths(const char *data) {
  check_or_exit(resolve_folder(&data_directory, data), "find the data directory");
  for (int index = 0; index < COUNT(log_files); index++) resolve_descriptor(&log_files[index], 0, index + 1);
}

// Copies memory of a thread. Returns the number of bytes that could be read.
static int read_memory(int thread, long address, void *to, long bytes) {
  Text path;
  set_proc_path(&path, thread, "/mem");
  long memory = note_denial(sys(openat, proc_folder, path.bytes, O_RDONLY));
  if (memory < 0) return 0;
  long count = sys(pread64, memory, to, bytes, address);
  sys(close, memory);
  return count < 0 ? 0 : count;
}

// Sets `found` to the real path of the file that a path argument names. The file need not exist, but its folder must.
// The two positions are those of the arguments with the folder's descriptor (or 0) and with the path.
static bool resolve_path_argument(Text *found, const Request *request, int file_position, int path_position) {
  Text raw_path, proc_path;
  truncate_text(&raw_path, read_memory(request->pid, argument(request, path_position), raw_path.bytes, PATH_MAX - 1));
  if (!raw_path.bytes[0]) return false;

  // Reach the file through the links in /proc, because the thread may have another root and working directory.
  int folder = file_position ? argument(request, file_position) : AT_FDCWD;
  if (raw_path.bytes[0] == '/') set_proc_path(&proc_path, request->pid, "/root");
  else if (folder == AT_FDCWD) set_proc_path(&proc_path, request->pid, "/cwd");
  else {
    set_proc_path(&proc_path, request->pid, "/fd/");
    append_number(&proc_path, folder);
  }

  append_text(&proc_path, "/");
  append_text(&proc_path, raw_path.bytes);

  // Resolve only the folder, and then put the last name back.
  while (proc_path.bytes[proc_path.length - 1] == '/') truncate_text(&proc_path, proc_path.length - 1);
  char *slash = proc_path.bytes + proc_path.length;
  while (*slash != '/') slash--;
  *slash = 0;
  if (resolve_folder(found, proc_path.bytes) < 0) return false;
  append_text(found, "/");
  append_text(found, slash + 1);
  return true;
}

static bool exists(const Text *path) {
  struct stat stats;
  return sys(newfstatat, AT_FDCWD, path->bytes, &stats, AT_SYMLINK_NOFOLLOW) == 0;
}

// Many images start as root and then change to another user. In a container, root may look into a process only with the
// file system ids of that process's user, so the interceptor takes them.
static void act_as_owner_of(int thread) {
  Text path;
  struct stat stats;
  set_proc_path(&path, thread, "");
  if (sys(newfstatat, proc_folder, path.bytes, &stats) < 0) return;

  sys(setfsgid, stats.st_gid);
  sys(setfsuid, stats.st_uid);
}
