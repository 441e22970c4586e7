// Gives a node a clock of its own, whatever the language of its programs. docs/faults.md describes it for users.
//
// Two things must agree for that:
//
// - Readings. Programs read the time through the vDSO, a small library that the kernel maps into each process. Each
//   program of the node gets our vDSO instead (exec.h, vdso.c), which applies the node's offset and rate (shared.h).
// - Waits. A program that sleeps until 12:00 by its own clock hands that time to the kernel, which uses the machine's.
//   So a seccomp filter stops each call that carries a time (timed-calls.h), and the tracer translates the time
//   (waits.h, timers.h).
//
// The tracer is a second process of the interceptor, which follows all threads of the node with ptrace(2). It is a
// separate process, because the first one may be busy with a file call. This file has the tracer's main loop, and the
// requests of Minos about the clock. All this exists only on x86-64.
#include <asm/ptrace.h>
#include <linux/capability.h>
#include <linux/elf.h>
#include <linux/futex.h>
#include <linux/ptrace.h>
#include <linux/shm.h>
#include <linux/timex.h>
#include "shared.h"
#include "timed-calls.h"
#include "threads.h"
#include "times.h"
#include "exec.h"
#include "timers.h"
#include "waits.h"

// The tracer looks for a new setting of the clock at least this often.
enum { TICK_US = 20000 };

// The signal that ptrace reports for a stop at the entry or exit of a system call (PTRACE_O_TRACESYSGOOD).
enum { STOP_IN_CALL = SIGTRAP | 0x80 };

// The low byte of a wait status if the thread has stopped, and not ended.
enum { STATUS_STOPPED = 0x7f };

// Call this when a thread has ended.
static void remove_thread(Thread *thread) {
  release_timer(thread, true);
  // The first thread of a process has the id of the process, and its end is reported last. So if this id owns timers,
  // their process has ended, and they pass to the process that has inherited them (the heir, see timers.h).
  for (Timer *timer = timers; timer < timers + timer_count; timer++)
    if (timer->heir == id_of(thread)) timer->heir = 0;
    else if (timer->process == id_of(thread)) pass_to_heir(timer);
  thread_ids[thread - threads] = 0;
}

static bool has_parked_threads;

// Lets a stopped thread go on, unless it is parked, which means that it must wait for a timer (see `Thread`). If the
// thread is in a translated or injected call, it will stop again at the end of that call.
static void resume(Thread *thread, int signal) {
  if (thread->is_parked) has_parked_threads = true;
  else sys(ptrace, thread->call || thread->continuation ? PTRACE_SYSCALL : PTRACE_CONT, id_of(thread), 0, signal);
}

static void retry_parked_threads(void) {
  has_parked_threads = false;
  for (Thread *thread = threads; thread < threads + thread_count; thread++)
    if (id_of(thread) && thread->is_parked) {
      enter_call(thread);
      resume(thread, 0);
    }
}

// A call that the tracer has injected (see threads.h) stops at its entry and at its exit. At the exit, this passes the
// call's result to the thread's continuation.
static void handle_injected_stop(Thread *thread) {
  long result;
  if (--thread->stops_left > 0 || trace(PEEKUSR, thread, offsetof(Registers, rax), &result) < 0) return;

  void (*continuation)(Thread *, long) = thread->continuation;
  thread->continuation = NULL;
  continuation(thread, result);
}

static void handle_exec(Thread *thread) {
  // Any thread may execute a program, and then takes the id of its process's first thread. Its former entry is removed.
  long former_id = 0;
  trace(GETEVENTMSG, thread, 0, &former_id);
  Thread *former = former_id && former_id != id_of(thread) ? find_thread(former_id) : NULL;
  if (former) remove_thread(former);

  release_timer(thread, true);
  *thread = (Thread){.continuation = after_executing, .stops_left = 1};
}

// Handles one wait status of a traced thread, and resumes the thread.
static void handle_stop(Thread *thread, int status) {
  int event = status >> 16;
  int signal = status >> 8 & 0xff;
  if ((status & 0xff) != STATUS_STOPPED) return remove_thread(thread);

  if (signal == STOP_IN_CALL) {
    if (thread->continuation) handle_injected_stop(thread);
    else if (thread->call) leave_call(thread);
  } else if (event == PTRACE_EVENT_EXEC) handle_exec(thread);
  else if (event == PTRACE_EVENT_SECCOMP && !thread->continuation) enter_call(thread);
  else if (event == PTRACE_EVENT_FORK) {
    long child = 0;
    if (timer_count > 0 && trace(GETEVENTMSG, thread, 0, &child) == 0) note_heir(thread, child);
  } else if ((!event || event == PTRACE_EVENT_STOP) && !thread->continuation) {
    // The thread has got a signal, was paused, or was interrupted by the tracer.
    bool is_in_call = hide_stop(thread);
    // A paused process must stay paused until SIGCONT. PTRACE_LISTEN leaves it so.
    if (event && signal != SIGTRAP) return (void)trace(LISTEN, thread, 0, 0);
    // Timers are re-armed only through a thread that is in a system call. Any other thread may be in a restartable
    // sequence (rseq(2)), which the kernel must abort at an interruption, but would not abort for an injected call.
    if (event && is_in_call && outdated_timer_of(thread) && begin_injecting(thread)) rearm_next(thread);
  }

  resume(thread, event || signal == STOP_IN_CALL ? 0 : signal);
}

