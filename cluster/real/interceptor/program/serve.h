// The main loop of the interceptor. It waits for three things: requests from Minos, signals, and calls of the node.
//
// To the outside, the interceptor behaves like the node itself: it forwards signals to its child, and ends with the
// child's exit code or signal.

// Decides whether to hold a call at this point. When the order in force (orders.h) holds its first call, the order
// counts as reached, and Minos is told.
static bool should_hold(PointKind kind, const char *point, const Request *request) {
  bool is_change = kind != LOG && !is_reading(kind);
  if (order.stage == REACHED) return (order.hangs && is_change) || strings_equal(order.pattern.bytes, point);
  if (order.stage == NONE || !matches(order.pattern.bytes, point)) return false;
  // A read matches only a pattern that names its call.
  if (is_reading(kind) && order.pattern.bytes[0] == '*') return false;
  if (order.needs_short_write && !measure_write(request).cut) return false;
  if (order.skip-- > 0) return false;
  if (!still_waits(request->id)) return false;

  order.stage = REACHED;
  order.call = *request;
  set_text(&order.file, file_of_point.bytes);
  set_text(&order.pattern, point);
  send_event("reached", order.number, point, 0);
  return true;
}

// Reports calls that a signal has interrupted before the interceptor received them. Linux has no way to prevent that.
// Such a call is restarted, or fails with EINTR if the handler lacks SA_RESTART. The kernel numbers all reported calls,
// so an interrupted one shows as a gap in the numbers.
static void notice_interruptions(const Request *request) {
  static __u64 next_id;
  if (next_id && request->id != next_id) {
    const char *when = "run";
    if ((int)request->pid == sentinel) when = "end";
    else if (has_rested) when = "pause";
    send_event("interrupted", 0, when, 0);
  }

  next_id = request->id + 1;
  has_rested = false;
}

static void report_handlers(void) {
  int count = 0;
  for (int signal = 0; signal < COUNT(handler_installers); signal++) count += handler_installers[signal] != 0;
  send_event("handlers", count, "", 0);
}

// Receives one call of the node, and answers or holds it.
static void receive_call(void) {
  static bool has_reported_denial;
  Request request = {0};
  long result = sys(ioctl, listener, SECCOMP_IOCTL_NOTIF_RECV, &request);
  // The call may have been interrupted since the listener became ready.
  if (result == -ENOENT || result == -EINTR) return;
  check_or_exit(result, "receive a call");

  notice_interruptions(&request);
  // A thread that makes a new call has returned from its previous one.
  forget_thread(request.pid);
  if ((int)request.pid == sentinel) return answer_call(request.id, 0);
  if (request.data.nr == __NR_rt_sigaction) {
    if (record_handler(&request)) report_handlers();
    return answer_call(request.id, 0);
  }

  Text point;
  PointKind kind = name_point(&point, &request);
  if (is_denied && !has_reported_denial && still_waits(request.id)) {
    has_reported_denial = true;
    send_event("denied", 0, "", 0);
  }
  if (kind == NO_POINT) return answer_call(request.id, error_of_sync(&request, false));

  report_seen(kind, point.bytes);
  if (should_hold(kind, point.bytes, &request))
    held[held_count++] = (struct Held){request, kind, strings_equal(order.pattern.bytes, point.bytes)};
  else
    finish_call(&request, kind, strings_equal(pending_error.point.bytes, point.bytes), error_of_sync(&request, false));
}

static void block_signals(unsigned long mask) {
  sys(rt_sigprocmask, SIG_SETMASK, &mask, NULL, sizeof mask);
}

// Ends the interceptor with the child's exit code or signal. If the child has left processes behind, their calls still
// need answers, so a forked copy of the interceptor returns from here and serves them.
static void exit_like_child(int status) {
  child = 0;
  // The listener hangs up when no process of the node is left.
  struct pollfd users = {listener, 0, 0};
  // The tracer ends a moment after the last process. If it was killed, it has taken the node with it.
  sys(ppoll, &users, 1, &(struct timespec){.tv_nsec = needs_tracer() ? TRACER_ENDS_WITHIN_MS * 1000000 : 0});
  int tracer_status = 0;
  if (tracer && users.revents & POLLHUP) sys(wait4, tracer, &tracer_status, 0);
  if (tracer_status) send_event("unable", 0, "killed ", 0);
  send_event("ended", 0, "", 0);

  if (!(users.revents & POLLHUP) && sys(clone, SIGCHLD) == 0) return;

  // A wait status has the signal in its low seven bits, and the exit code in its second byte.
  int signal = status & 0x7f;
  if (signal) {
    sys(prctl, PR_SET_DUMPABLE, 0);
    block_signals(~(1UL << (signal - 1)));
    sys(kill, sys(getpid, 0), signal);
  }
  // Process 1 of a container survives its own signal, and ends with the code that a shell would show.
  sys(exit_group, signal ? 128 + signal : status >> 8);
}

// Forwards a signal to the child, and collects the processes that have ended.
static void receive_signal(void) {
  struct signalfd_siginfo signal;
  if (sys(read, signals, &signal, sizeof signal) < 0 || !child) return;
  if (child_status < 0 && signal.ssi_signo != SIGCHLD && signal.ssi_signo != SIGCONT)
    sys(kill, child, signal.ssi_signo);

  int status;
  for (long ended; (ended = sys(wait4, -1, &status, WNOHANG)) > 0;) {
    if (ended == child) child_status = status;
    if (ended == sentinel) sentinel = 0;
    if (ended == tracer && status) send_event("unable", 0, "killed ", 0);
    if (ended == tracer) tracer = 0;
  }

  if (child_status < 0) return;
  // The child has ended. The sentinel must make its call and end, before the interceptor does.
  if (!sentinel) return exit_like_child(child_status);
  shared->has_child_ended = true;
  sys(kill, sentinel, SIGCONT);
}

// Runs until the child has ended and no process uses the filter any more.
static void serve(void) {
  for (bool has_users = true; has_users || child;) {
    bool receives = has_users && !is_resting && held_count < MAX_HELD;
    struct pollfd files[] = {{minos_socket, POLLIN, 0}, {signals, POLLIN, 0}, {receives ? listener : -1, POLLIN, 0}};
    if (sys(ppoll, files, COUNT(files)) <= 0) continue;
    // Requests come first, so that an order that was sent during a pause applies to the first call after the pause.
    if (files[0].revents) receive_request();
    else if (files[1].revents) receive_signal();
    else if (files[2].revents & POLLIN) receive_call();
    else if (files[2].revents & POLLHUP) has_users = false;
  }
}
