// Carries out the requests of Minos. The most important ones are orders, which say at which crash point to hold a call.
//
// Each request is a line "N REQUEST", where N is a number that Minos chooses. It is answered with "done N RESULT".
//
//   start FILES LENT             starts the node. FILES is 1 to intercept file calls; LENT is 1 to drop CAP_SYS_PTRACE
//   hold SKIP PATTERNS           an order: let SKIP calls at a matching point pass, and hold the later ones
//   hang SKIP PATTERNS           the same, but once the point is reached, hold every change of a file
//   hang-write SKIP PATTERNS     like hang, but only a write that can be cut short reaches the point
//   release                      ends the order, and lets the held calls go on
//   fail ERRNO RETRIES           ends the order, and fails the reached call and the next RETRIES calls at its point
//   shorten ERRNO                ends the order with a short write. If ERRNO is not 0, the next call at that point
//                                fails with it
//   mark                         prepares the reached sync to lose its data
//   rest, work                   come before and after Minos pauses the node (see `prepare_pause`)
//   make-clock, set-clock, show-clock        see clock/clock.h
//   follow-threads               comes before `start` if threads may be held
//   hold-threads MS SEED NAMES   see holds/holds.h. With 0 for MS, no more threads are held
//
// The interceptor also sends these events:
//
//   seen 0 POINT                 the node has made a call at this crash point
//   reached N POINT              order N is holding a call
//   denied 0                     the kernel does not let the interceptor look into a process
//   handlers COUNT               so many signals have a handler without SA_RESTART
//   interrupted 0 WHEN           a signal has interrupted a call that waited for the interceptor
//   unable 0 OBSTACLE PROGRAM    the node's clock cannot work for this program
//   program PID FITNESS NAME     whether threads of this process can be held. Only PID is sent when the process ends
//   held 0 FUNCTION              a thread is being held at the entry of this function
//   stuck 0                      a breakpoint cannot be removed
//   ended 0                      the node has ended

// The kernel's headers lack these, or have them only since Linux 6.6.
enum { ERESTARTNOINTR = 513, WAKE_ON_SAME_CORE = 1 };

#define SET_LISTENER_FLAGS SECCOMP_IOW(4, __u64)

// The table of crash points that were seen has MAX_SEEN entries, and one point is reported at most every SEEN_EVERY_MS.
enum { SEEN_EVERY_MS = 20, MAX_SEEN = 1024, MAX_HELD = 4096 };

// So many first calls at a point that reads are all reported, because Minos counts them to choose one.
enum { COUNTED_READS = 128 };

enum {
  // The longest wait for other threads to return from their file calls.
  SETTLE_WITHIN_MS = 300,
  // The clock that gives files their times advances at least this often.
  CLOCK_TICK_MS = 11,
  // The longest wait for a short write to show in its file.
  WRITE_WITHIN_MS = 1100,
  // The longest wait for the tracer (tracer.h) to end after the node.
  TRACER_ENDS_WITHIN_MS = 50
};

// The interceptor's descriptors and children:
//
// - `listener` delivers the node's calls. If no file calls are intercepted, it is instead a pipe that the tracer holds
//   open. In both cases it hangs up when the node's last process has ended.
// - `signals` is a signalfd.
// - `child` and `tracer` are the pids of the node's program and of its tracer, or 0.
static int listener, signals, child, tracer;
// What the request `start` has set.
static bool is_started, watches_files, is_ptrace_lent;
// The wait status of the child, once it has ended.
static int child_status = -1;
// The pid of a helper under the same filter, which makes one call after the child's end. See `start_sentinel`.
static int sentinel;
// `is_resting` holds between the requests `rest` and `work`, and `has_rested` from `rest` until the next call.
static bool is_resting, has_rested;

// Memory that is shared with the sentinel, and with the child until that executes the program. The child leaves the
// result of each step of its start here: installing the filter, sending a copy of the listener to Minos (`deposit`),
// starting the sentinel, entering the clock, and executing the program. A negative result is an errno.
static volatile struct {
  long listener, deposit, sentinel, clock, execution;
  bool has_child_ended;
} * shared;

// The order in force.
static struct {
  enum { NONE, ARMED, REACHED } stage;

  // `number` is that of the request, and `skip` counts the matching calls that may still pass.
  long number, skip;
  bool hangs, needs_short_write;
  // The patterns of the order. Once it is reached, this is the name of the point itself.
  Text pattern;
  // The call that has reached the point, and the real name of its file.
  Request call;
  Text file;
} order;

// Whether the order waits for a call that the filter reports only on demand (calls.h).
static bool awaits_read(void) {
  const char *pattern = order.pattern.bytes;
  return order.stage == ARMED && (skip_prefix(pattern, kind_names[READ]) || skip_prefix(pattern, kind_names[LIST]));
}

// The next call at this point gets this error, if that is not 0, and so do `retries` calls after it.
static struct {
  Text point;
  int error;
  long retries;
} pending_error;

// The calls that are being held, in the order of their arrival. During a hang, not all of them are at the point.
static struct Held {
  Request call;
  PointKind kind;
  bool is_at_point;
} held[MAX_HELD];