static volatile bool has_ticked;

static void tick(int signal) {
  has_ticked = signal;
}

// A signal handler returns through the system call rt_sigreturn (number 15), which a C library would provide.
void return_from_handler(void);
__asm__(".text\nreturn_from_handler: mov $15, %eax\nsyscall");

// The main loop of the tracer. Returns when the node has no process left.
static void follow_threads(void) {
  // A regular SIGALRM interrupts the wait below, so that a new setting is noticed even if no thread stops.
  struct sigaction ticking = {.sa_handler = tick, .sa_flags = SA_RESTORER, .sa_restorer = return_from_handler};
  sys(rt_sigaction, SIGALRM, &ticking, NULL, sizeof ticking.sa_mask);
  sys(rt_sigaction, SIGCHLD, &(struct sigaction){.sa_flags = SA_NOCLDSTOP}, NULL, sizeof ticking.sa_mask);

  struct itimerval ticks = {{0, TICK_US}, {0, TICK_US}};
  sys(setitimer, ITIMER_REAL, &ticks);
  sys(rt_sigprocmask, SIG_UNBLOCK, &(sigset_t){1 << (SIGALRM - 1)}, NULL, sizeof ticking.sa_mask);

  for (int status, id; (id = sys(wait4, -1, &status, __WALL)) != -ECHILD;) {
    Thread *thread = id > 0 ? thread_of(id) : NULL;
    if (thread) handle_stop(thread, status);
    if (has_parked_threads) retry_parked_threads();

    if (!has_ticked) continue;
    has_ticked = false;
    interrupt_outdated_waits();
    request_rearming();
  }
}

// The request "make-clock HAS_RATE LEAD SPEED ORIGIN" creates the shared memory. HAS_RATE is 1 if the monotonic clock
// may get another rate, and LEAD says how many microseconds it is ahead already. Both clocks begin to run SPEED times
// as fast as the machine's. The time of day has done so since ORIGIN, in microseconds of Unix time.
static void make_clock(const char *details) {
  has_rate = parse_number(&details);

  // A node that starts as root may switch to another user, whose processes must attach the segment too. So only for
  // root, the segment is open to all users.
  segment = check_or_exit(sys(shmget, IPC_PRIVATE, sizeof(SharedClock), sys(geteuid, 0) == 0 ? 0666 : 0600),
                          "get memory for the clock");
  long attached = sys(shmat, segment, shared_clock);
  // This only marks the segment. Linux removes it when its last user has gone, and lets others attach it until then.
  sys(shmctl, segment, IPC_RMID);
  check_or_exit(attached, "map the clock");

  for (int id = 0; id < CLOCK_COUNT; id++) {
    // `base` says how far each clock is ahead of CLOCK_MONOTONIC. A variant of another clock gets that clock's base.
    int same_as = id;
    if (id == CLOCK_BOOTTIME_ALARM) same_as = CLOCK_BOOTTIME;
    else if (id == CLOCK_MONOTONIC_COARSE) same_as = CLOCK_MONOTONIC;
    if (same_as != CLOCK_MONOTONIC) shared_clock->base[id] = machine_now(same_as) - machine_now(CLOCK_MONOTONIC);
  }

  long lead = parse_number(&details) * 1000;
  double gain = parse_number(&details) - 1;
  shared_clock->setting = (Setting){0, gain == 0 ? 0 : machine_now(CLOCK_MONOTONIC), lead, gain, gain};
  shared_clock->speed_gain = gain;
  has_speed = gain > 0;
  shared_clock->origin = parse_number(&details) * 1000;
  shared_clock->stage = WANTED;
}

// Appends the three fields of a reading in microseconds, each followed by a space.
static void append_reading(Text *result, Reading reading) {
  long fields[] = {reading.machine, reading.lead, reading.wall};
  for (int index = 0; index < COUNT(fields); index++) {
    append_text(result, fields[index] < 0 ? "-" : "");
    append_number(result, __builtin_labs(fields[index]) / 1000);
    append_text(result, " ");
  }
}

