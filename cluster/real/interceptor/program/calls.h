// The system calls that can be crash points, and the seccomp filter that makes the kernel report them.
//
// The filter sees only the number and the arguments of a call, so it reports every write, even one to a socket.
// points.h then decides whether a reported call is a crash point.
//
// A program reads its sockets all the time, and a filter can never be removed. So reads and listings are reported only
// in a life of the node that begins with an order for one of them. Opens are rare, and are always reported.

// What a call does. `kind_names` has the word with which the name of such a crash point begins.
typedef enum {
  NO_POINT, WRITE, SYNC, TRUNCATE, ALLOCATE, CREATE, RENAME, UNLINK, MKDIR, LOG, OPEN, READ, LIST
} PointKind;

static const char *const kind_names[] = {"",        "write ", "sync ", "truncate ", "allocate ", "create ", "rename ",
                                         "unlink ", "mkdir ", "log ",  "open ",     "read ",     "list "};

static bool is_reading(PointKind kind) {
  return kind == OPEN || kind == READ || kind == LIST;
}

enum { MAX_POINT_BYTES = 200, MAX_LINE_BYTES = 512 };

// Where a system call has its arguments. The fields after `kind` are positions, counted from 1; 0 means "none".
typedef struct {
  int number;
  PointKind kind;
  // The descriptor of the file. If the call also has a path, this is the folder to which the path is relative.
  char file;
  char path;
  // The flags of an open. They decide whether the call creates its file, truncates it, or only opens it.
  char flags;
  // The same as `file` and `path`, for the source of a rename.
  char old_file, old_path;
} FileCall;

static const FileCall file_calls[] = {
    {__NR_write, WRITE, .file = 1},
    {__NR_writev, WRITE, .file = 1},
    {__NR_pwrite64, WRITE, .file = 1},
    {__NR_pwritev, WRITE, .file = 1},
    {__NR_pwritev2, WRITE, .file = 1},
    {__NR_sendfile, WRITE, .file = 1},
    {__NR_splice, WRITE, .file = 3},
    {__NR_copy_file_range, WRITE, .file = 3},
    {__NR_fsync, SYNC, .file = 1},
    {__NR_fdatasync, SYNC, .file = 1},
    {__NR_syncfs, SYNC, .file = 1},
    {__NR_ftruncate, TRUNCATE, .file = 1},
    {__NR_truncate, TRUNCATE, .path = 1},
    {__NR_fallocate, ALLOCATE, .file = 1},
    {__NR_openat, CREATE, .file = 1, .path = 2, .flags = 3},
    {__NR_openat2, CREATE, .file = 1, .path = 2},
    {__NR_linkat, CREATE, .file = 3, .path = 4},
    {__NR_symlinkat, CREATE, .file = 2, .path = 3},
    {__NR_renameat, RENAME, .old_file = 1, .old_path = 2, .file = 3, .path = 4},
    {__NR_renameat2, RENAME, .old_file = 1, .old_path = 2, .file = 3, .path = 4},
    {__NR_unlinkat, UNLINK, .file = 1, .path = 2},
    {__NR_mkdirat, MKDIR, .file = 1, .path = 2},
    {__NR_read, READ, .file = 1},
    {__NR_readv, READ, .file = 1},
    {__NR_pread64, READ, .file = 1},
    {__NR_preadv, READ, .file = 1},
    {__NR_preadv2, READ, .file = 1},
    {__NR_getdents64, LIST, .file = 1},
    // This call is no crash point. It is reported only so that handlers.h sees which signal handlers are installed.
    {__NR_rt_sigaction, .kind = NO_POINT},
#ifdef __x86_64__
    {__NR_open, CREATE, .path = 1, .flags = 2},
    {__NR_creat, CREATE, .path = 1},
    {__NR_link, CREATE, .path = 2},
    {__NR_symlink, CREATE, .path = 2},
    {__NR_rename, RENAME, .old_path = 1, .path = 2},
    {__NR_unlink, UNLINK, .path = 1},
    {__NR_rmdir, UNLINK, .path = 1},
    {__NR_mkdir, MKDIR, .path = 1},
    {__NR_getdents, LIST, .file = 1},
#endif
};

// Each of these macros appends one instruction of classic BPF at `next`. A jump says how many instructions it skips.
#define LOAD(offset) *next++ = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset)
#define SKIP_IF(test, value, steps_if_true, steps_if_false) \
  *next++ = (struct sock_filter)BPF_JUMP(BPF_JMP | test, value, steps_if_true, steps_if_false)
#define RETURN(action) *next++ = (struct sock_filter)BPF_STMT(BPF_RET, action)

// Installs the filter for this process and its descendants. Returns the listener, the descriptor from which the
// reported calls are received, or the negative errno.
static long install_file_filter(bool watches_reads) {
  struct sock_filter steps[5 + 2 * COUNT(file_calls)];
  struct sock_filter *next = steps;

  // Calls of another architecture, such as those of a 32-bit program, have other numbers and are not reported.
  LOAD(offsetof(struct seccomp_data, arch));
  SKIP_IF(BPF_JEQ, OWN_ARCHITECTURE, 1, 0);
  RETURN(SECCOMP_RET_ALLOW);

  LOAD(offsetof(struct seccomp_data, nr));
  for (const FileCall *call = file_calls; call < file_calls + COUNT(file_calls); call++) {
    if (is_reading(call->kind) && !watches_reads) continue;
    SKIP_IF(BPF_JEQ, call->number, 0, 1);
    RETURN(SECCOMP_RET_USER_NOTIF);
  }
  RETURN(SECCOMP_RET_ALLOW);

  struct sock_fprog program = {next - steps, steps};
  sys(prctl, PR_SET_NO_NEW_PRIVS, 1);
  // With WAIT_KILLABLE_RECV, only SIGKILL ends the wait of a call that the interceptor has received, as on a real disk.
  long flags =
      SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  return sys(seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
}
