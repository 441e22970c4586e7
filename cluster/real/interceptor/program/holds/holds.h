// Holds single threads at the entries of functions, so that a race of microseconds stays open for milliseconds.
//
// An order draws some of the program's functions, and gives each a breakpoint, which its first hit removes. One thread
// of the node is held at a time. What happens at a hit depends on how often the function runs:
//
//   frequent   The function was hit in the first moments of the order, or several times since. Such functions take
//              turns: one of them has a breakpoint at a time.
//   rare       The breakpoint waits until something unusual calls the function, such as a stop or an election.
//   named      The order asks for the function by its name. Such functions get every other turn, and their holds cut
//              any other hold short.
//
// A token bucket limits the time of all holds. A turn is given only while the bucket is full, so its content is saved
// for the rare functions, which come many at once.
#include "functions.h"
#include "processes.h"

enum {
  // One function in DRAWN_ONE_IN is drawn, but about MIN_DRAWN at least and about MAX_DRAWN at most.
  DRAWN_ONE_IN = 6,
  MIN_DRAWN = 300,
  MAX_DRAWN = 2000,
  MAX_BREAKPOINTS = 16384,
  // A function is frequent if it is hit within LEARNING_MS of its draw, or FREQUENT_HITS times.
  LEARNING_MS = 100,
  FREQUENT_HITS = 3,
  // A rare function gets its breakpoint back this long after a hit.
  REARM_AFTER_MS = 250,
  // The bucket has room for BUCKET_HOLDS holds, and gains one in REFILL_FACTOR times the length of a hold.
  BUCKET_HOLDS = 16,
  REFILL_FACTOR = 5,
  // During its start, a native program may check or move its code, install handlers, and change to another user. So
  // its process gets no breakpoints for this long.
  NATIVE_START_MS = 300
};

typedef struct {
  // The program is null once its last process has ended.
  const Program *program;
  const Function *function;
  bool is_set, is_named;
  int hits;
  long drawn_ms, hit_ms;
} Breakpoint;

static Breakpoint breakpoints[MAX_BREAKPOINTS];
static int breakpoint_count;
static bool has_ever_drawn;

// The order in force. `hold_ms` is 0 without one, `seed` is 0 if it draws nothing, and each name stands between tabs.
static struct {
  long hold_ms, seed;
  char names[PIPE_BUF - 2 * sizeof(long)];
} hold_order;

// The interceptor passes each order to the tracer through this pipe. A write of PIPE_BUF bytes is atomic.
static int order_pipe[2];

// The hold that is under way, if `thread` is not 0.
static struct {
  int thread;
  long until_ms;
  bool is_named;
} current_hold;

// The frequent function whose turn it is, or null.
static Breakpoint *current_turn;
static long bucket_full_at_ms;

// The request "hold-threads HOLD_MS SEED NAMES". The interceptor runs this, and the tracer runs all else in this file.
static void pass_hold_order(int tracer, const char *details) {
  memset(&hold_order, 0, sizeof hold_order);
  hold_order.hold_ms = parse_number(&details);
  hold_order.seed = parse_number(&details);
  for (int index = 0; details[index] && index < COUNT(hold_order.names) - 1; index++)
    hold_order.names[index] = details[index];

  if (!tracer) return;
  sys(write, order_pipe[1], &hold_order, sizeof hold_order);
  sys(kill, tracer, SIGALRM);
}

// Spreads each bit of a number over all bits of the result.
static unsigned long scramble(unsigned long number) {
  for (int round = 0; round < 3; round++) number = (number ^ number >> 32) * 0x9e3779b97f4a7c15;
  return number ^ number >> 32;
}

// The draw depends on the name, so that a seed means nearly the same functions in another build of the program.
static bool is_drawn(const Program *program, const Function *function) {
  if (!hold_order.seed) return false;
  unsigned long wanted = program->function_count / DRAWN_ONE_IN;
  if (wanted < MIN_DRAWN) wanted = MIN_DRAWN;
  if (wanted > MAX_DRAWN) wanted = MAX_DRAWN;

  unsigned long hash = hold_order.seed;
  for (const char *cursor = function->name; *cursor; cursor++) hash = hash * 1000003 + *cursor;
  return (scramble(hash) >> 32) * program->function_count >> 32 < wanted;
}

