// The threads that the tracer follows, and the tools of ptrace(2) with which it works on them.
//
// The tracer can read and write the memory of a stopped thread (`peek`, `poke`), and can inject a system call: it
// points the thread's registers at an instruction `syscall`, and restores them afterwards. The tracer never waits for
// one thread, because that thread may be paused, held at a crash point or killed. So an injection names a continuation,
// a function that the main loop calls when the injected call has returned.

// The kernel's `struct user_regs_struct`, which its headers lack.
typedef struct {
  unsigned long r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, rax, rcx, rdx, rsi, rdi, orig_rax, rip, cs, eflags, rsp,
      ss;
  unsigned long fs_base, gs_base, ds, es, fs, gs;
} Registers;

typedef struct Thread {
  // The call with a time (timed-calls.h) that the thread is in, if the tracer has to see its end. Otherwise null.
  const TimedCall *call;
  // The registers as the program has left them, during that call or an injected one.
  Registers saved;
  // The clock to which the call's time refers, and the setting with which that time was translated.
  int clock;
  Setting setting;
  // For a wait of a given length: when it ends on the node's monotonic clock. 0 for a wait until a given time.
  long wait_end;
  // The function to call when the injected call has returned, and how many stops come until then.
  void (*continuation)(struct Thread *, long result);
  int stops_left;
  // The program's own mask of blocked signals, while the tracer blocks them all for an injection.
  unsigned long saved_signal_mask;
  // The timer that the thread is setting, for its program or for the tracer (timers.h).
  struct Timer *timer;
  // A parked thread wants to set a timer that another thread is setting, and stays stopped until that is done.
  bool is_parked;
  // The id of its process. 0 until `process_id` has looked it up.
  int process;
  // Whether the tracer has looked if this thread begins a new process (../holds/processes.h).
  bool is_known;
} Thread;

static Thread threads[MAX_THREADS];
// The id of each entry of `threads`, or 0 for a free entry. `thread_count` entries have ever been used.
static int thread_ids[MAX_THREADS], thread_count;

static int id_of(const Thread *thread) {
  return thread_ids[thread - threads];
}

static Slot *slot_of(const Thread *thread) {
  return (Slot *)&shared_clock->slots[thread - threads];
}

static int process_id(Thread *thread) {
  if (!thread->process) thread->process = process_of(id_of(thread));
  return thread->process;
}

// Calls ptrace on a thread, as in `trace(GETREGS, thread, 0, &registers)`.
#define trace(request, thread, address, data) sys(ptrace, PTRACE_##request, id_of(thread), address, data)

static Thread *find_thread(int id) {
  for (int index = 0; index < thread_count; index++)
    if (thread_ids[index] == id) return &threads[index];
  return NULL;
}

// Why the clock cannot work for a program. `report_obstacle` sends a name for each of these to Minos, and
// ../../node-clock.ts explains the names.
typedef enum { HIDDEN, TRACED, NOT_64_BIT, NOT_MAPPED, TOO_MANY, IO_URING } Obstacle;

static void report_obstacle(Obstacle obstacle, int thread_id) {
  static const char *const names[] = {"hidden ", "traced ", "not-64-bit ", "not-mapped ", "too-many ", "io_uring "};
  static bool is_reported[COUNT(names)];
  Text line, program;

  // Each obstacle is reported only once, because the first report ends the run. A refusal of io_uring does not end it,
  // and so is reported every time.
  if (is_reported[obstacle] && obstacle != IO_URING) return;
  is_reported[obstacle] = true;

  set_text(&line, names[obstacle]);
  read_proc_file(&program, process_of(thread_id), "/comm", -1);
  for (const char *cursor = program.bytes; *cursor && *cursor != '\n'; cursor++)
    append_byte(&line, *cursor < ' ' || *cursor > '~' ? '?' : *cursor);
  send_event("unable", 0, line.bytes, 0);
}

// Finds the thread with this id, or adds it. Returns null if the table is full.
static Thread *thread_of(int id) {
  Thread *thread = find_thread(id);
  if (thread) return thread;

  thread = find_thread(0);
  if (!thread && thread_count < MAX_THREADS) thread = &threads[thread_count++];
  if (!thread) {
    report_obstacle(TOO_MANY, id);
    return NULL;
  }

  *thread = (Thread){0};
  thread_ids[thread - threads] = id;
  return thread;
}

// The register that holds an argument of a system call. Positions count from 1.
static unsigned long *argument_in(Registers *registers, int position) {
  unsigned long *all[] = {&registers->rdi, &registers->rsi, &registers->rdx,
                          &registers->r10, &registers->r8,  &registers->r9};
  return all[position - 1];
}

// Call this after a failed access to a thread's memory. If even its code cannot be read, the kernel hides the whole
// process, which is an obstacle. Otherwise the program has only passed a bad address.
static void report_if_hidden(const Thread *thread, long error) {
  long word;
  if (error == -ESRCH || trace(PEEKDATA, thread, thread->saved.rip & ~7, &word) != -EIO) return;
  report_obstacle(HIDDEN, id_of(thread));
}

// `peek` reads and `poke` writes `count` words of a thread's memory, and both return whether that worked. They go word
// by word, because Docker's default seccomp profile forbids process_vm_readv.
static bool peek(const Thread *thread, long address, long *words, int count) {
  for (int index = 0; index < count; index++) {
    long result = trace(PEEKDATA, thread, address + 8 * index, words + index);
    if (result < 0) {
      report_if_hidden(thread, result);
      return false;
    }
  }
  return true;
}

static bool poke(const Thread *thread, long address, const long *words, int count) {
  for (int index = 0; index < count; index++) {
    long result = trace(POKEDATA, thread, address + 8 * index, words[index]);
    if (result < 0) {
      report_if_hidden(thread, result);
      return false;
    }
  }
  return true;
}

// Saves the registers, and blocks all signals, because no handler of the program may run between injected calls.
static bool begin_injecting(Thread *thread) {
  unsigned long all = ~0UL;
  return trace(GETREGS, thread, 0, &thread->saved) == 0 &&
         trace(GETSIGMASK, thread, sizeof all, &thread->saved_signal_mask) == 0 &&
         trace(SETSIGMASK, thread, sizeof all, &all) == 0;
}

// Makes the stopped thread execute the instruction `syscall` at an address, once it goes on.
static void inject(Thread *thread, long address, int number, const long arguments[6],
                   void (*continuation)(Thread *, long)) {
  Registers registers = thread->saved;
  registers.rip = address;
  registers.rax = number;
  // -1 tells the kernel that the thread is in no system call, so that it does not try to restart one.
  registers.orig_rax = -1;
  for (int position = 1; position <= 6; position++) *argument_in(&registers, position) = arguments[position - 1];

  trace(SETREGS, thread, 0, &registers);
  thread->continuation = continuation;
  thread->stops_left = 2;
}

// Restores the registers and the signal mask. PTRACE_INTERRUPT then leads the thread through the kernel's handling of
// signals once more. There the kernel restarts a call that the thread was in before the injection, and stops the thread
// if its process was paused meanwhile.
static void end_injecting(Thread *thread) {
  trace(SETREGS, thread, 0, &thread->saved);
  trace(SETSIGMASK, thread, sizeof thread->saved_signal_mask, &thread->saved_signal_mask);
  trace(INTERRUPT, thread, 0, 0);
}
