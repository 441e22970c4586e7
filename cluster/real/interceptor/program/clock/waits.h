// Translates the calls that wait, and answers those that read a clock without the vDSO.
//
// A program computes a deadline from its own clock, but the kernel compares it with the machine's. If the node is an
// hour ahead, a wait of one second would last an hour. So `enter_call` points the call at a translated copy of its
// time, and `leave_call` gives the program its own registers back. When the clock changes during a wait, the tracer
// interrupts the wait. The kernel then restarts the call, which is translated anew.

// The kernel's internal results for a call that a signal has interrupted. After ERESTARTNOHAND, the kernel restarts the
// call unless a signal handler runs, in which case the call fails with EINTR.
enum { ERESTARTSYS = 512, ERESTARTNOHAND = 514, ERESTART_RESTARTBLOCK = 516 };

// A restarted wait must end when the original one would have, so the tracer must tell it from a new wait. For that, it
// sets this bit in the register with the call's number. The kernel reads only the lower half of that register, but a
// restart keeps all of it.
static const long restart_mark = 1L << 40;

enum {
  // A new rate takes effect this long after Minos asks for it. So while the rate is 1, a shorter wait is not affected.
  RATE_DELAY_NS = 60 * MILLISECOND,
  // A stop in the tracer takes about this long, so a smaller correction of a short wait is pointless.
  NEGLIGIBLE_NS = 25000,
  // An upper bound for the size of the kernel's vDSO.
  KERNEL_VDSO_BYTES = 0x4000
};

// Translates the wait in `registers`. `now` is the machine's monotonic time. Returns false if the call stays as it is.
static bool translate_wait(Thread *thread, const TimedCall *call, Registers *registers, long now) {
  const Setting *setting = &thread->setting;
  unsigned long *argument = argument_in(registers, call->time);
  long *time = slot_of(thread)->value;

  // Find out which clock the call uses, and whether its time is a deadline or a length.
  int clock = call->clock ? (int)*argument_in(registers, call->clock) : CLOCK_REALTIME;
  bool is_absolute = call->use == DEADLINE || (call->use == SLEEP && *argument_in(registers, call->flags) & ABSOLUTE);
  if (call->use == FUTEX) {
    int operation = registers->rsi & FUTEX_CMD_MASK;
    is_absolute = operation != FUTEX_WAIT;
    clock = registers->rsi & FUTEX_CLOCK_REALTIME || operation == FUTEX_LOCK_PI ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  }
  if (!is_faked(clock)) return false;
  // A wait for a length of time is not affected by the time of day, so it always counts as one on the monotonic clock.
  if (!is_absolute) clock = CLOCK_MONOTONIC;

  if (call->use != TIMEOUT_MS && !peek(thread, *argument, time, 2)) return false;
  long requested = call->use == TIMEOUT_MS ? (int)*argument * (long)MILLISECOND : to_nanoseconds(time, call);
  if (requested <= 0 || requested == forever) return false;

  // Work out when the wait must end on the machine's clock. A restarted wait keeps its end on the node's clock.
  if (!(registers->orig_rax & restart_mark))
    thread->wait_end = is_absolute ? 0 : node_time(setting, clock, now) + requested;
  long end = machine_time(setting, clock, is_absolute ? requested : thread->wait_end);

  // Leave the call alone if translating would change next to nothing.
  bool runs_like_machine = !is_wall_clock(clock) && setting->after == 0 && now >= setting->changed_at &&
                           (!is_absolute || setting->lead == 0);
  if (runs_like_machine && !(registers->orig_rax & restart_mark) &&
      end - now - shared_clock->base[clock] < RATE_DELAY_NS)
    return false;
  // Very short sleeps are left alone too. Go's runtime, for example, sleeps for 20 microseconds all the time.
  if (!is_absolute && requested < MILLISECOND && __builtin_labs(end - now - requested) <= NEGLIGIBLE_NS) return false;

  thread->clock = clock;
  long remaining_ms = end > now ? (end - now + MILLISECOND - 1) / MILLISECOND : 0;
  if (call->use == TIMEOUT_MS) *argument = remaining_ms < __INT_MAX__ ? remaining_ms : __INT_MAX__;
  else {
    store_nanoseconds(time, at_least_one(is_absolute ? end : end - now), call);
    *argument = (long)time;
  }
  return true;
}

