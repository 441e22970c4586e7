// Translates timers: those of timerfd_settime, timer_settime, setitimer and alarm, and the time-outs of sockets.
//
// Unlike a wait, a timer outlasts the call that sets it. When the node's clock changes, the timer would fire at the
// wrong time. So the tracer remembers each timer, and then sets it again (re-arms it) with calls that it injects into a
// thread of the timer's process:
//
//   request_rearming      interrupts some threads of the process
//   rearm_next            picks an outdated timer, and asks whether a timerfd has unread expirations
//   read_timer            asks the kernel how much time is left
//   after_reading_timer   converts that to the new setting, and sets the timer
//
// The time-out of a socket counts as a timer that has only an interval.

typedef struct Timer {
  // The process that owns the timer, or 0 for a free entry.
  int process;
  // The call that sets the timer. `id` is that call's first argument, such as the descriptor of a timerfd. For a
  // socket, `option` is SO_RCVTIMEO or SO_SNDTIMEO.
  const TimedCall *call;
  int id, option;
  // The timer's clock, and the setting with which its times were translated.
  int clock;
  Setting setting;
  // The period, on the node's clock.
  long interval;
  // The thread that is setting it now.
  Thread *holder;
  // The newest process that has inherited the timer's descriptor, or 0. It takes the timer over when `process` has
  // ended or has closed the descriptor.
  int heir;
  // Set if re-arming the timer now would lose an expiration. The tracer tries again after its next tick (clock.h).
  bool is_postponed;
} Timer;

static Timer timers[MAX_THREADS];
static int timer_count;

// Returns null if there is no such timer. With process 0, it finds a free entry.
static Timer *find_timer(int process, const TimedCall *call, int id, int option) {
  for (Timer *timer = timers; timer < timers + timer_count; timer++)
    if (timer->process == process && (!process || (timer->call == call && timer->id == id && timer->option == option)))
      return timer;
  return NULL;
}

// Gives the timer to the process that has inherited it. If there is none, this frees the entry.
static void pass_to_heir(Timer *timer) {
  timer->process = timer->heir;
  timer->heir = 0;
}

// Call this when a thread has forked. The child becomes the heir of the timers that have a descriptor, because a new
// process inherits no others.
static void note_heir(Thread *parent, int child) {
  for (Timer *timer = timers; timer < timers + timer_count; timer++)
    if (timer->process == process_id(parent) &&
        (timer->call->number == __NR_timerfd_settime || timer->call->use == SOCKET))
      timer->heir = child;
}

// Ends the thread's hold on its timer. Without `is_kept`, the thread's process no longer has that timer.
static void release_timer(Thread *thread, bool is_kept) {
  if (!thread->timer) return;
  thread->timer->holder = NULL;
  if (!is_kept) pass_to_heir(thread->timer);
  thread->timer = NULL;
}

// Guesses the clock of a timer, which the call that sets the timer does not name. The guess is the clock whose current
// time on the node is nearest to the deadline.
static int clock_near(long deadline, const Setting *setting, long now) {
  static const int candidates[] = {CLOCK_MONOTONIC, CLOCK_BOOTTIME, CLOCK_REALTIME};
  int best = 0;
  unsigned long min_distance = ~0UL;
  for (const int *id = candidates; id < candidates + COUNT(candidates); id++) {
    long distance = deadline - node_time(setting, *id, now + shared_clock->base[*id]);
    if ((unsigned long)__builtin_labs(distance) < min_distance) {
      best = *id;
      min_distance = __builtin_labs(distance);
    }
  }
  return best;
}

