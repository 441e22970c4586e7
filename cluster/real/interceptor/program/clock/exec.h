// Gives each program that the node executes our vDSO, and with it the node's clock.
//
// A new program finds its vDSO through the entry AT_SYSINFO_EHDR of the auxiliary vector on its initial stack
// (getauxval(3)). When execve has finished, and before the program's first instruction, the tracer takes three steps.
// In the first two, it makes the thread execute a system call (an injection, see threads.h):
//
//   after_executing   makes the thread map memory at VDSO_ADDRESS
//   after_mapping     makes the thread attach the shared clock behind it
//   after_attaching   copies our vDSO into that memory, and points the entry at it
//
// The kernel's vDSO stays mapped, because ours calls it.

// The compiled vdso.c, which is embedded in the interceptor.
__asm__(".section .rodata\n.balign 8\nvdso_image: .incbin \"vdso.so\"\n.balign 8\nvdso_image_end:\n.text");
extern const long vdso_image[], vdso_image_end[];

enum {
  // The value of the register cs in a 64-bit program.
  SEGMENT_OF_64_BIT_CODE = 0x33,
  // The two bytes of the instruction `syscall`, as a little-endian number.
  SYSCALL_BYTES = 0x050f,
  // AT_SYSINFO_EHDR.
  AUXV_VDSO = 33
};

// The System V segment of the shared clock. Attaching it needs no path and no descriptor, so it works after a chroot.
static int segment;
// Where the kernel's vDSO has __vdso_clock_gettime and an instruction `syscall`. The offsets hold in all processes.
static long offset_of_clock, offset_of_syscall;

// Finds those two offsets in the interceptor's own vDSO. Returns false if this machine has none.
static bool inspect_kernel_vdso(char **environment) {
  // The auxiliary vector follows the environment, and consists of pairs of a type and a value.
  while (*environment++) continue;
  const long *entry = (long *)environment;
  while (entry[0] && entry[0] != AUXV_VDSO) entry += 2;
  if (!entry[0] || !entry[1]) return false;

  const char *image = (char *)entry[1];
  const Elf64_Ehdr *header = (Elf64_Ehdr *)image;
  const Elf64_Shdr *sections = (Elf64_Shdr *)(image + header->e_shoff);
  for (const Elf64_Shdr *section = sections; section < sections + header->e_shnum; section++) {
    const char *begin = image + section->sh_offset;
    const char *end = begin + section->sh_size;
    for (const Elf64_Sym *symbol = (Elf64_Sym *)begin; section->sh_type == SHT_DYNSYM && (char *)symbol < end; symbol++)
      if (strings_equal(image + sections[section->sh_link].sh_offset + symbol->st_name, "__vdso_clock_gettime"))
        offset_of_clock = symbol->st_value;

    for (const char *cursor = begin; section->sh_flags & SHF_EXECINSTR && cursor + 1 < end; cursor++)
      if ((cursor[0] | cursor[1] << 8) == SYSCALL_BYTES) offset_of_syscall = cursor - image;
  }
  return offset_of_clock && offset_of_syscall;
}

// The address of the word that tells a new program where its vDSO is; 0 if there is none.
static long find_vdso_entry(const Thread *thread) {
  long cursor = thread->saved.rsp;
  long words[2];
  if (!peek(thread, cursor, words, 1)) return 0;

  // The count of the arguments comes first. The arguments and the environment each end with a null pointer.
  for (cursor += 8 * (words[0] + 2); peek(thread, cursor, words, 1) && words[0];) cursor += 8;
  for (cursor += 8; peek(thread, cursor, words, 2) && words[0]; cursor += 16)
    if (words[0] == AUXV_VDSO) return cursor + 8;
  return 0;
}

// Gives up on this program: tells Minos why it cannot get the clock (the obstacle), and lets the thread go on.
static void end_without_clock(Thread *thread, Obstacle obstacle) {
  // If the registers cannot be read, the thread was killed. It needs no clock then, so nothing is reported.
  if (trace(GETREGS, thread, 0, &(Registers){0}) == 0) report_obstacle(obstacle, id_of(thread));
  end_injecting(thread);
}

// The third step. `result` is that of shmat.
static void after_attaching(Thread *thread, long result) {
  long entry = find_vdso_entry(thread);
  // The address of the kernel's vDSO in this process.
  long kernel;
  bool is_done = result == (long)shared_clock && peek(thread, entry, &kernel, 1) &&
                 poke(thread, VDSO_ADDRESS, vdso_image, vdso_image_end - vdso_image) &&
                 poke(thread, SYSCALL_INSTRUCTION, (long[]){SYSCALL_BYTES, kernel + offset_of_clock}, 2) &&
                 poke(thread, entry, (long[]){VDSO_ADDRESS}, 1);

  if (is_done) end_injecting(thread);
  else end_without_clock(thread, NOT_MAPPED);
}

// The second step. `result` is that of mmap.
static void after_mapping(Thread *thread, long result) {
  Registers now;
  if (result != VDSO_ADDRESS || trace(GETREGS, thread, 0, &now) < 0) return end_without_clock(thread, NOT_MAPPED);
  // The thread stands just behind the two bytes of the instruction `syscall`, and executes that once more.
  inject(thread, now.rip - 2, __NR_shmat, (long[6]){segment, (long)shared_clock}, after_attaching);
}

// The first step. The thread is stopped at the end of execve.
static void after_executing(Thread *thread, long result) {
  long kernel;
  (void)result;
  if (!begin_injecting(thread)) return;
  if (thread->saved.cs != SEGMENT_OF_64_BIT_CODE) return end_without_clock(thread, NOT_64_BIT);
  if (!peek(thread, find_vdso_entry(thread), &kernel, 1)) return end_without_clock(thread, NOT_MAPPED);

  long arguments[] = {
      VDSO_ADDRESS, VDSO_BYTES, PROT_READ | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0};
  inject(thread, kernel + offset_of_syscall, __NR_mmap, arguments, after_mapping);
}
