// Reports how the processes of this machine begin and end, through the kernel's process connector, which Node.js cannot
// reach. The program only listens, and ends when its input does. ../exit-feed.ts reads its lines:
//
//   ready                           The kernel sends its events.
//   fork PID MS PARENT              MS is the time of the monotonic clock.
//   exec PID MS PATH                PATH is empty if the process was gone too soon.
//   exit PID MS STATUS WAIT SENDER  STATUS is that of wait(2). WAIT is the milliseconds spent waiting for a processor.
//                                   SENDER of a SIGABRT is "self", "other" or "unknown".
//   lost                            The kernel has dropped events.
#include "../../interceptor/program/base.h"
#include "aborts.h"
#include "waits.h"
#include <linux/cn_proc.h>
#include <linux/connector.h>
#include <linux/netlink.h>

enum { STANDARD_INPUT = 0, STANDARD_OUTPUT = 1 };
enum { MAX_PATH_BYTES = 256, MAX_LINE_BYTES = 2 * MAX_PATH_BYTES, SIGNAL_BITS = 0x7f };

typedef struct __attribute__((packed)) {
  struct nlmsghdr header;
  struct cn_msg connector;
  union {
    enum proc_cn_mcast_op request;
    struct proc_event event;
  };
} Message;

// Lines wait here until a process fails, because Minos has no use for them before that, and waking it is costly.
static Text output;

static long or_exit(long result) {
  return result >= 0 ? result : sys(exit_group, 1);
}

static void end_line(bool is_urgent) {
  append_byte(&output, '\n');
  if (!is_urgent && output.length < PATH_MAX - MAX_LINE_BYTES) return;

  for (long sent = 0; sent < output.length;)
    sent += or_exit(sys(write, STANDARD_OUTPUT, output.bytes + sent, output.length - sent));
  truncate_text(&output, 0);
}

static void begin_line(const char *word, int pid, const struct proc_event *event) {
  append_text(&output, word);
  append_byte(&output, ' ');
  append_number(&output, pid);
  append_byte(&output, ' ');
  append_number(&output, event->timestamp_ns / 1000000);
  append_byte(&output, ' ');
}

static const char *path_in_proc(int pid, const char *file) {
  static Text path;
  set_text(&path, "/proc/");
  append_number(&path, pid);
  append_text(&path, file);
  return path.bytes;
}

// The executable of another user's process cannot be read, so the first word of its command line stands in for it.
static void append_program(int pid) {
  char path[MAX_PATH_BYTES];
  long length = sys(readlinkat, AT_FDCWD, path_in_proc(pid, "/exe"), path, sizeof path);
  if (length < 0) {
    int file = sys(openat, AT_FDCWD, path_in_proc(pid, "/cmdline"), O_RDONLY);
    length = sys(read, file, path, sizeof path);
    sys(close, file);
  }

  for (int index = 0; index < length && path[index] >= ' '; index++) append_byte(&output, path[index]);
}

static void report_fork(const struct proc_event *event) {
  const struct fork_proc_event *fork = &event->event_data.fork;
  bool is_thread = fork->child_pid != fork->child_tgid;
  if (is_thread) return;

  begin_line("fork", fork->child_tgid, event);
  append_number(&output, fork->parent_tgid);
  end_line(false);
}

static void report_exec(const struct proc_event *event) {
  int pid = event->event_data.exec.process_tgid;
  begin_line("exec", pid, event);
  append_program(pid);
  end_line(false);
}

// Each thread of a failing process has its status. All are reported, because the main thread may have ended earlier.
static void report_exit(const struct proc_event *event) {
  collect_waits();

  const struct exit_proc_event *exit = &event->event_data.exit;
  bool has_failed = exit->exit_code != 0;
  if (!has_failed && exit->process_pid != exit->process_tgid) return;

  begin_line("exit", exit->process_tgid, event);
  append_number(&output, exit->exit_code);
  append_byte(&output, ' ');
  append_number(&output, waited_ms_of(exit->process_pid));
  if ((exit->exit_code & SIGNAL_BITS) == SIGABRT) {
    append_byte(&output, ' ');
    append_text(&output, sender_of_abort(exit->process_tgid));
  }
  end_line(has_failed);
}

static int subscribe(void) {
  int kernel = or_exit(sys(socket, AF_NETLINK, SOCK_DGRAM, NETLINK_CONNECTOR));
  int size = QUEUE_BYTES;
  if (sys(setsockopt, kernel, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size) < 0)
    sys(setsockopt, kernel, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);

  struct sockaddr_nl address = {.nl_family = AF_NETLINK, .nl_groups = CN_IDX_PROC};
  or_exit(sys(bind, kernel, &address, sizeof address));

  Message message = {
      .header = {.nlmsg_len = offsetof(Message, request) + sizeof message.request, .nlmsg_type = NLMSG_DONE},
      .connector = {.id = {CN_IDX_PROC, CN_VAL_PROC}, .len = sizeof message.request},
      .request = PROC_CN_MCAST_LISTEN,
  };
  or_exit(sys(write, kernel, &message, message.header.nlmsg_len));
  return kernel;
}

static long receive(int kernel, struct proc_event *event) {
  Message message = {0};
  long result = sys(recvfrom, kernel, &message, sizeof message, MSG_DONTWAIT);
  *event = message.event;
  return result;
}

// In a container, the kernel may ignore the subscription without an error, or number the processes differently. So the
// program forks once, and ends unless it is told of that very fork.
static void require_events(int kernel) {
  int child = or_exit(sys(clone, SIGCHLD));
  if (child == 0) sys(exit_group, 0);
  sys(wait4, child);

  struct proc_event event;
  do or_exit(receive(kernel, &event));
  while (event.what != PROC_EVENT_FORK || event.event_data.fork.child_pid != child);
}

void begin(void) {
  watch_aborts();
  watch_waits();
  int kernel = subscribe();
  require_events(kernel);
  append_text(&output, "ready");
  end_line(true);

  struct pollfd waits[] = {{.fd = STANDARD_INPUT, .events = POLLIN}, {.fd = kernel, .events = POLLIN}};
  while (!waits[0].revents) {
    struct proc_event event;
    long result = receive(kernel, &event);

    if (result == -EAGAIN) sys(ppoll, waits, COUNT(waits));
    else if (result == -ENOBUFS) {
      append_text(&output, "lost");
      end_line(true);
    } else if (result < 0) break;
    else if (event.what == PROC_EVENT_FORK) report_fork(&event);
    else if (event.what == PROC_EVENT_EXEC) report_exec(&event);
    else if (event.what == PROC_EVENT_EXIT) report_exit(&event);
  }
  sys(exit_group, 0);
}
