// Knows which program each process of the node runs, and writes breakpoints into its code.
//
// A breakpoint is the instruction int3 in place of a function's first byte. One byte changes at once for all threads,
// so none has to be stopped for that. The write goes to the process's private copy of the page, and never to the file.
//
// A forked child inherits breakpoints, and a second thread may have hit one just before it was removed. So whether a
// trap is ours never depends on which breakpoints are set now. A trap is ours if it comes from the entry of a listed
// function, where the file has no int3.

enum { INT3 = 0xcc, MAX_PROGRAMS = 64, AUXV_ENTRY = 9 };

typedef struct {
  // The id is 0 in a free entry.
  int id;
  Fitness fitness;
  // Null unless the process was holdable when it began. The next two fields are set only with a program.
  Program *program;
  // The distance of the addresses in memory from those in the file.
  unsigned long load_bias;
  // A descriptor of /proc/ID/mem. Unlike ptrace, it goes on working if the process changes to another user.
  int memory;
  long began_ms;
  // Whether the process gets the breakpoints of the present order.
  bool takes_part;
} Process;

static Program programs[MAX_PROGRAMS];
static Process processes[MAX_THREADS];
// So many entries of `processes` have ever been used.
static int process_count;

static long monotonic_ms(void) {
  return machine_now(CLOCK_MONOTONIC) / MILLISECOND;
}

static Process *find_process(int id) {
  for (Process *process = processes; process < processes + process_count; process++)
    if (process->id == id) return process;
  return NULL;
}

// Appends a name in the form in which Minos knows it: printable, and not too long.
static void append_name(Text *text, const char *name) {
  for (int index = 0; name[index] && index < MAX_NAME_BYTES; index++)
    append_byte(text, name[index] < ' ' || name[index] > '~' ? '?' : name[index]);
}

static void report_fitness(const Process *process) {
  Text line, path;
  set_text(&line, fitness_names[process->fitness]);
  append_name(&line, executable_name(&path, process->id));
  send_event("program", process->id, line.bytes, 0);
}

// The address at which the kernel has put the program's entry point, or 0 if that cannot be read.
static unsigned long entry_point_of(int id) {
  unsigned long pairs[64][2] = {0};
  long file = open_proc_file(id, "/auxv", -1, O_RDONLY);
  if (file < 0) return 0;
  sys(read, file, pairs, sizeof pairs);
  sys(close, file);

  for (int index = 0; index < COUNT(pairs); index++)
    if (pairs[index][0] == AUXV_ENTRY) return pairs[index][1];
  return 0;
}

// Gives the process the program in an open file, which is loaded unless another process runs it too.
static Fitness share_program(Process *process, int file) {
  struct stat stats;
  if (sys(fstat, file, &stats) < 0) return UNREADABLE;

  Program *chosen = NULL;
  for (Program *program = programs; program < programs + MAX_PROGRAMS; program++) {
    bool is_same = program->file.st_dev == stats.st_dev && program->file.st_ino == stats.st_ino;
    if (program->users ? is_same : !chosen) chosen = program;
  }
  if (!chosen) return UNREADABLE;

  if (!chosen->users) {
    chosen->file = stats;
    Fitness fitness = load_program(chosen, file);
    if (fitness != HOLDABLE) {
      unload_program(chosen);
      return fitness;
    }
  }

  chosen->users++;
  process->program = chosen;
  return HOLDABLE;
}

static Fitness inspect_process(Process *process) {
  unsigned long entry_point = entry_point_of(process->id);
  long file = open_proc_file(process->id, "/exe", -1, O_RDONLY);
  process->memory = open_proc_file(process->id, "/mem", -1, O_RDWR);
  Fitness fitness = entry_point && file >= 0 && process->memory >= 0 ? share_program(process, file) : UNREADABLE;
  if (file >= 0) sys(close, file);

  if (process->program) process->load_bias = entry_point - header_of(process->program)->e_entry;
  else if (process->memory >= 0) sys(close, process->memory);
  return fitness;
}

// Call this while a process is stopped after its fork or its exec. Each process has a thread, so the table has room.
static Fitness add_process(int id) {
  Process *process = find_process(0) ?: &processes[process_count++];
  *process = (Process){.id = id, .began_ms = monotonic_ms()};
  process->fitness = inspect_process(process);
  report_fitness(process);
  return process->fitness;
}

static void remove_process(Process *process) {
  send_event("program", process->id, "", 0);
  if (process->program) {
    sys(close, process->memory);
    if (--process->program->users == 0) unload_program(process->program);
  }
  *process = (Process){0};
}

// Sets or removes a breakpoint, and returns whether that worked. Code that the program has changed is left alone.
static bool write_breakpoint(const Process *process, const Function *function, bool is_set) {
  unsigned long address = process->load_bias + function->address;
  char wanted = is_set ? INT3 : *function->code;
  char present;
  if (sys(pread64, process->memory, &present, 1, address) != 1) return false;
  if (present != INT3 && present != *function->code) return !is_set;
  return present == wanted || sys(pwrite64, process->memory, &wanted, 1, address) == 1;
}

// The function whose breakpoint can be at this address of the process, or null.
static const Function *function_at(const Process *process, unsigned long address) {
  const Program *program = process->program;
  for (int index = 0; program && index < program->function_count; index++) {
    const Function *function = &program->functions[index];
    if (process->load_bias + function->address == address && *function->code != INT3) return function;
  }
  return NULL;
}

// Whether SIGTRAP is in a set of signals of proc_pid_status(5). Its bit is the lowest of the 15th of 16 hex digits.
static bool lists_trap(const Text *status, const char *label) {
  const char *digits = skip_past(status->bytes, label);
  return !digits || (is_digit(digits[14]) ? digits[14] - '0' : digits[14] - 'a' + 10) & 1;
}

// Checks what a process may have changed since its start.
static Fitness present_fitness(const Process *process) {
  // If the kernel hides the process by now, it would hide its children too, which would then keep their breakpoints.
  if (!entry_point_of(process->id)) return UNREADABLE;
  if (process->program->is_go) return HOLDABLE;

  // If a thread hits a breakpoint while it blocks or ignores SIGTRAP, the kernel resets the action of that signal. Go
  // blocks it only within its runtime, which gets no breakpoints.
  Text status;
  read_proc_file(&status, process->id, "/status", -1);
  return lists_trap(&status, "SigCgt:\t") || lists_trap(&status, "SigIgn:\t") ? HANDLES_TRAPS : HOLDABLE;
}
