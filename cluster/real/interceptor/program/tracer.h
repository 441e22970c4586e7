// The tracer is a second process of the interceptor, which follows all threads of the node with ptrace(2). It is a
// separate process, because the first one may be busy with a file call.
//
// A thread can have only one tracer, so this one has two jobs, of which a run may need either or both: it keeps the
// node's clock (clock/clock.h), and it holds single threads (holds/holds.h). Without a clock, no system call stops for
// it, but only signals, breakpoints, and new threads and programs. All this exists only on x86-64.
#include "clock/clock.h"
#include "holds/holds.h"

// The tracer looks for a new setting of the clock at least every TICK_MS, and gives another function its turn at being
// held. With neither to do, it wakes up only in case it has missed the signal that announces an order.
enum { TICK_MS = 20, IDLE_TICK_MS = 250 };

static long tick_ms(void) {
  return has_clock || hold_order.hold_ms ? TICK_MS : IDLE_TICK_MS;
}

// Lets the next tick come after this time, which is less than a second, and the later ones at their usual intervals.
static void schedule_tick(long after_ms) {
  struct itimerval ticks = {{0, tick_ms() * 1000}, {0, after_ms * 1000}};
  sys(setitimer, ITIMER_REAL, &ticks);
}

// The signal that ptrace reports for a stop at the entry or exit of a system call (PTRACE_O_TRACESYSGOOD).
enum { STOP_IN_CALL = SIGTRAP | 0x80 };

// The low byte of a wait status if the thread has stopped, and not ended.
enum { STATUS_STOPPED = 0x7f };

// Call this when a thread has ended.
static void remove_thread(Thread *thread) {
  forget_holds_of(id_of(thread));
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
  forget_holds_of(id_of(thread));
  *thread = has_clock ? (Thread){.continuation = after_executing, .stops_left = 1} : (Thread){0};
}

// Looks at the program of a thread that is new, or that has just executed one. Returns false if the tracer has let the
// process go, because it would only be in its way. A program without symbols stays traced, since it may start a server.
static bool meet_thread(Thread *thread) {
  thread->is_known = true;
  if (process_id(thread) != id_of(thread)) return true;

  Fitness fitness = add_process(id_of(thread));
  bool is_needless = !has_clock && (fitness == ON_RUNTIME || fitness == SANITIZED);
  if (!is_needless || trace(DETACH, thread, 0, 0) < 0) return true;

  // The process lives on, so Minos is not told of an end.
  *find_process(id_of(thread)) = (Process){0};
  remove_thread(thread);
  return false;
}