static int held_count;

// Tells Minos that the node has passed a point, unless it was told so a moment ago.
static void report_seen(PointKind kind, const char *point) {
  // Hash tables with linear probing. Log lines and reads have their own tables, so they cannot crowd out changes.
  static struct Seen { unsigned long hash, at_ms, reports; } tables[3][MAX_SEEN];
  struct Seen *table = tables[is_reading(kind) ? 2 : kind == LOG];

  unsigned long hash = 0;
  for (const char *cursor = point; *cursor; cursor++) hash = hash * 1000003 + *cursor;

  struct timespec now;
  sys(clock_gettime, CLOCK_MONOTONIC, &now);
  unsigned long now_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000;

  for (int step = 0; step < MAX_SEEN; step++) {
    struct Seen *seen = &table[(hash + step) % MAX_SEEN];
    if (seen->hash && seen->hash != hash) continue;
    bool is_counted = is_reading(kind) && seen->reports < COUNTED_READS;
    if (!is_counted && now_ms - seen->at_ms < SEEN_EVERY_MS) return;

    // A repeated point is dropped if the socket is full, so that a busy Minos does not slow the node down. A new point
    // is always sent.
    send_event("seen", 0, point, seen->hash ? MSG_DONTWAIT : 0);
    *seen = (struct Seen){hash, now_ms, seen->reports + 1};
    return;
  }
}

// Makes a waiting call fail with this errno. With 0, the kernel carries the call out.
static void answer_call(__u64 id, int error) {
  struct seccomp_notif_resp response = {id, 0, -error, error ? 0 : SECCOMP_USER_NOTIF_FLAG_CONTINUE};
  while (sys(ioctl, listener, SECCOMP_IOCTL_NOTIF_SEND, &response) == -EINTR) continue;
}

// False if the call is gone, for example because its thread was killed.
static bool still_waits(__u64 id) {
  return sys(ioctl, listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &id) != -ENOENT;
}

// Answers a call at a crash point with `error`, or lets it go on with 0. `is_due` says that the call is at the point of
// `pending_error`, whose error is then used instead.
static void finish_call(const Request *call, PointKind kind, bool is_due, int error) {
  if (is_due && pending_error.error) {
    error = pending_error.error;
    if (pending_error.retries-- == 0) pending_error.error = 0;
  }

  if (!error && !is_reading(kind)) note_busy(call);
  answer_call(call->id, error);
}

// Ends the order, and answers all held calls.
static void release_held_calls(void) {
  for (struct Held *entry = held; entry < held + held_count; entry++)
    finish_call(&entry->call, entry->kind, entry->is_at_point, error_of_sync(&entry->call, true));
  held_count = 0;
  order.stage = NONE;
}

// Prepares for a pause of the node. A thread whose call the interceptor has received cannot be stopped, neither by
// SIGSTOP nor by the freezer of a control group. So each held thread is made to restart its call, and the interceptor
// receives no calls until the request `work`. The kernel restarts a call only for a thread that has got a signal. So
// the thread is sent SIGSTOP and SIGCONT, which cancel each other.
static void prepare_pause(void) {
  int kept = 0;
  for (int index = 0; index < held_count; index++) {
    const Request *call = &held[index].call;
    if (!still_waits(call->id)) continue;
    if (sys(tkill, call->pid, SIGSTOP) < 0) held[kept++] = held[index];
    else {
      sys(tkill, call->pid, SIGCONT);
      answer_call(call->id, ERESTARTNOINTR);
    }
  }

  held_count = kept;
  has_rested = true;
  is_resting = true;
}

static void receive_call(void);

// Waits until the file calls that began before a hang have returned. Returns false if that cannot be made sure, or if
// the reached call is gone.
static bool wait_for_busy_threads(void) {
  if (order.stage != REACHED || !order.hangs || is_resting || !still_waits(order.call.id)) return false;

  for (int waited_ms = 0; waited_ms < SETTLE_WITHIN_MS && held_count < MAX_HELD; waited_ms++) {
    forget_returned_threads();
    if (busy_count == 0) return !has_lost_track;
    // A thread may already wait with its next call.
    struct pollfd calls = {listener, POLLIN, 0};
    if (sys(ppoll, &calls, 1, &(struct timespec){.tv_nsec = 1000000}) > 0 && calls.revents & POLLIN) receive_call();
  }
  return false;
}

// Describes the bytes that the reached call will not write, as "OFFSET BYTES PATH".
static void describe_call(Text *result, long from, long to) {
  append_number(result, from);
  append_text(result, " ");
  append_number(result, to - from);
  append_text(result, " ");
  for (const char *name = order.file.bytes; *name && result->length < MAX_POINT_BYTES; name++)
    append_byte(result, *name < ' ' || *name > '~' ? '?' : *name);
}