// The request "set-clock OFFSET RATE": how many microseconds the time of day is ahead, and the rate of the monotonic
// clock in millionths. The answer is the reading at the moment from which the setting holds.
static void set_clock(Text *result, const char *details) {
  Setting next = shared_clock->setting;
  next.wall = parse_number(&details) * 1000;
  // The gain is the rate minus 1, as in the fields `before` and `after` of a `Setting`.
  double gain = parse_number(&details) / 1e6 - 1;

  // A setting describes only one change of the rate. So before another change, wait until all clocks are past the last
  // one. The coarse clock lags the most.
  while (gain != next.after && machine_now(CLOCK_MONOTONIC_COARSE) < next.changed_at + MILLISECOND) sleep_ms(5);

  // The version becomes odd, which makes readers wait, before the time of the change is chosen. So no reader can apply
  // the old rate to a time after the change, however long this process is delayed in between.
  __sync_fetch_and_add(&shared_clock->version, 1);
  if (gain != next.after) {
    long change_time = machine_now(CLOCK_MONOTONIC) + RATE_DELAY_NS;
    // The two settings round differently, which could set a coarse clock back by a nanosecond. Adding 3 prevents that.
    next = (Setting){next.wall, change_time, node_time(&next, CLOCK_MONOTONIC, change_time) - change_time + 3,
                     next.after, gain};
  }
  shared_clock->setting = next;
  __sync_fetch_and_add(&shared_clock->version, 1);

  long change_time = next.changed_at > machine_now(CLOCK_MONOTONIC) ? next.changed_at : machine_now(CLOCK_MONOTONIC);
  append_reading(result,
                 (Reading){change_time, node_time(&next, CLOCK_MONOTONIC, change_time) - change_time, next.wall});
}

// The request "show-clock" is answered with "MACHINE LEAD OFFSET READER": the fields of a `Reading`, and who took it.
// READER is `node` for the node's first reading since the previous request. If the node has not read its clock since
// then, the interceptor takes a reading itself, and READER is `interceptor`.
static void show_clock(Text *result) {
  bool is_from_node = shared_clock->stage == TAKEN;
  append_reading(result, is_from_node ? shared_clock->reading : read_both_clocks());
  append_text(result, is_from_node ? "node" : "interceptor");
  shared_clock->stage = WANTED;
}

// Memory in which the child tells the tracer its pid, and the tracer answers with 1 or the negative errno of attaching.
static volatile struct { long child, attached; } * handshake;

// Forks the tracer, and returns its pid. The tracer keeps `pipe_end` open until the node has no process left.
static int start_tracer(char **environment, int pipe_end) {
  check_or_exit(inspect_kernel_vdso(environment) ? 0 : -ENOSYS, "find the kernel's vDSO for the clock");
  handshake = (void *)check_or_exit(
      sys(mmap, NULL, sizeof *handshake, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1), "get memory");

  int parent = sys(getpid, 0);
  int tracer = check_or_exit(sys(clone, SIGCHLD), "start a process");
  if (tracer) {
    sys(close, pipe_end);
    return tracer;
  }

  // Only the tracer gets here.
  while (!handshake->child && sys(getppid, 0) == parent) sleep_ms(1);

  // With EXITKILL, the node dies with its tracer. Without a tracer, each of its timed calls would fail.
  long options = PTRACE_O_EXITKILL | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACEEXEC |
                 PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK;
  long result = sys(ptrace, PTRACE_SEIZE, handshake->child, 0, options);
  if (result < 0 && handshake->child) send_event("unable", 0, "untraceable ", 0);
  handshake->attached = result ?: 1;

  follow_threads();
  return sys(exit_group, 0);
}

// Lets the tracer attach, and installs the filter of timed calls. The child calls this before it executes the program.
// Returns 0 or the negative errno.
static long enter_clock(int tracer, bool is_ptrace_lent) {
  // With Yama, a process must allow a tracer that is not its ancestor.
  sys(prctl, PR_SET_PTRACER, tracer);
  handshake->child = sys(getpid, 0);
  while (!handshake->attached) sleep_ms(1);
  if (handshake->attached < 0) return handshake->attached;
  sys(prctl, PR_SET_PTRACER, 0);

  // If the container was given CAP_SYS_PTRACE only for the tracer's sake, the node must not keep it, so it is dropped
  // here. With no_new_privs, no program can regain it.
  struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct sets[2];
  if (is_ptrace_lent && sys(capget, &header, sets) == 0) {
    unsigned without_ptrace = ~(1U << CAP_SYS_PTRACE);
    sets->effective &= without_ptrace;
    sets->permitted &= without_ptrace;
    sets->inheritable &= without_ptrace;
    sys(prctl, PR_CAPBSET_DROP, CAP_SYS_PTRACE);
    long result = sys(capset, &header, sets);
    if (result < 0) return result;
  }

  return install_clock_filter();
}