// Handles one wait status of a traced thread, and resumes the thread.
static void handle_stop(Thread *thread, int status) {
  int event = status >> 16;
  int signal = status >> 8 & 0xff;
  if ((status & 0xff) != STATUS_STOPPED) return remove_thread(thread);

  if (event == PTRACE_EVENT_EXEC) handle_exec(thread);
  if (holds_threads && !thread->is_known && !meet_thread(thread)) return;

  if (holds_threads && !event) {
    notice_signal(signal);
    TrapOutcome outcome = signal == SIGTRAP ? handle_trap(thread) : GETS_SIGNAL;
    if (outcome == GOES_ON) resume(thread, 0);
    if (outcome == IS_HELD) schedule_tick(hold_order.hold_ms % TICK_MS ?: TICK_MS);
    if (outcome != GETS_SIGNAL) return;
  }

  if (signal == STOP_IN_CALL) {
    if (thread->continuation) handle_injected_stop(thread);
    else if (thread->call) leave_call(thread);
  } else if (event == PTRACE_EVENT_SECCOMP && !thread->continuation) enter_call(thread);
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
    if (has_clock && event && is_in_call && outdated_timer_of(thread) && begin_injecting(thread)) rearm_next(thread);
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

static void handle_tick(void) {
  if (has_clock) {
    interrupt_outdated_waits();
    request_rearming();
  }

  long former_tick_ms = tick_ms();
  if (holds_threads) advance_holds();
  if (tick_ms() != former_tick_ms) schedule_tick(tick_ms());
}

// The main loop of the tracer. Returns when the node has no process left.
static void follow_threads(void) {
  // A regular SIGALRM interrupts the wait below, so that a new setting is noticed even if no thread stops.
  struct sigaction ticking = {.sa_handler = tick, .sa_flags = SA_RESTORER, .sa_restorer = return_from_handler};
  sys(rt_sigaction, SIGALRM, &ticking, NULL, sizeof ticking.sa_mask);
  sys(rt_sigaction, SIGCHLD, &(struct sigaction){.sa_flags = SA_NOCLDSTOP}, NULL, sizeof ticking.sa_mask);

  schedule_tick(TICK_MS);
  sys(rt_sigprocmask, SIG_UNBLOCK, &(sigset_t){1 << (SIGALRM - 1)}, NULL, sizeof ticking.sa_mask);

  for (int status, id; (id = sys(wait4, -1, &status, __WALL)) != -ECHILD;) {
    Thread *thread = id > 0 ? thread_of(id) : NULL;
    if (thread) handle_stop(thread, status);
    if (has_parked_threads) retry_parked_threads();

    if (!has_ticked) continue;
    has_ticked = false;
    handle_tick();
  }
}

// Memory in which the child tells the tracer its pid, and the tracer answers with 1 or the negative errno of attaching.
static volatile struct { long child, attached; } * handshake;

// Forks the tracer, and returns its pid. The tracer keeps `pipe_end` open until the node has no process left.
static int start_tracer(char **environment, int pipe_end) {
  if (has_clock) check_or_exit(inspect_kernel_vdso(environment) ? 0 : -ENOSYS, "find the kernel's vDSO for the clock");
  if (holds_threads) check_or_exit(sys(pipe2, order_pipe, O_CLOEXEC | O_NONBLOCK), "open a pipe");
  handshake = (void *)check_or_exit(
      sys(mmap, NULL, sizeof *handshake, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1), "get memory");

  int parent = sys(getpid, 0);
  int tracer = check_or_exit(sys(clone, SIGCHLD), "start a process");
  if (tracer) {
    sys(close, pipe_end);
    return tracer;
  }

  // Only the tracer gets here. To hold threads, it needs a descriptor for each process.
  struct rlimit files;
  if (sys(getrlimit, RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    sys(setrlimit, RLIMIT_NOFILE, &files);
  }

  while (!handshake->child && sys(getppid, 0) == parent) sleep_ms(1);

  // With EXITKILL, the node dies with its tracer. Without a tracer, its timed calls and breakpoints would fail.
  long options = PTRACE_O_EXITKILL | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACEEXEC | PTRACE_O_TRACECLONE |
                 PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK | (has_clock ? PTRACE_O_TRACESECCOMP : 0);
  long result = sys(ptrace, PTRACE_SEIZE, handshake->child, 0, options);
  if (result < 0 && handshake->child) send_event(has_clock ? "unable" : "program", 0, "untraceable ", 0);
  handshake->attached = result ?: 1;

  follow_threads();
  return sys(exit_group, 0);
}

// Lets the tracer attach, and installs the filter of timed calls. The child calls this before it executes the program.
// Returns 0 or the negative errno.
static long enter_tracer(int tracer, bool is_ptrace_lent) {
  // With Yama, a process must allow a tracer that is not its ancestor.
  sys(prctl, PR_SET_PTRACER, tracer);
  handshake->child = sys(getpid, 0);
  while (!handshake->attached) sleep_ms(1);
  sys(prctl, PR_SET_PTRACER, 0);
  // A run can do without held threads, and its verdict then says so.
  if (has_clock && handshake->attached < 0) return handshake->attached;

  // If the container was given CAP_SYS_PTRACE only for the tracer's sake, the node must not keep it, so it is dropped
  // here. No program can regain it, because it leaves the bounding set, or because a clock sets no_new_privs.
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

  return has_clock ? install_clock_filter() : 0;
}