// Ends the order, and makes the next call at its point fail with this error. That call is the reached one, unless the
// reached one has already been let through as a short write.
static void fail_reached_call(int error, long retries) {
  set_text(&pending_error.point, order.pattern.bytes);
  pending_error.error = error;
  pending_error.retries = retries;
  if (failed_sync.error) failed_sync.error = error ?: EIO;
  release_held_calls();
}

// Lets the reached write store only its first part. The interceptor lowers the process's limit on the size of files,
// lets the write run, and restores the limit. So the kernel itself cuts the write, and the file's position and flags
// apply as usual. No other call is answered while the limit is low.
static void shorten_reached_write(Text *result, int next_error) {
  const Request *call = &order.call;
  File before, now;
  if (!wait_for_busy_threads()) return release_held_calls();
  // Wait for the next tick of the clock of files. The write then surely changes the file's modification time, by which
  // the loop below sees that it has happened.
  sleep_ms(CLOCK_TICK_MS);

  Write write = measure_write(call);
  if (!write.cut || !find_file(&before, call)) return release_held_calls();
  describe_call(result, write.cut, write.end);

  // The limit is set through the id of the process. The thread may end right after its write, and the limit could then
  // not be restored through the thread's id.
  int process = process_of(call->pid);
  long old_limit = set_file_size_limit(process, write.cut);
  if (old_limit < 0) {
    truncate_text(result, 0);
    return release_held_calls();
  }

  finish_call(call, WRITE, false, 0);
  // Wait until the size or the time of the file changes. By then the kernel has read the limit, so it can be restored.
  for (int waited_ms = 0; waited_ms < WRITE_WITHIN_MS; waited_ms++, sleep_ms(1))
    if (!find_file(&now, call) || now.stats.st_size != before.stats.st_size ||
        now.stats.st_mtime_nsec != before.stats.st_mtime_nsec)
      break;
  set_file_size_limit(process, old_limit);

  // Remove the reached call, which is the first of the held ones.
  for (int index = 1; index < held_count; index++) held[index - 1] = held[index];
  held_count--;
  fail_reached_call(next_error, 0);
}

// Makes sure that the reached sync will fail, so that Minos may drop the data of its file. Answers "DEVICE INODE".
static void mark_reached_sync(Text *result) {
  if (!wait_for_busy_threads() || !mark_sync_failed(&order.call)) return;
  append_number(result, failed_sync.device);
  append_text(result, " ");
  append_number(result, failed_sync.inode);
}

// Carries out one request, and answers it. `details` points to what follows the request's first word.
static void handle_request(const char *line) {
  long number = parse_number(&line);
  const char *details;
  Text result;
  truncate_text(&result, 0);

  if ((details = skip_prefix(line, "hold ") ?: skip_prefix(line, "hang ") ?: skip_prefix(line, "hang-write "))) {
    release_held_calls();
    order.stage = ARMED;
    order.number = number;
    order.hangs = skip_prefix(line, "hang");
    order.needs_short_write = skip_prefix(line, "hang-write");
    order.skip = parse_number(&details);
    set_text(&order.pattern, details);
  } else if ((details = skip_prefix(line, "fail ")) && order.stage == REACHED) {
    Write write = measure_write(&order.call);
    if (!skip_prefix(order.pattern.bytes, kind_names[LOG])) describe_call(&result, write.start, write.end);
    int error = parse_number(&details);
    fail_reached_call(error, parse_number(&details));
  } else if ((details = skip_prefix(line, "shorten "))) shorten_reached_write(&result, parse_number(&details));
  else if (strings_equal(line, "mark")) mark_reached_sync(&result);
  else if (strings_equal(line, "release")) {
    pending_error.error = 0;
    release_held_calls();
  } else if (strings_equal(line, "rest")) prepare_pause();
  else if (strings_equal(line, "work")) is_resting = false;
  else if ((details = skip_prefix(line, "start "))) {
    is_started = true;
    watches_files = parse_number(&details);
    is_ptrace_lent = parse_number(&details);
  }
#ifdef __x86_64__
  else if ((details = skip_prefix(line, "make-clock "))) {
    has_clock = true;
    make_clock(details);
  } else if ((details = skip_prefix(line, "set-clock "))) set_clock(&result, details);
  else if (strings_equal(line, "show-clock")) show_clock(&result);
  else if (strings_equal(line, "follow-threads")) holds_threads = true;
  else if ((details = skip_prefix(line, "hold-threads "))) pass_hold_order(tracer, details);
#endif

  send_event("done", number, result.bytes, 0);
}

// Reads one line from Minos and carries it out. It reads byte by byte, so that the next line stays in the socket.
static void receive_request(void) {
  Text line;
  truncate_text(&line, 0);
  for (char byte; sys(read, minos_socket, &byte, 1) == 1; append_byte(&line, byte))
    if (byte == '\n') return handle_request(line.bytes);

  // The connection has closed.
  check_or_exit(is_started ? 0 : -EPIPE, "reach Minos");
  // Without Minos, the node runs on as if it had no interceptor.
  minos_socket = -1;
  is_resting = false;
  release_held_calls();
#ifdef __x86_64__
  if (holds_threads) pass_hold_order(tracer, "0");
#endif
}
