// Tells a process that has aborted itself from one that its supervisor has aborted, as Gunicorn does with a slow worker.
//
// Both have the same exit status. So a BPF program on the tracepoint `signal_generate` notes each process that sends
// SIGABRT. That takes root. The kernel removes the BPF program when this process ends.
#include <linux/bpf.h>

enum { MAX_SENDERS = 4096 };

// The map whose keys are the pids of the senders, or -1 if the kernel has refused the BPF program.
static int abort_senders = -1;

static void watch_aborts(void) {
  // The kernel requires the unused bytes of each request to be zero, as those of a static variable are.
  static union bpf_attr create, load, attach;

  create.map_type = BPF_MAP_TYPE_LRU_HASH;
  create.key_size = sizeof(int);
  create.value_size = sizeof(int);
  create.max_entries = MAX_SENDERS;
  int map = sys(bpf, BPF_MAP_CREATE, &create, sizeof create);

  // The fields of an instruction are its operation, destination, source, offset and constant.
  struct bpf_insn program[] = {
      // Skip to the end unless the first argument of the tracepoint is SIGABRT.
      {BPF_LDX | BPF_MEM | BPF_DW, BPF_REG_1, BPF_REG_1, 0, 0},
      {BPF_JMP | BPF_JNE | BPF_K, BPF_REG_1, 0, 10, SIGABRT},
      // Put the sender's pid on the stack.
      {BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_get_current_pid_tgid},
      {BPF_ALU64 | BPF_RSH | BPF_K, BPF_REG_0, 0, 0, 32},
      {BPF_STX | BPF_MEM | BPF_W, BPF_REG_10, BPF_REG_0, -4, 0},
      // Add the pid to the map, as both key and value. Loading the map takes two instructions.
      {BPF_LD | BPF_IMM | BPF_DW, BPF_REG_1, BPF_PSEUDO_MAP_FD, 0, map},
      {0},
      {BPF_ALU64 | BPF_MOV | BPF_X, BPF_REG_2, BPF_REG_10, 0, 0},
      {BPF_ALU64 | BPF_ADD | BPF_K, BPF_REG_2, 0, 0, -4},
      {BPF_ALU64 | BPF_MOV | BPF_X, BPF_REG_3, BPF_REG_2, 0, 0},
      {BPF_ALU64 | BPF_MOV | BPF_K, BPF_REG_4, 0, 0, BPF_ANY},
      {BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_map_update_elem},
      // Return 0.
      {BPF_ALU64 | BPF_MOV | BPF_K, BPF_REG_0, 0, 0, 0},
      {BPF_JMP | BPF_EXIT, 0, 0, 0, 0},
  };
  load.prog_type = BPF_PROG_TYPE_RAW_TRACEPOINT;
  load.insn_cnt = COUNT(program);
  load.insns = (long)program;
  load.license = (long)"";

  attach.raw_tracepoint.name = (long)"signal_generate";
  attach.raw_tracepoint.prog_fd = sys(bpf, BPF_PROG_LOAD, &load, sizeof load);
  if (sys(bpf, BPF_RAW_TRACEPOINT_OPEN, &attach, sizeof attach) >= 0) abort_senders = map;
}

// Says who has aborted a process. Only the first answer holds, because the pid is then forgotten for its next owner.
static const char *sender_of_abort(int pid) {
  if (abort_senders < 0) return "unknown";

  static union bpf_attr removal;
  removal.map_fd = abort_senders;
  removal.key = (long)&pid;
  return sys(bpf, BPF_MAP_DELETE_ELEM, &removal, sizeof removal) == 0 ? "self" : "other";
}
