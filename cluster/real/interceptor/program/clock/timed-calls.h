// The system calls that carry a time, and the seccomp filter that stops them for the tracer.
//
// Each stop slows the node down. So the filter lets a call pass whenever its arguments show that there is nothing to
// translate, such as a poll without a time-out. If the run never changes the rate of the monotonic clock, only calls
// that may carry a time of day are stopped at all.

// What a call does with time. `is_wait` in waits.h relies on the order from TIMEOUT to FUTEX.
typedef enum {
  READS_CLOCK,     // reads a clock without the vDSO
  TIMEOUT,         // waits for a length of time
  TIMEOUT_MS,      // the same, with milliseconds in a register
  DEADLINE,        // waits until a time
  SLEEP,           // waits for a length of time or until a time, as a flag says
  FUTEX,           // waits for a length of time, until a time, or not at all, as its operation says
  SETS_TIMER,      // sets a timer, with an interval and the time of its first expiration
  GETS_TIMER,      // tells what is left of a timer
  ALARM,           // sets a timer in seconds
  SOCKET,          // may set the time-out of a socket
  OWN_TRACER,      // traces a process, or starts one that escapes tracers
  OPENS_IO_URING,  // io_uring takes its time-outs from memory, where no filter sees them
} TimeUse;

// Where a call has its arguments. `time`, `left`, `clock` and `flags` are positions, counted from 1; 0 means "none".
typedef struct {
  int number;
  TimeUse use;
  // The time has microseconds, not nanoseconds.
  bool has_microseconds;
  // `time` is the time that the program passes. `left` is where the kernel writes a time: what is left of a wait or a
  // timer, or a reading. `clock` is the id of the clock; without one, a deadline is a time of day.
  char time, left, clock, flags;
  // For a call that sets a timer: the number of the call that reads it.
  int getter;
} TimedCall;

// The kernel's headers lack these. futex_wait came with Linux 6.7. ABSOLUTE is TIMER_ABSTIME and TFD_TIMER_ABSTIME.
enum { NR_futex_wait = 455, SO_RCVTIMEO = 20, SO_SNDTIMEO = 21, MSG_WAITALL = 0x100, ABSOLUTE = 1 };

static const TimedCall timed_calls[] = {
    {__NR_futex, FUTEX, .time = 4},
    {__NR_epoll_pwait, TIMEOUT_MS, .time = 4},
    {__NR_epoll_wait, TIMEOUT_MS, .time = 4},
    {__NR_poll, TIMEOUT_MS, .time = 3},
    {__NR_nanosleep, TIMEOUT, .time = 1, .left = 2},
    {__NR_clock_nanosleep, SLEEP, .time = 3, .left = 4, .clock = 1, .flags = 2},
    {__NR_epoll_pwait2, TIMEOUT, .time = 4},
    {__NR_ppoll, TIMEOUT, .time = 3, .left = 3},
    {__NR_pselect6, TIMEOUT, .time = 5, .left = 5},
    {__NR_select, TIMEOUT, true, .time = 5, .left = 5},
    {__NR_recvmmsg, TIMEOUT, .time = 5, .left = 5},
    {__NR_rt_sigtimedwait, TIMEOUT, .time = 3},
    {__NR_semtimedop, TIMEOUT, .time = 4},
    {__NR_io_getevents, TIMEOUT, .time = 5},
    {__NR_io_pgetevents, TIMEOUT, .time = 5},
    {__NR_futex_waitv, DEADLINE, .time = 4, .clock = 5},
    {NR_futex_wait, DEADLINE, .time = 5, .clock = 6},
    {__NR_mq_timedsend, DEADLINE, .time = 5},
    {__NR_mq_timedreceive, DEADLINE, .time = 5},
    {__NR_timerfd_settime, SETS_TIMER, .time = 3, .left = 4, .flags = 2, .getter = __NR_timerfd_gettime},
    {__NR_timer_settime, SETS_TIMER, .time = 3, .left = 4, .flags = 2, .getter = __NR_timer_gettime},
    {__NR_setitimer, SETS_TIMER, true, .time = 2, .left = 3, .getter = __NR_getitimer},
    {__NR_timerfd_gettime, GETS_TIMER, .left = 2},
    {__NR_timer_gettime, GETS_TIMER, .left = 2},
    {__NR_getitimer, GETS_TIMER, true, .left = 2},
    {__NR_alarm, ALARM, .has_microseconds = true},
    {__NR_setsockopt, SOCKET, true, .time = 4, .getter = __NR_getsockopt},
    {__NR_clock_gettime, READS_CLOCK, .left = 2, .clock = 1},
    {__NR_gettimeofday, READS_CLOCK, true, .left = 1},
    {__NR_time, READS_CLOCK, .left = 1},
    {__NR_times, READS_CLOCK, .left = 0},
    {__NR_adjtimex, READS_CLOCK, .left = 1},
    {__NR_clock_adjtime, READS_CLOCK, .left = 2, .clock = 1},
    {__NR_ptrace, OWN_TRACER, .flags = 0},
    {__NR_clone, OWN_TRACER, .flags = 1},
    {__NR_io_uring_setup, OPENS_IO_URING, .flags = 0},
};

