// Watches which signal handlers the node installs.
//
// A signal can interrupt a file call while that waits for the interceptor. The call then fails with EINTR if the
// handler lacks SA_RESTART. Minos needs to know whether any such handler exists; ../interruptions.ts says why.

// Sets `path` to the thread's executable, and returns the last part of that. Both are empty if it cannot be read.
static const char *executable_name(Text *path, int thread) {
  Text link;
  set_proc_path(&link, thread, "/exe");
  long length = sys(readlinkat, proc_folder, link.bytes, path->bytes, PATH_MAX - 1);
  truncate_text(path, length < 0 ? 0 : length);

  const char *name = path->bytes;
  while (skip_past(name, "/")) name = skip_past(name, "/");
  return name;
}

// Whether the thread runs a shell. The handlers of a shell do not matter, because a shell repeats its own interrupted
// calls, and its handlers are removed when it executes another program.
static bool is_shell(int thread) {
  Text path;
  const char *name = executable_name(&path, thread);
  return strings_equal(name, "sh") || strings_equal(name, "dash") || strings_equal(name, "bash") ||
         strings_equal(name, "busybox");
}

// For each signal: 0, or the thread that has installed a handler without SA_RESTART, or SEVERAL if more than one has.
static int handler_installers[65];

enum { SEVERAL = -1 };

// Looks at a call of sigaction, and returns whether `handler_installers` has changed.
static bool record_handler(const Request *request) {
  // Handlers of these signals interrupt no call. A thread causes all but the last by itself, so it is not waiting in a
  // call then. SIGINT, for which Python always installs a handler, comes only from a terminal.
  static const unsigned harmless[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGSYS, SIGPIPE, SIGINT};

  unsigned signal = argument(request, 1);
  int thread = request->pid;
  long address = argument(request, 2);
  for (int index = 0; index < COUNT(harmless); index++)
    if (signal == harmless[index]) return false;
  if (!address || signal >= COUNT(handler_installers)) return false;

  // An action that cannot be read counts as a handler without SA_RESTART.
  struct {
    unsigned long handler, flags;
  } action = {~0UL, 0};

  if (!read_memory(thread, address, &action, sizeof action)) {
    act_as_owner_of(thread);
    read_memory(thread, address, &action, sizeof action);
  }

  if (action.handler <= (unsigned long)SIG_IGN) return false;
  int before = handler_installers[signal];
  // Perl and Python install a handler without SA_RESTART, and add the flag with a second call. So a second call by the
  // same thread takes the first one back.
  if (action.flags & SA_RESTART) handler_installers[signal] = before == thread ? 0 : before;
  else if (before != thread && !is_shell(thread)) handler_installers[signal] = before ? SEVERAL : thread;
  return handler_installers[signal] != before;
}
