// Decides whether a reported call is a crash point, and gives the point its name, such as "write wal/#.log".
//
// A call is a crash point if it changes or reads a file below the node's data directory, or writes a line to its log.
// Each function here writes the name to `point`, and returns the kind of the point or NO_POINT. names.h has the rules
// that keep a name the same in all runs.

// The real name of the file of the latest point, relative to the data directory.
static Text file_of_point;

static __u64 mount_of(const char *path) {
  struct statx stats = {0};
  sys(statx, AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_MNT_ID, &stats);
  return stats.stx_mnt_id;
}

// Whether a file of a container is on a writable volume. The engine itself mounts some files into /etc.
static bool is_on_volume(const char *path) {
  enum { W_OK = 2 };
  if (skip_prefix(path, "/etc/") || mount_of(path) == mount_of("/")) return false;
  return sys(faccessat, AT_FDCWD, path, W_OK) != -EROFS;
}

// Names a call on the file at `path`, unless that is outside the data directory or has been removed.
static PointKind name_file_point(Text *point, PointKind kind, const Text *path) {
  const char *rest = skip_prefix(path->bytes, data_directory.bytes);
  if (!rest || (*rest && *rest != '/') || skip_past(rest, " (deleted)")) return NO_POINT;
  // If the data directory is the root, the kernel's own file systems are below it, but hold no data.
  if (data_directory.length == 0 &&
      (skip_prefix(rest, "/dev/") || skip_prefix(rest, "/proc/") || skip_prefix(rest, "/sys/")))
    return NO_POINT;
  // The program and its libraries are then below it too, and reading them is no access to data.
  if (data_directory.length == 0 && is_reading(kind) && !is_on_volume(path->bytes)) return NO_POINT;

  set_text(&file_of_point, rest[0] && rest[1] ? rest + 1 : ".");
  set_text(point, kind_names[kind]);
  append_path_pattern(point, file_of_point.bytes);
  return kind;
}

// Names a write to the log after the first words of its first line.
static PointKind name_log_point(Text *point, const Request *request) {
  // The buffers of the call: one for write, the first few for writev, and none for any other call.
  struct iovec parts[8] = {{(void *)argument(request, 2), argument(request, 3)}};
  unsigned long count = request->data.nr == __NR_write;
  if (request->data.nr == __NR_writev) {
    count = read_memory(request->pid, argument(request, 2), parts, sizeof parts) / sizeof *parts;
    if (count > request->data.args[2]) count = request->data.args[2];
  }

  Text line;
  truncate_text(&line, 0);
  for (struct iovec *part = parts; part < parts + count; part++) {
    size_t room = MAX_LINE_BYTES - line.length;
    size_t bytes = part->iov_len < room ? part->iov_len : room;
    truncate_text(&line,
                  line.length + read_memory(request->pid, (long)part->iov_base, line.bytes + line.length, bytes));
  }

  const char *second = skip_past(line.bytes, "\n");
  if (second) truncate_text(&line, second - line.bytes);
  set_text(point, kind_names[LOG]);
  return append_log_words(point, line.bytes) ? LOG : NO_POINT;
}

// The flags of open(2) that describe a call of the kind CREATE. A call that makes a link counts as O_CREAT | O_EXCL.
static long open_flags(const Request *request, const FileCall *call) {
  long flags = call->flags ? argument(request, call->flags) : O_CREAT | O_EXCL;
  if (call->number == __NR_openat2) read_memory(request->pid, argument(request, 3), &flags, sizeof flags);
#ifdef __NR_creat
  if (call->number == __NR_creat) flags = O_CREAT | O_TRUNC;
#endif
  return flags;
}

// Names any reported call. A call that can have no effect, such as the removal of a missing file, is no crash point.
static PointKind classify_call(Text *point, const Request *request) {
  const FileCall *call = file_calls;
  while (call->number != request->data.nr) call++;
  Text path, old_path;

  if (!call->path) {
    if (!resolve_descriptor(&path, request->pid, argument(request, call->file))) return NO_POINT;
    if (strings_equal(path.bytes, log_files[0].bytes) || strings_equal(path.bytes, log_files[1].bytes))
      return is_reading(call->kind) ? NO_POINT : name_log_point(point, request);
    return name_file_point(point, call->kind, &path);
  }

  if (!resolve_path_argument(&path, request, call->file, call->path)) return NO_POINT;
  if (call->kind == RENAME) {
    if (!resolve_path_argument(&old_path, request, call->old_file, call->old_path) || !exists(&old_path))
      return NO_POINT;
    return name_file_point(point, RENAME, &path) ?: name_file_point(point, RENAME, &old_path);
  }

  if (call->kind != CREATE) {
    // A mkdir changes something only if the path does not exist, and the other calls only if it does.
    bool changes_nothing = exists(&path) == (call->kind == MKDIR);
    return changes_nothing ? NO_POINT : name_file_point(point, call->kind, &path);
  }

  long flags = open_flags(request, call);
  if (flags & O_PATH) return NO_POINT;
  if (!exists(&path)) return flags & O_CREAT ? name_file_point(point, CREATE, &path) : NO_POINT;
  if (flags & O_EXCL) return NO_POINT;
  return name_file_point(point, flags & O_TRUNC ? TRUNCATE : OPEN, &path);
}

// Like `classify_call`, but tries again as the thread's user if the kernel refuses, and limits the name's length.
static PointKind name_point(Text *point, const Request *request) {
  is_denied = false;
  PointKind kind = classify_call(point, request);
  if (is_denied) {
    act_as_owner_of(request->pid);
    is_denied = false;
    kind = classify_call(point, request);
  }

  if (kind != NO_POINT && point->length > MAX_POINT_BYTES) truncate_text(point, MAX_POINT_BYTES);
  return kind;
}