// Whether the call comes from the kernel's vDSO, which makes a system call if the machine has no fast clock. It was our
// vDSO that called the kernel's, and ours applies the setting itself. So the answer must stay the machine's time.
static bool is_from_kernel_vdso(Thread *thread) {
  long kernel_clock;
  if (!peek(thread, KERNEL_CLOCK, &kernel_clock, 1) ||
      thread->saved.rip - (kernel_clock - offset_of_clock) >= KERNEL_VDSO_BYTES)
    return false;
  shared_clock->has_no_fast_clock = true;
  return true;
}

// Gives a call that has read the machine's clock the time of the node. Returns the call's result.
static long answer_reading(Thread *thread, const TimedCall *call, long result) {
  enum { TICK = 10 * MILLISECOND };

  long address = call->left ? *argument_in(&thread->saved, call->left) : 0;
  long unit = call->has_microseconds ? 1000 : 1;
  long now = 0;
  long status;

  // A call that names no clock reads the time of day, except for times(2), the only one without `left`.
  int id = call->left ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  if (call->clock) id = (int)*argument_in(&thread->saved, call->clock);
  read_with_setting(id, &now, &thread->setting);
  long on_node = node_time(&thread->setting, id, now);

  // times(2) may count its ticks from any point, but they must never go back. So they come from the monotonic clock.
  if (call->number == __NR_times) return on_node / TICK;
  if (call->number == __NR_adjtimex || call->number == __NR_clock_adjtime) {
    if (peek(thread, address + offsetof(struct timex, status), &status, 1) && !(status & STA_NANO)) unit = 1000;
    address += offsetof(struct timex, time);
  }

  if (address)
    poke(thread, address, (long[]){on_node / SECOND, on_node % SECOND / unit}, call->number == __NR_time ? 1 : 2);
  return call->number == __NR_time ? on_node / SECOND : result;
}

// Lets the call return this result without doing anything.
static void skip_call(Thread *thread, long result) {
  Registers registers = thread->saved;
  registers.orig_rax = -1;
  registers.rax = result;
  trace(SETREGS, thread, 0, &registers);
}

// Handles a thread that the filter has stopped before a call. Sets `thread->call` if `leave_call` must see its end.
static void enter_call(Thread *thread) {
  thread->is_parked = false;
  if (trace(GETREGS, thread, 0, &thread->saved) < 0) return;
  Registers registers = thread->saved;
  const TimedCall *call = timed_call(registers.orig_rax);

  // An unknown call was stopped by a filter of the program's own. Without a tracer it would fail with ENOSYS, so it
  // does here too. io_uring gets the same error, as on a kernel that lacks it.
  if (!call || call->use == OPENS_IO_URING) {
    if (call) report_obstacle(IO_URING, id_of(thread));
    return skip_call(thread, -ENOSYS);
  }

  // Old static programs read the time through the vsyscall page, whose address is negative as a signed number. The
  // kernel emulates such a call without a stop at its end, so it is answered right here.
  if (call->use == READS_CLOCK && (long)registers.rip < 0) return skip_call(thread, answer_reading(thread, call, 0));
  if (call->use == OWN_TRACER) return report_obstacle(TRACED, id_of(thread));

  long now = 0;
  read_with_setting(CLOCK_MONOTONIC, &now, &thread->setting);
  thread->clock = CLOCK_MONOTONIC;
  if (call->use == READS_CLOCK || call->use == GETS_TIMER) {
    bool counts_processor_time = call->number == __NR_getitimer && (int)registers.rdi != ITIMER_REAL;
    if (call->use == READS_CLOCK ? is_from_kernel_vdso(thread) : counts_processor_time) return;
  } else {
    bool is_timer = call->use == SETS_TIMER || call->use == ALARM || call->use == SOCKET;
    if (!(is_timer ? translate_timer : translate_wait)(thread, call, &registers, now)) return;
    trace(SETREGS, thread, 0, &registers);
  }

  thread->call = call;
  if (shared_clock->stage == WANTED) publish_reading();
}

