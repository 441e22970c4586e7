// Shows a node a machine that has booted again, with a new boot id and a new boot time. ../machine.ts explains why.
//
//   minos-boot new FOLDER BOOT_ID
//   minos-boot enter FOLDER REPORT RIGHTS PROGRAM ARGUMENTS...
//
// `new` describes the next boot in FOLDER, and prints in how many milliseconds that boot may be entered. `enter` comes
// before each start of the node. It applies the boot that FOLDER describes, if there is one, gives up the RIGHTS that
// it has borrowed (rights.h), and replaces itself by the node's program.
//
// A failure to apply a boot does not stop the node. Instead, `enter` appends a line "BOOT_ID WORD ERRNO" to the file
// REPORT, unless REPORT is "-". The words are:
//
//   time-kept      the node has the old boot time
//   id-read        the node has the old boot id, and has opened it
//   id-unwatched   the node has the old boot id, and it cannot be seen whether the node opens it
#include "../../interceptor/program/base.h"
#include <linux/capability.h>
#include <linux/mount.h>
#include "files.h"
#include "rights.h"
#include "time-namespace.h"

static const char boot_id_path[] = "/proc/sys/kernel/random/boot_id";

// The kernel's header for inotify(7) needs a C library.
enum { IN_OPEN = 0x20, IN_ONESHOT = 0x80000000 };

// The exit codes with which a shell reports a command that it cannot run.
enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127 };

// The id of the boot that is being entered, with its line break, and the path of the report.
static Text boot_id;
static const char *report_path;

static bool has_report(void) {
  return !strings_equal(report_path, "-");
}

static void report(const char *word, long error) {
  if (!has_report()) return;

  Text line = boot_id;
  truncate_text(&line, line.length - 1);
  append_text(&line, " ");
  append_text(&line, word);
  append_text(&line, " ");
  append_number(&line, -error);
  append_text(&line, "\n");
  write_file(report_path, O_APPEND, line.bytes, line.length);
}

// Mounts the new boot id over the kernel's. Returns 0 or the negative errno.
static long enter_boot_id(const char *folder) {
  // The mount exists already for a health check, and for a local node, whose mounts outlast it.
  Text shown;
  if (read_text(&shown, boot_id_path) > 0 && strings_equal(shown.bytes, boot_id.bytes)) return 0;

  Text source;
  return sys(mount, path_in(&source, folder, "boot_id"), boot_id_path, NULL, MS_BIND);
}

// Starts a process that reports if the node opens the old boot id. `error` says why the id could not be replaced.
static void watch_boot_id(long error) {
  // The open descriptor keeps the file's inode alive, and with it the watch. Both are closed when the program starts.
  sys(openat, AT_FDCWD, boot_id_path, O_PATH | O_CLOEXEC);
  long events = sys(inotify_init1, O_CLOEXEC);
  long watch = sys(inotify_add_watch, events, boot_id_path, IN_OPEN | IN_ONESHOT);
  long node = sys(pidfd_open, sys(getpid, 0));
  // A child without an exit signal is invisible to `wait`, so a script that waits for all its children does not hang.
  long watcher = watch < 0 ? watch : sys(clone, 0);
  if (watcher < 0) report("id-unwatched", error);
  if (watcher != 0) return;

  struct pollfd files[] = {{events, POLLIN, 0}, {node, POLLIN, 0}};
  while (!files[1].revents) {
    if (sys(ppoll, files, COUNT(files)) <= 0 || !files[0].revents) continue;
    report("id-read", error);
    files[0].fd = -1;
  }
  sys(exit_group, 0);
}

// Executes a file. A script without a line `#!` is given to the shell, for which this overwrites `arguments[-1]`.
static long execute_file(const char *file, char **arguments, char **environment) {
  long result = sys(execve, file, arguments, environment);
  if (result != -ENOEXEC) return result;

  char *name = arguments[0];
  arguments[-1] = "/bin/sh";
  arguments[0] = (char *)file;
  sys(execve, arguments[-1], arguments - 1, environment);
  arguments[0] = name;
  return result;
}

// Executes a program, and searches PATH for it as execvp(3) does. Returns only after a failure, with the negative
// errno.
static long execute(char **arguments, char **environment) {
  if (skip_past(arguments[0], "/")) return execute_file(arguments[0], arguments, environment);

  const char *folders = "/usr/local/bin:/usr/bin:/bin";
  for (char **variable = environment; *variable; variable++) folders = skip_prefix(*variable, "PATH=") ?: folders;

  long error = -ENOENT;
  do {
    Text folder, path;
    truncate_text(&folder, 0);
    while (*folders && *folders != ':') append_byte(&folder, *folders++);
    const char *file = path_in(&path, folder.length > 0 ? folder.bytes : ".", arguments[0]);
    long result = execute_file(file, arguments, environment);
    if (result != -ENOENT) error = result;
  } while (*folders++);
  return error;
}

// Returns the result of a system call. If that is an error, prints "cannot ACTION SUBJECT" and ends the program.
static long require(long result, const char *action, const char *subject) {
  if (result >= 0) return result;

  Text line;
  set_text(&line, "minos-boot: cannot ");
  append_text(&line, action);
  append_text(&line, " ");
  append_text(&line, subject);
  append_text(&line, result == -ENOENT ? ": no such file or directory, errno " : ": errno ");
  append_number(&line, -result);
  append_text(&line, "\n");

  sys(write, STANDARD_ERROR, line.bytes, line.length);
  return sys(exit_group, result == -ENOENT ? NOT_FOUND : NOT_EXECUTABLE);
}

static void describe_next_boot(const char *folder, const char *id) {
  BootTime boot;
  long wait_ns = choose_boot_time(&boot);

  Text path, text;
  require(write_file(path_in(&path, folder, "time"), O_CREAT | O_TRUNC, &boot, sizeof boot), "write", path.bytes);
  set_text(&text, id);
  append_text(&text, "\n");
  long written = write_file(path_in(&path, folder, "boot_id"), O_CREAT | O_TRUNC, text.bytes, text.length);
  require(written, "write", path.bytes);

  truncate_text(&text, 0);
  append_number(&text, wait_ns / MILLISECOND + 1);
  sys(write, 1, text.bytes, text.length);
}

static void enter_boot(const char *folder, const char *rights) {
  Text path;
  long id_error = 0;

  // Before the first power cut, the folder is empty, and the node has the boot of the real machine.
  if (read_text(&boot_id, path_in(&path, folder, "boot_id")) > 0) {
    BootTime boot;
    require(read_file(path_in(&path, folder, "time"), &boot, sizeof boot), "read", path.bytes);
    long time_error = enter_boot_time(&boot);
    if (time_error) report("time-kept", time_error);
    id_error = enter_boot_id(folder);
  }

  require(give_up_rights(rights), "give up", rights);
  if (id_error && has_report()) watch_boot_id(id_error);
}

// The entry point. The initial stack holds the number of arguments, the arguments, a null pointer and the environment.
void begin(long *stack) {
  long count = stack[0];
  char **arguments = (char **)(stack + 1);
  require(become_real_user(), "become", "the real user");

  if (count == 4 && strings_equal(arguments[1], "new")) {
    // The node's user must be able to read the files.
    sys(umask, 022);
    describe_next_boot(arguments[2], arguments[3]);
    sys(exit_group, 0);
  }

  require(count > 5 && strings_equal(arguments[1], "enter") ? 0 : -EINVAL, "understand", "its arguments");
  report_path = arguments[3];
  enter_boot(arguments[2], arguments[4]);
  require(execute(arguments + 5, arguments + count + 1), "execute", arguments[5]);
}
