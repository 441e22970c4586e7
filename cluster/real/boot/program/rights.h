// Borrows the right to enter a boot, and gives it up again before any program of the node runs.
//
// Mounting a file and joining a namespace take CAP_SYS_ADMIN, which a container normally lacks. So Minos lends it to
// the container (docker/boot-rights.ts). A container's user gets capabilities only if it is root, which is why this
// program is installed there with the set-user-ID bit. The argument RIGHTS lists the steps that undo the loan:
//
//   admin          drop CAP_SYS_ADMIN for good
//   setpcap        drop CAP_SETPCAP, which is needed to drop the others
//   ptrace         drop CAP_SYS_PTRACE, which the container has borrowed for its interceptor
//   filter         refuse the system calls that the engine's default seccomp profile allows only with CAP_SYS_ADMIN
//   no-new-privs   set no_new_privs, which would have disabled the set-user-ID bit if the engine had set it

// The numbers of the system calls that the filter refuses, for one architecture. Only calls that work without the
// capability are listed. The others, such as mount, fail anyway once no user namespace can be made.
typedef struct {
  unsigned architecture;
  int clone, clone3;
  // These are unshare, setns, bpf, perf_event_open, fanotify_init and syslog.
  int refused[6];
} GuardedCalls;

// A process may also make the calls of its processor's 32-bit architecture, which have other numbers.
static const GuardedCalls guarded_calls[] = {
    {OWN_ARCHITECTURE, __NR_clone, __NR_clone3,
     {__NR_unshare, __NR_setns, __NR_bpf, __NR_perf_event_open, __NR_fanotify_init, __NR_syslog}},
#ifdef __x86_64__
    {AUDIT_ARCH_I386, 120, 435, {310, 346, 357, 336, 338, 103}},
#else
    {AUDIT_ARCH_ARM, 120, 435, {337, 375, 386, 364, 367, 103}},
#endif
};

enum {
  NEW_NAMESPACES =
      CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET,
  // The calls of the x32 interface have the numbers of x86-64, with this bit added.
  X32_BIT = 0x40000000,
  // The number of instructions that `append_filter` appends after its test of the architecture.
  STEPS_FOR_ARCHITECTURE = 9 + 2 * COUNT(guarded_calls->refused)
};

// Each of these macros appends one instruction of classic BPF at `next`. A jump says how many instructions it skips.
#define STEP(code, value) *next++ = (struct sock_filter)BPF_STMT(code, value)
#define LOAD(field) STEP(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define SKIP_UNLESS(test, value, steps) *next++ = (struct sock_filter)BPF_JUMP(BPF_JMP | test, value, 0, steps)

// Appends the instructions for one architecture, and returns their end.
static struct sock_filter *append_filter(struct sock_filter *next, const GuardedCalls *calls) {
  LOAD(arch);
  SKIP_UNLESS(BPF_JEQ, calls->architecture, STEPS_FOR_ARCHITECTURE);
  LOAD(nr);
  STEP(BPF_ALU | BPF_AND | BPF_K, ~X32_BIT);

  for (int index = 0; index < COUNT(calls->refused); index++) {
    SKIP_UNLESS(BPF_JEQ, calls->refused[index], 1);
    STEP(BPF_RET, SECCOMP_RET_ERRNO | EPERM);
  }

  // No filter can see the flags of clone3. With ENOSYS, a C library falls back to clone.
  SKIP_UNLESS(BPF_JEQ, calls->clone3, 1);
  STEP(BPF_RET, SECCOMP_RET_ERRNO | ENOSYS);

  SKIP_UNLESS(BPF_JEQ, calls->clone, 3);
  LOAD(args[0]);
  SKIP_UNLESS(BPF_JSET, NEW_NAMESPACES, 1);
  STEP(BPF_RET, SECCOMP_RET_ERRNO | EPERM);
  STEP(BPF_RET, SECCOMP_RET_ALLOW);
  return next;
}

static long install_filter(void) {
  struct sock_filter steps[COUNT(guarded_calls) * (2 + STEPS_FOR_ARCHITECTURE) + 1];
  struct sock_filter *next = steps;
  for (int index = 0; index < COUNT(guarded_calls); index++) next = append_filter(next, &guarded_calls[index]);
  STEP(BPF_RET, SECCOMP_RET_ALLOW);

  struct sock_fprog program = {next - steps, steps};
  return sys(seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program);
}

// Removes all capabilities of this process but `kept`, which has a bit for each, and makes the rest effective.
static long keep_capabilities(unsigned long kept) {
  struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct sets[2];
  long result = sys(capget, &header, sets);
  if (result < 0) return result;

  for (int half = 0; half < COUNT(sets); half++) {
    sets[half].permitted &= kept >> 32 * half;
    sets[half].inheritable &= kept >> 32 * half;
    sets[half].effective = sets[half].permitted;
  }
  return sys(capset, &header, sets);
}

// Undoes the set-user-ID bit, except for the two capabilities. All files are thus opened with the rights of the
// container's user, who could otherwise run this program to write anywhere as root. Returns 0 or the negative errno.
static long become_real_user(void) {
  long user = sys(getuid, 0);
  if (user == sys(geteuid, 0)) return 0;

  sys(prctl, PR_SET_KEEPCAPS, 1);
  long result = sys(setresuid, user, user, user);
  return result ?: keep_capabilities(1UL << CAP_SYS_ADMIN | 1UL << CAP_SETPCAP);
}

// Takes the steps that `rights` lists. Returns 0 or the negative errno.
static long give_up_rights(const char *rights) {
  unsigned long lent = 0;
  if (skip_past(rights, "admin")) lent |= 1UL << CAP_SYS_ADMIN;
  if (skip_past(rights, "setpcap")) lent |= 1UL << CAP_SETPCAP;
  if (skip_past(rights, "ptrace")) lent |= 1UL << CAP_SYS_PTRACE;

  // If the set-user-ID bit had no effect, the bounding set cannot be changed. With no_new_privs, no later program can
  // gain a capability from that set.
  bool is_still_bounding = false;
  for (int capability = 0; capability <= CAP_SYS_ADMIN; capability++)
    if (lent >> capability & 1 && sys(prctl, PR_CAPBSET_DROP, capability) < 0) is_still_bounding = true;
  if (is_still_bounding || skip_past(rights, "no-new-privs")) sys(prctl, PR_SET_NO_NEW_PRIVS, 1);

  // An engine that runs containers without any filter would not have refused these calls either.
  if (skip_past(rights, "filter") && sys(prctl, PR_GET_SECCOMP) == SECCOMP_MODE_FILTER) {
    long result = install_filter();
    if (result < 0) return result;
  }

  return keep_capabilities(sys(getuid, 0) == 0 ? ~lent : 0);
}