// Translates the call in `registers`, which sets a timer, and remembers the timer. `now` is the machine's monotonic
// time. Returns false if the call stays as it is, or if the thread must wait (is parked) because another thread is
// setting the same timer.
static bool translate_timer(Thread *thread, const TimedCall *call, Registers *registers, long now) {
  Slot *slot = slot_of(thread);
  const Setting *setting = &thread->setting;
  bool is_absolute = call->flags && *argument_in(registers, call->flags) & ABSOLUTE;

  // Copy the program's times into the slot. An alarm becomes a setitimer, which can take fractions of a second.
  *slot = (Slot){0};
  if (call->use == ALARM) {
    slot->value[0] = (unsigned)registers->rdi;
    registers->orig_rax = __NR_setitimer;
    call = timed_call(__NR_setitimer);
    registers->rdi = ITIMER_REAL;
    registers->rdx = (long)slot->old;
  } else if (has_rate || is_absolute) {
    // Only ITIMER_REAL counts real time. The other timers of setitimer count processor time, and stay as they are.
    if (call->number == __NR_setitimer && (int)registers->rdi != ITIMER_REAL) return false;
    if (!peek(thread, *argument_in(registers, call->time), (long *)slot, call->use == SOCKET ? 2 : 4)) return false;
  }

  long interval = to_nanoseconds(slot->interval, call);
  long value = to_nanoseconds(slot->value, call);
  if (interval < 0 || value < 0) return false;

  int clock = is_absolute ? clock_near(value, setting, now) : CLOCK_MONOTONIC;
  int option = call->use == SOCKET ? registers->rdx : 0;
  Timer *timer = find_timer(process_id(thread), call, registers->rdi, option);
  thread->is_parked = timer && timer->holder;
  if (thread->is_parked) return false;
  // Without changes of the rate, a timer on the monotonic clock needs no translation, and need not be remembered.
  if (!has_rate && !is_wall_clock(clock)) {
    if (timer) timer->process = 0;
    return false;
  }

  if (!timer) timer = find_timer(0, NULL, 0, 0);
  if (!timer && timer_count < COUNT(timers)) timer = &timers[timer_count++];
  if (!timer) {
    report_obstacle(TOO_MANY, id_of(thread));
    return false;
  }
  *timer = (Timer){process_id(thread), call, registers->rdi, option, clock, *setting, interval, .holder = thread};
  thread->timer = timer;
  thread->clock = clock;

  store_nanoseconds(slot->interval, interval / rate_of(setting, clock), call);
  long end = machine_time(setting, clock, is_absolute ? value : node_time(setting, clock, now) + value);
  if (value) store_nanoseconds(slot->value, at_least_one(is_absolute ? end : end - now), call);
  *argument_in(registers, call->time) = (long)slot;
  return true;
}

// Converts the interval and the remaining time that the kernel has written to `address` to the node's rate.
static void translate_time_left(Thread *thread, const TimedCall *call, long address) {
  long times[4];
  double rate = rate_of(&thread->setting, thread->clock);
  if (!address || rate == 1 || !peek(thread, address, times, 4)) return;
  for (long *time = times; time < times + 4; time += 2)
    store_nanoseconds(time, to_nanoseconds(time, call) * rate, call);
  poke(thread, address, times, 4);
}

static void rearm_next(Thread *thread);

static void after_rearming(Thread *thread, long result) {
  release_timer(thread, result == 0);
  rearm_next(thread);
}

static void postpone(Thread *thread) {
  thread->timer->is_postponed = true;
  after_rearming(thread, 0);
}

static void after_reading_timer(Thread *thread, long result) {
  Timer *timer = thread->timer;
  Slot *slot = slot_of(thread);
  const TimedCall *call = timer->call;
  long left = to_nanoseconds(call->use == SOCKET ? slot->interval : slot->value, call);
  long now = 0;

  // An expired setitimer shows no time left until its signal has been delivered, and only then begins its next
  // interval. So it is re-armed later.
  if (result == 0 && left == 0 && to_nanoseconds(slot->interval, call) > 0) return postpone(thread);
  // The timer has expired, or is gone.
  if (result < 0 || left <= 0) return after_rearming(thread, -1);

  Setting before = timer->setting;
  read_with_setting(timer->clock, &now, &timer->setting);
  long end = machine_time(&timer->setting, timer->clock, node_time(&before, timer->clock, now + left));
  store_nanoseconds(slot->value, at_least_one(end - now), call);
  store_nanoseconds(slot->interval, timer->interval / rate_of(&timer->setting, timer->clock), call);

  long arguments[6] = {timer->id};
  if (call->use == SOCKET) {
    arguments[1] = SOL_SOCKET;
    arguments[2] = timer->option;
    arguments[4] = sizeof slot->interval;
  }
  arguments[call->time - 1] = (long)slot;
  inject(thread, SYSCALL_INSTRUCTION, call->number, arguments, after_rearming);
}

