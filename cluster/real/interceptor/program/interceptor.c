// The interceptor: runs a node's program as its child, and stops it at crash points. ../contract.ts explains the idea.
//
//   interceptor FOLDER DATA_DIRECTORY PROGRAM ARGUMENTS...
//
// The child installs a seccomp filter (calls.h) before it executes the program. From then on, each file call of the
// node waits until the interceptor has received and answered it (seccomp_unotify(2)). The interceptor names the call
// (points.h), and then lets it go on, holds it, or makes it fail (serve.h). It is the node's parent, because many
// kernels let only an ancestor read the memory of a process.
//
// The interceptor can also give the node a clock of its own, and hold single threads of it (tracer.h).
//
// Minos (../node-interceptor.ts) controls it with lines of text on the socket FOLDER/orders; orders.h lists them. This
// file has the start: it connects to Minos, and starts the child and its helpers.
#include "base.h"
#include "names.h"
#include "calls.h"
#include "inspect.h"
#include "points.h"
#include "handlers.h"
#include "errors.h"
#ifdef __x86_64__
#include "tracer.h"
#endif
#include "orders.h"
#include "serve.h"

// Connects to a socket of Minos. The address may have only 108 bytes, and the path through /proc is always short.
static int connect_to(int folder, const char *name) {
  Text path;
  set_text(&path, "/proc/self/fd/");
  append_number(&path, folder);
  append_text(&path, name);

  struct sockaddr_un address = {.sun_family = AF_UNIX};
  memcpy(address.sun_path, path.bytes, path.length);

  int socket = check_or_exit(sys(socket, AF_UNIX, SOCK_STREAM | O_CLOEXEC), "open a socket");
  check_or_exit(sys(connect, socket, &address, sizeof address), "reach Minos");
  return socket;
}

// Sends a descriptor over a socket (SCM_RIGHTS in unix(7)). The structures are `cmsghdr` and `msghdr`.
//
// This is used for the listener, the descriptor through which the filtered calls arrive. When its last copy closes, all
// those calls fail with ENOSYS. So a copy is sent to a socket that Minos never reads, where it stays open. If the
// interceptor then dies before the node, the node's calls only wait.
static long send_descriptor(int socket, int file) {
  struct {
    size_t length;
    int level, type, file;
  } rights = {sizeof(size_t) + 3 * sizeof(int), SOL_SOCKET, SCM_RIGHTS, file};

  struct {
    long no_address[2];
    struct iovec *parts;
    size_t part_count;
    void *control;
    size_t control_bytes, flags;
  } message = {{0}, &(struct iovec){"", 1}, 1, &rights, sizeof rights, 0};

  return sys(sendmsg, socket, &message, MSG_NOSIGNAL);
}

// Executes a program, and searches PATH for it as execvp(3) does. Returns only after a failure, with the negative
// errno.
static long execute(char **arguments, char **inherited) {
  int count = 0;
  const char *folders = "/usr/local/bin:/usr/bin:/bin";
  for (; inherited[count]; count++) folders = skip_prefix(inherited[count], "PATH=") ?: folders;

  char *environment[count + 2];
  memcpy(environment, inherited, count * sizeof *inherited);
  // Some releases of Node.js would write through io_uring, which no filter sees. This variable turns that off.
  environment[count] = watches_files || has_clock ? "UV_USE_IO_URING=0" : NULL;
  environment[count + 1] = NULL;

  if (skip_past(arguments[0], "/")) return sys(execve, arguments[0], arguments, environment);
  long error = -ENOENT;
  do {
    Text path;
    truncate_text(&path, 0);
    while (*folders && *folders != ':') append_byte(&path, *folders++);
    if (path.length > 0) append_text(&path, "/");
    append_text(&path, arguments[0]);
    long result = sys(execve, path.bytes, arguments, environment);
    if (result != -ENOENT) error = result;
  } while (*folders++);
  return error;
}