static bool is_wait(const TimedCall *call) {
  return call && call->use >= TIMEOUT && call->use <= FUTEX;
}

// Handles the end of a call that `enter_call` has followed: converts its results, and restores the registers.
static void leave_call(Thread *thread) {
  const TimedCall *call = thread->call;
  Registers *saved = &thread->saved;
  long left = call->left ? *argument_in(saved, call->left) : 0;
  long result;
  thread->call = NULL;
  if (trace(PEEKUSR, thread, offsetof(Registers, rax), &result) < 0) return;

  release_timer(thread, result >= 0);
  saved->orig_rax &= ~restart_mark;
  if (is_wait(call)) {
    bool is_interrupted = result == -EINTR || (result <= -ERESTARTSYS && result >= -ERESTART_RESTARTBLOCK);
    // A call like select always updates its time-out. A sleep tells the time that is left only if it was interrupted.
    if (left && thread->wait_end && (call->left == call->time || is_interrupted)) {
      long time[2];
      long now = 0;
      read_with_setting(CLOCK_MONOTONIC, &now, &thread->setting);
      long remaining = thread->wait_end - node_time(&thread->setting, CLOCK_MONOTONIC, now);
      store_nanoseconds(time, call->left == call->time && result == 0 ? 0 : remaining, call);
      poke(thread, left, time, 2);
    }

    // Make the kernel restart the call from its beginning, so that it passes the filter and is translated again. The
    // kernel's usual restart of a sleep (restart_syscall) would keep the old translation.
    if (result == -EINTR || result == -ERESTART_RESTARTBLOCK) result = -ERESTARTNOHAND;
    if (is_interrupted) {
      saved->orig_rax |= restart_mark;
      trace(INTERRUPT, thread, 0, 0);
    }
  } else if (result >= 0 && call->use == READS_CLOCK) result = answer_reading(thread, call, result);
  else if (result >= 0 && call->use == ALARM) {
    long remaining = to_nanoseconds(slot_of(thread)->old + 2, call) * rate_of(&thread->setting, CLOCK_MONOTONIC);
    // alarm returns the seconds that were left of the previous alarm: rounded, but 0 only if there was none.
    if (remaining == 0) result = 0;
    else if (remaining < SECOND) result = 1;
    else result = (remaining + SECOND / 2) / SECOND;
  } else if (result >= 0) translate_time_left(thread, call, left);

  saved->rax = result;
  trace(SETREGS, thread, 0, saved);
}

// Interrupts each wait that was translated with an older setting, so that it restarts with the current one.
static void interrupt_outdated_waits(void) {
  Setting setting = shared_clock->setting;
  for (Thread *thread = threads; thread < threads + thread_count; thread++)
    if (id_of(thread) && is_wait(thread->call) && is_stale(&thread->setting, &setting, thread->clock))
      trace(INTERRUPT, thread, 0, 0);
}

// Hides a stop from the program. Some calls fail with EINTR at any stop (signal(7)), and a traced thread also stops for
// signals that it ignores. This makes such a call restart, unless a handler runs. Returns whether the thread is in a
// call.
static bool hide_stop(Thread *thread) {
  Registers registers;
  if (trace(GETREGS, thread, 0, &registers) < 0 || (int)registers.orig_rax < 0) return false;
  int number = registers.orig_rax;
  int timeout_ms = number == __NR_epoll_wait || number == __NR_epoll_pwait ? (int)registers.r10 : -1;
  if ((long)registers.rax != -EINTR || number == __NR_close) return true;
  registers.rax = -ERESTARTNOHAND;

  // Without a rate, the filter does not stop an epoll wait, so its start is unknown. If each restart waited the full
  // time, frequent stops would keep it from ever ending. So its time counts from the first stop.
  if (!has_rate && timeout_ms > 0) {
    long now = machine_now(CLOCK_MONOTONIC);
    if (!(registers.orig_rax & restart_mark)) thread->wait_end = now + timeout_ms * (long)MILLISECOND;
    if (now >= thread->wait_end) registers.rax = 0;
  }

  if (is_wait(timed_call(number))) registers.orig_rax |= restart_mark;
  trace(SETREGS, thread, 0, &registers);
  return true;
}