static bool is_named(const Function *function) {
  if (!hold_order.names[0]) return false;

  Text name;
  set_text(&name, "\t");
  append_name(&name, function->name);
  append_text(&name, "\t");
  return skip_past(hold_order.names, name.bytes);
}

// Draws the functions of a program, unless that was done for another of its processes.
static void draw_functions(const Program *program, long now_ms) {
  for (Breakpoint *point = breakpoints; point < breakpoints + breakpoint_count; point++)
    if (point->program == program) return;

  has_ever_drawn = true;
  for (int index = 0; index < program->function_count && breakpoint_count < MAX_BREAKPOINTS; index++) {
    const Function *function = &program->functions[index];
    Breakpoint point = {program, function, .is_set = true, .is_named = is_named(function), .drawn_ms = now_ms};
    if (point.is_named || is_drawn(program, function)) breakpoints[breakpoint_count++] = point;
  }
}

// Sets or removes a breakpoint in all processes that take part.
static void switch_breakpoint(Breakpoint *point, bool is_set) {
  if (point->is_set == is_set) return;
  point->is_set = is_set;
  for (Process *process = processes; process < processes + process_count; process++)
    if (process->takes_part && process->program == point->program) write_breakpoint(process, point->function, is_set);
}

// Gives a process the breakpoints of the order, if it lacks them and can take them by now.
static void admit_process(Process *process, long now_ms) {
  if (!process->program || process->takes_part || process->fitness != HOLDABLE) return;
  if (!process->program->is_go && now_ms - process->began_ms < NATIVE_START_MS) return;
  process->fitness = present_fitness(process);
  if (process->fitness != HOLDABLE) return report_fitness(process);

  process->takes_part = true;
  draw_functions(process->program, now_ms);
  for (Breakpoint *point = breakpoints; point < breakpoints + breakpoint_count; point++)
    if (point->is_set && point->program == process->program) write_breakpoint(process, point->function, true);
}

// Removes all breakpoints from a process, including those that it has inherited, and gives it no new ones.
static void exclude_process(Process *process, Fitness why) {
  if (!process->program || process->fitness == why) return;
  for (int index = 0; has_ever_drawn && index < process->program->function_count; index++)
    write_breakpoint(process, &process->program->functions[index], false);

  process->takes_part = false;
  process->fitness = why;
  report_fitness(process);
}

static void end_hold(void) {
  if (current_hold.thread) sys(ptrace, PTRACE_CONT, current_hold.thread);
  current_hold.thread = 0;
}

// Call this when a thread has ended or has executed a program. The first thread of a process stands for the process.
static void forget_holds_of(int id) {
  if (current_hold.thread == id) current_hold.thread = 0;
  Process *process = find_process(id);
  if (!process) return;

  if (process->program && process->program->users == 1)
    for (Breakpoint *point = breakpoints; point < breakpoints + breakpoint_count; point++)
      if (point->program == process->program) *point = (Breakpoint){0};
  remove_process(process);
}

static void clear_breakpoints(void) {
  for (Breakpoint *point = breakpoints; point < breakpoints + breakpoint_count; point++)
    switch_breakpoint(point, false);
  for (Process *process = processes; process < processes + process_count; process++) process->takes_part = false;

  breakpoint_count = 0;
  current_turn = NULL;
  bucket_full_at_ms = 0;
}

// Picks one of the named or of the frequent functions without a breakpoint, by reservoir sampling. Null if none is.
static Breakpoint *pick_turn(bool of_named, unsigned long random) {
  Breakpoint *picked = NULL;
  int count = 0;
  for (Breakpoint *point = breakpoints; point < breakpoints + breakpoint_count; point++) {
    if (point->is_set || !(of_named ? point->is_named : point->hits >= FREQUENT_HITS)) continue;
    count++;
    if (scramble(random + count) % count == 0) picked = point;
  }
  return picked;
}

// A turn ends even without a hit. Breakpoints would otherwise pile up while the load rests, and the next request would
// always be held in the first of its functions.
static void give_next_turn(long now_ms) {
  if (current_turn && !current_turn->is_named) switch_breakpoint(current_turn, false);
  current_turn = NULL;
  if (now_ms < bucket_full_at_ms) return;

  unsigned long random = scramble(machine_now(CLOCK_MONOTONIC));
  current_turn = pick_turn(random & 1, random) ?: pick_turn(!(random & 1), random);
  if (current_turn) switch_breakpoint(current_turn, true);
}