// Starts the sentinel, a helper process under the node's filter, and returns its pid. An interrupted call is noticed
// only when the next call arrives (see `notice_interruptions`), but a program may exit without making another. So the
// sentinel waits for the child's end, and then makes one dummy call.
static long start_sentinel(void) {
  long pid = sys(clone, CLONE_FILES | CLONE_PARENT | SIGCHLD);

  if (pid != 0) return pid;
  sys(prctl, PR_SET_PDEATHSIG, SIGKILL);
  unsigned long wake_up = 1UL << (SIGCONT - 1);
  while (!shared->has_child_ended) sys(rt_sigtimedwait, &wake_up, NULL, NULL, sizeof wake_up);
  sys(write, -1);
  return sys(exit_group, 0);
}

// The child calls this to install the filters. Returns false after an error, which it leaves in `shared`.
static bool enter_filters(int keeper_socket) {
  if (watches_files) {
    long file_listener = install_file_filter(awaits_read());
    shared->listener = file_listener;
    if (file_listener < 0) return false;

    // A call and its answer each wake the other side, which is much cheaper on the same processor. Linux refuses this
    // before 6.6, and then only misses the saving.
    sys(ioctl, file_listener, SECCOMP_IOCTL_NOTIF_SET_FLAGS, SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP);

    long sent = send_descriptor(keeper_socket, shared->listener);
    shared->deposit = sent;
    if (sent < 0) return false;

    shared->sentinel = start_sentinel();
  }
#ifdef __x86_64__
  if (needs_tracer()) shared->clock = enter_tracer(tracer, is_ptrace_lent);
#endif
  return shared->clock == 0;
}

// Starts the node's program. Until the child executes it, the two share their descriptors and the interceptor waits.
// That is how the listener, which the child creates, gets to the interceptor.
static void start_child(char **arguments, char **environment, int keeper_socket) {
  shared = (void *)check_or_exit(
      sys(mmap, NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1), "get memory");
#ifdef __x86_64__
  if (needs_tracer()) {
    int ends[2];
    check_or_exit(sys(pipe2, ends, O_CLOEXEC), "open a pipe");
    shared->listener = ends[0];
    tracer = start_tracer(environment, ends[1]);
  }
#endif

  child = check_or_exit(sys(clone, CLONE_FILES | CLONE_VFORK | SIGCHLD), "start a process");
  if (child == 0) {
    if (enter_filters(keeper_socket)) {
      block_signals(0);
      shared->execution = execute(arguments, environment);
    }
    sys(exit_group, 1);
  }

  listener = check_or_exit(shared->listener, "install a seccomp filter with a listener");
  check_or_exit(shared->deposit, "hand the listener to Minos");
  sentinel = check_or_exit(shared->sentinel, "start a process");
  check_or_exit(shared->clock, "trace the node for its clock");
  check_or_exit(shared->execution, "execute the node's program");
  // An older kernel refuses this, and is only slower.
  sys(ioctl, listener, SET_LISTENER_FLAGS, WAKE_ON_SAME_CORE);
}

// The entry point. The initial stack holds the number of arguments, the arguments, a null pointer and the environment.
void begin(long *stack) {
  long count = stack[0];
  char **arguments = (char **)(stack + 1);
  check_or_exit(count < 4 ? -EINVAL : 0, "start without a command");

  unsigned long all = ~0UL;
  block_signals(all);
  signals = check_or_exit(sys(signalfd4, -1, &all, sizeof all, SFD_CLOEXEC | SFD_NONBLOCK), "take signals");
  // Processes of the node that lose their parent become children of the interceptor, which stays their ancestor.
  sys(prctl, PR_SET_CHILD_SUBREAPER, 1);

  int folder = check_or_exit(sys(openat, AT_FDCWD, arguments[1], O_PATH | O_CLOEXEC), "open its folder");
  minos_socket = connect_to(folder, "/orders");
  while (!is_started) receive_request();
  proc_folder = check_or_exit(sys(openat, AT_FDCWD, "/proc", O_PATH | O_CLOEXEC), "open /proc");
  if (watches_files) remember_paths(arguments[2]);

  start_child(arguments + 3, arguments + count + 1, connect_to(folder, "/safe"));
  serve();
  sys(exit_group, 0);
}