// Whether the monotonic clock may get another rate. Otherwise only calls that may carry a time of day are stopped.
static bool has_rate;
// Whether the clocks of all nodes run fast for the whole run.
static bool has_speed;

// Finds the entry for the number of a system call. Returns null if there is none.
static const TimedCall *timed_call(int number) {
  for (const TimedCall *call = timed_calls; call < timed_calls + COUNT(timed_calls); call++)
    if (call->number == number) return call;
  return NULL;
}

static bool may_carry_time_of_day(const TimedCall *call) {
  TimeUse use = call->use;
  if (call->number == __NR_times) return false;
  // Only a timer with flags can be set to an absolute time.
  if (use == SETS_TIMER) return call->flags;
  return !(use == TIMEOUT || use == TIMEOUT_MS || use == GETS_TIMER || use == ALARM || use == SOCKET);
}

// More macros for the filter, besides those of ../calls.h. They test the value that was loaded last: ONLY_IF lets the
// call pass unless the test holds, and NOT_IF lets it pass if the test holds.
#define LOAD_ARGUMENT(position) LOAD(offsetof(struct seccomp_data, args[(position)-1]))
#define ONLY_IF(test, value) SKIP_IF(test, value, 1, 0), RETURN(SECCOMP_RET_ALLOW)
#define NOT_IF(test, value) SKIP_IF(test, value, 0, 1), RETURN(SECCOMP_RET_ALLOW)

// Appends the instructions that let a call pass if its arguments show nothing to translate. Returns the new end.
static struct sock_filter *add_conditions(struct sock_filter *next, const TimedCall *call) {
  if (call->use == FUTEX) {
    // Only the operations that wait carry a time. For the others, the fourth argument is not even an address.
    LOAD_ARGUMENT(2);
    *next++ = (struct sock_filter)BPF_STMT(BPF_ALU | BPF_AND | BPF_K, ~FUTEX_PRIVATE_FLAG);

    // An operation that waits jumps past the ONLY_IF below, and so is not let pass. The first round of the loop tests
    // for waits by the time of day. With `has_rate`, a second round tests for waits by the monotonic clock.
    static const int waits[] = {FUTEX_WAIT_BITSET, FUTEX_WAIT, FUTEX_LOCK_PI2, FUTEX_WAIT_REQUEUE_PI};
    int count = COUNT(waits) * (has_rate ? 2 : 1);
    for (int index = 0; index < count; index++) {
      int operation = waits[index % COUNT(waits)] | (index < COUNT(waits) ? FUTEX_CLOCK_REALTIME : 0);
      SKIP_IF(BPF_JEQ, operation, count - index + 1, 0);
    }
    ONLY_IF(BPF_JEQ, FUTEX_LOCK_PI);
  }