// Does all that is due at a tick of the tracer.
static void advance_holds(void) {
  while (sys(read, order_pipe[0], &hold_order, sizeof hold_order) > 0) {
    end_hold();
    clear_breakpoints();
  }
  if (!hold_order.hold_ms) return;

  long now_ms = monotonic_ms();
  if (now_ms >= current_hold.until_ms) end_hold();
  for (Process *process = processes; process < processes + process_count; process++) admit_process(process, now_ms);

  for (Breakpoint *point = breakpoints; point < breakpoints + breakpoint_count; point++)
    if (point->hits < FREQUENT_HITS && now_ms - point->hit_ms >= REARM_AFTER_MS) switch_breakpoint(point, true);
  give_next_turn(now_ms);
}

// An orderly stop comes only once in the life of a process, so it gets a full bucket.
static void notice_signal(int signal) {
  if (signal == SIGTERM || signal == SIGINT) bucket_full_at_ms = 0;
}

// Counts the hit of a breakpoint that was set, and returns whether its thread is to be held.
static bool count_hit(Breakpoint *point, long now_ms) {
  bool is_learning = now_ms - point->drawn_ms < LEARNING_MS;
  point->hits += is_learning ? FREQUENT_HITS : 1;
  point->hit_ms = now_ms;
  switch_breakpoint(point, false);

  if (point->is_named) return !current_hold.thread || !current_hold.is_named;
  bool is_bucket_empty = bucket_full_at_ms - now_ms > (BUCKET_HOLDS - 1) * REFILL_FACTOR * hold_order.hold_ms;
  return !is_learning && !is_bucket_empty && !current_hold.thread;
}

static void begin_hold(const Thread *thread, const Breakpoint *point, long now_ms) {
  end_hold();
  current_hold.thread = id_of(thread);
  current_hold.until_ms = now_ms + hold_order.hold_ms;
  current_hold.is_named = point->is_named;

  if (bucket_full_at_ms < now_ms) bucket_full_at_ms = now_ms;
  bucket_full_at_ms += REFILL_FACTOR * hold_order.hold_ms;

  Text name;
  truncate_text(&name, 0);
  append_name(&name, point->function->name);
  send_event("held", 0, name.bytes, 0);
}

// What becomes of a thread that has stopped with SIGTRAP.
typedef enum { GETS_SIGNAL, GOES_ON, IS_HELD, STAYS_STOPPED } TrapOutcome;

// A thread cannot pass a breakpoint that cannot be removed. Minos then ends the run with an error of its own.
static TrapOutcome give_up_on(const Thread *thread) {
  bool is_alive = trace(GETREGS, thread, 0, &(Registers){0}) == 0;
  if (is_alive) send_event("stuck", 0, "", 0);
  return STAYS_STOPPED;
}

static TrapOutcome handle_trap(Thread *thread) {
  Registers registers;
  siginfo_t signal;
  // These calls fail only for a thread that was killed.
  if (trace(GETREGS, thread, 0, &registers) < 0 || trace(GETSIGINFO, thread, 0, &signal) < 0) return GOES_ON;

  // After int3, the thread stands behind that one byte.
  registers.rip--;
  bool is_int3 = signal.si_code == SI_KERNEL;
  Process *process = find_process(process_id(thread));
  if (!process || (!process->program && process->fitness == UNREADABLE))
    return is_int3 && has_ever_drawn ? give_up_on(thread) : GETS_SIGNAL;

  const Function *function = is_int3 ? function_at(process, registers.rip) : NULL;
  if (!function) {
    exclude_process(process, HANDLES_TRAPS);
    return GETS_SIGNAL;
  }

  if (!write_breakpoint(process, function, false)) return give_up_on(thread);
  trace(SETREGS, thread, 0, &registers);

  // A function with several names may have been drawn more than once.
  long now_ms = monotonic_ms();
  const Breakpoint *holding = NULL;
  for (Breakpoint *point = breakpoints; point < breakpoints + breakpoint_count; point++) {
    bool is_hit = point->is_set && point->program == process->program && point->function->address == function->address;
    if (is_hit && count_hit(point, now_ms)) holding = point;
  }
  if (!holding) return GOES_ON;

  begin_hold(thread, holding, now_ms);
  return IS_HELD;
}