// Whether the timer was translated with an older setting, and can be re-armed now.
static bool is_outdated(const Timer *timer) {
  Setting setting = shared_clock->setting;
  return timer->process && !timer->holder && !timer->is_postponed && is_stale(&timer->setting, &setting, timer->clock);
}

static Timer *outdated_timer_of(Thread *thread) {
  for (Timer *timer = timers; timer < timers + timer_count; timer++)
    if (is_outdated(timer) && timer->process == process_id(thread)) return timer;
  return NULL;
}

// Asks the kernel how much time the thread's timer has left. `unread` is the result of the poll in `rearm_next`, and is
// positive if a timerfd has expirations that the program has not read. Re-arming would lose them, so it is postponed.
static void read_timer(Thread *thread, long unread) {
  Timer *timer = thread->timer;
  Slot *slot = slot_of(thread);
  if (unread > 0 && ((struct pollfd *)slot)->revents & POLLIN) return postpone(thread);

  *slot = (Slot){.old = {sizeof slot->interval}};
  long socket_arguments[6] = {timer->id, SOL_SOCKET, timer->option, (long)slot, (long)slot->old};
  long timer_arguments[6] = {timer->id, (long)slot};
  inject(thread, SYSCALL_INSTRUCTION, timer->call->getter,
         timer->call->use == SOCKET ? socket_arguments : timer_arguments, after_reading_timer);
}

// Re-arms the next outdated timer of the thread's process, or ends the injection. Call `begin_injecting` first.
static void rearm_next(Thread *thread) {
  Timer *timer = outdated_timer_of(thread);
  thread->timer = timer;
  if (!timer) return end_injecting(thread);
  timer->holder = thread;

  if (timer->call->number != __NR_timerfd_settime) return read_timer(thread, 0);
  memcpy(slot_of(thread), &(struct pollfd){timer->id, POLLIN, 0}, sizeof(struct pollfd));
  inject(thread, SYSCALL_INSTRUCTION, __NR_poll, (long[6]){(long)slot_of(thread), 1, 0}, read_timer);
}

// Whether the thread is in a call that transfers bytes. An interruption would make such a call return after only a part
// of them, which the program could notice, so the tracer leaves this thread alone.
static bool is_transferring(Thread *thread) {
  static const int transfers[] = {__NR_write,    __NR_writev,   __NR_sendto, __NR_sendmsg,
                                  __NR_sendmmsg, __NR_sendfile, __NR_splice};
  Text state;
  read_proc_file(&state, id_of(thread), "/syscall", -1);
  const char *cursor = state.bytes;
  int number = is_digit(*cursor) ? parse_number(&cursor) : -1;
  for (int index = 0; index < COUNT(transfers); index++)
    if (number == transfers[index]) return true;

  if (number != __NR_recvfrom && number != __NR_recvmsg) return false;
  // The arguments follow in hexadecimal. The flags are the fourth of recvfrom, and the third of recvmsg.
  for (int position = number == __NR_recvfrom ? 4 : 3; cursor && position > 0; position--)
    cursor = skip_past(cursor, "0x");
  long flags = 0;
  for (; cursor && is_alphanumeric(*cursor); cursor++)
    flags = 16 * flags + (is_digit(*cursor) ? *cursor - '0' : *cursor - 'a' + 10);
  return flags & MSG_WAITALL;
}

// Interrupts threads of each process that has an outdated timer. When one of them stops within a system call,
// `handle_stop` in clock.h uses that thread to re-arm the timer.
static void request_rearming(void) {
  bool is_needed = false;
  for (Timer *timer = timers; timer < timers + timer_count; timer++) {
    timer->is_postponed = false;
    is_needed |= is_outdated(timer);
  }

  // Each tick interrupts a few threads in rotation, because any single one may have ended or stay busy for long.
  enum { THREADS_PER_TICK = 8 };

  static int next_index;
  for (int step = 0, interrupted = 0; is_needed && step < thread_count && interrupted < THREADS_PER_TICK; step++) {
    next_index = (next_index + 1) % thread_count;
    Thread *thread = &threads[next_index];
    if (id_of(thread) && outdated_timer_of(thread) && !is_transferring(thread)) {
      interrupted++;
      trace(INTERRUPT, thread, 0, 0);
    }
  }
}