  // Go's runtime makes this call thousands of times a second, for some microseconds, and never asks for the time that
  // is left. Its timers do not use it. Under a fast clock, a sleep that passes only ends late, which any sleep may do.
  if (call->number == __NR_nanosleep && has_speed) {
    LOAD_ARGUMENT(call->left);
    NOT_IF(BPF_JEQ, 0);
  }

  if (call->use == SLEEP && !has_rate) {
    LOAD_ARGUMENT(call->flags);
    ONLY_IF(BPF_JSET, ABSOLUTE);
  }

  // Clocks that do not differ from the machine's need no translation.
  if (call->clock && (call->use == READS_CLOCK || !has_rate)) {
    LOAD_ARGUMENT(call->clock);
    NOT_IF(BPF_JGE, CLOCK_COUNT);
    for (int id = 0; id < CLOCK_COUNT; id++)
      if (has_rate ? !is_faked(id) : !is_wall_clock(id)) NOT_IF(BPF_JEQ, id);
  }

  if (call->use == OWN_TRACER && call->flags) {
    LOAD_ARGUMENT(call->flags);
    ONLY_IF(BPF_JSET, CLONE_UNTRACED);
  }

  // Of the options of a socket, only its two time-outs matter.
  if (call->use == SOCKET) {
    LOAD_ARGUMENT(2);
    ONLY_IF(BPF_JEQ, SOL_SOCKET);
    LOAD_ARGUMENT(3);
    ONLY_IF(BPF_JGE, SO_RCVTIMEO);
    NOT_IF(BPF_JGT, SO_SNDTIMEO);
  }

  if (call->use == TIMEOUT_MS) {
    // Zero does not wait, and a negative number waits for ever.
    LOAD_ARGUMENT(call->time);
    NOT_IF(BPF_JEQ, 0);
    NOT_IF(BPF_JGE, 1U << 31);
  } else if (call->time) {
    // A null pointer carries no time. A filter loads 32 bits at a time, so it tests the two halves of the address.
    LOAD_ARGUMENT(call->time);
    SKIP_IF(BPF_JEQ, 0, 0, 3);
    LOAD(offsetof(struct seccomp_data, args[call->time - 1]) + 4);
    NOT_IF(BPF_JEQ, 0);
  }
  return next;
}

// Installs the filter for this process and its descendants. Returns 0 or the negative errno.
static long install_clock_filter(void) {
  struct sock_filter steps[32 * COUNT(timed_calls)];
  struct sock_filter *next = steps;
  LOAD(offsetof(struct seccomp_data, arch));
  ONLY_IF(BPF_JEQ, OWN_ARCHITECTURE);

  LOAD(offsetof(struct seccomp_data, nr));
  for (const TimedCall *call = timed_calls; call < timed_calls + COUNT(timed_calls); call++) {
    if (!has_rate && !may_carry_time_of_day(call)) continue;

    // The jump to the next call's test is filled in below, when its length is known.
    struct sock_filter *test = next;
    SKIP_IF(BPF_JEQ, call->number, 0, 0);
    next = add_conditions(next, call);

    // Calls made from within our vDSO already have the machine's time, so they pass. That includes the calls that the
    // tracer injects, because their instruction `syscall` lies there too.
    LOAD(offsetof(struct seccomp_data, instruction_pointer) + 4);
    SKIP_IF(BPF_JEQ, VDSO_ADDRESS >> 32, 0, 3);
    LOAD(offsetof(struct seccomp_data, instruction_pointer));
    ONLY_IF(BPF_JGE, VDSO_BYTES);
    RETURN(SECCOMP_RET_TRACE);
    test->jf = next - test - 1;
  }
  RETURN(SECCOMP_RET_ALLOW);

  struct sock_fprog program = {next - steps, steps};
  sys(prctl, PR_SET_NO_NEW_PRIVS, 1);
  return sys(seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program);
}
