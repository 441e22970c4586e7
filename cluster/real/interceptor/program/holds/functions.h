// Lists the functions of an executable file, at whose entries threads can be held (holds.h).
//
// A Go program has a table of its functions for its own stack traces, even if it is stripped. Any other program needs
// ELF symbols. A breakpoint in the middle of an instruction would corrupt the program, and a crash of the tracer would
// end it. So each offset is checked against the file, and Go's table counts only if two records of it agree.

// Whether the threads of a process can be held, or why not. ../../node-threads.ts explains the names.
// A shell only launches the program that matters, so it is reported like any other launcher.
typedef enum { HOLDABLE, NO_SYMBOLS, SHELL, ON_RUNTIME, SANITIZED, HANDLES_TRAPS, UNREADABLE } Fitness;

static const char *const fitness_names[] = {"holdable ",  "no-symbols ",    "no-symbols ", "runtime ",
                                            "sanitized ", "handles-traps ", "unreadable "};

enum {
  // Longer names are cut, so that they fit into an event.
  MAX_NAME_BYTES = 160,
  MAX_FUNCTIONS = 1 << 20,
  // A stripped program often exports a few functions by accident, which say nothing about its work.
  MIN_EXPORTED_FUNCTIONS = 100
};

typedef struct {
  // The entry, as the file gives it. A position-independent program is loaded at some distance from that.
  unsigned long address;
  // Both point into the mapped file.
  const char *name, *code;
} Function;

typedef struct {
  struct stat file;
  const char *image;
  Function *functions;
  int function_count;
  bool is_go;
  // How many processes run the program. The entry is free if none does.
  int users;
} Program;

// Returns a range of the file, or null if the file is shorter.
static const void *at_offset(const Program *program, unsigned long offset, unsigned long bytes) {
  unsigned long size = program->file.st_size;
  return offset <= size && bytes <= size - offset ? program->image + offset : NULL;
}

static const Elf64_Ehdr *header_of(const Program *program) {
  return at_offset(program, 0, sizeof(Elf64_Ehdr));
}

// Returns a segment if it is loaded with this permission, such as PF_X, and otherwise null.
static const Elf64_Phdr *loaded_segment(const Program *program, int index, unsigned permission) {
  const Elf64_Phdr *found = at_offset(program, header_of(program)->e_phoff + index * sizeof *found, sizeof *found);
  return found && found->p_type == PT_LOAD && found->p_flags & permission ? found : NULL;
}

// Returns the range of the file that is loaded at an address with this permission, or null.
static const void *at_address(const Program *program, unsigned long address, unsigned long bytes, unsigned permission) {
  for (int index = 0; index < header_of(program)->e_phnum; index++) {
    const Elf64_Phdr *loaded = loaded_segment(program, index, permission);
    if (loaded && address - loaded->p_vaddr < loaded->p_filesz)
      return at_offset(program, loaded->p_offset + address - loaded->p_vaddr, bytes);
  }
  return NULL;
}

// If the name begins with one of the words, each of which ends with a space, returns what follows. Otherwise null.
static const char *skip_any(const char *name, const char *words) {
  while (*words) {
    const char *rest = name;
    for (; *words != ' ' && *words == *rest; words++) rest++;
    if (*words == ' ') return rest;
    while (*words++ != ' ') continue;
  }
  return NULL;
}

// Most calls go to a language's own library, where a hold rarely falls into a race of the program. The exceptions are
// locks and names of files, because such a call is often the only one between a check and its use.
static bool is_of_go_library(const char *name) {
  if (skip_any(name, "sync.(*RWMutex).Lock sync.(*RWMutex).RLock os.OpenFile os.Rename os.Remove ")) return false;

  const char *rest = skip_any(name,
                              "runtime crypto net internal type go: golang.org google.golang.org vendor encoding archive "
                              "bufio bytes cmp compress container context database debug embed errors expvar flag fmt "
                              "hash html io iter log maps math mime path reflect regexp slices sort strconv strings "
                              "os sync syscall text time unicode unique weak ");
  bool is_listed = rest && (*rest == '.' || *rest == '/' || *rest == ':' || rest[-1] == ':');
  return is_listed || !skip_past(name, ".");
}

// These are the reserved names of C, the allocator jemalloc, and the mangled names of C++'s and Rust's libraries.
static bool is_of_native_library(const char *name) {
  return skip_any(name, "__ _dl_ _IO_ je_ _rjem_ _ZNSt _ZNKSt _ZSt _ZN3std _ZN4core _ZN5alloc ");
}

static void add_function(Program *program, unsigned long address, const char *name) {
  const char *code = at_address(program, address, 1, PF_X);
  if (code && program->function_count < MAX_FUNCTIONS)
    program->functions[program->function_count++] = (Function){address, name, code};
}

// The beginnings of `pcHeader` and `moduledata`, and a `functab`, in Go's runtime since release 1.18.
typedef struct {
  unsigned magic, sizes;
  unsigned long function_count, file_count, unused, names_offset, other_offsets[3], entries_offset;
} GoTable;

typedef struct {
  unsigned long table, names, name_bytes, other_tables[17], first_entry, last_entry, text;
} GoModule;

typedef struct {
  unsigned text_offset, record_offset;
} GoEntry;

// Adds the functions of a Go module. Returns false if these bytes are no module.
static bool read_go_module(Program *program, const GoModule *module) {
  // The names closely follow the table's header. This rules out nearly all other bytes at little cost.
  if (module->names - module->table - sizeof(GoTable) > 4096) return false;
  const GoTable *table = at_address(program, module->table, sizeof *table, PF_R);
  if (!table || (table->magic != 0xfffffff0 && table->magic != 0xfffffff1)) return false;
  if (module->names != module->table + table->names_offset || table->function_count > MAX_FUNCTIONS) return false;

  unsigned long count = table->function_count;
  unsigned long entries_address = module->table + table->entries_offset;
  const GoEntry *entries = at_address(program, entries_address, (count + 1) * sizeof *entries, PF_R);
  const char *names = at_address(program, module->names, module->name_bytes, PF_R);
  if (!entries || !names || !module->name_bytes || names[module->name_bytes - 1]) return false;
  if (module->first_entry != module->text + entries[0].text_offset) return false;
  if (module->last_entry != module->text + entries[count].text_offset) return false;

  for (const GoEntry *entry = entries; entry < entries + count; entry++) {
    const struct {
      unsigned text_offset, name_offset;
    } *record = at_address(program, entries_address + entry->record_offset, sizeof *record, PF_R);
    if (!record || record->text_offset != entry->text_offset || record->name_offset >= module->name_bytes) continue;

    const char *name = names + record->name_offset;
    // The compiler wraps each deferred call. Most of those release a lock, so a hold there would stop all threads.
    if (!is_of_go_library(name) && !skip_past(name, ".deferwrap"))
      add_function(program, module->text + entry->text_offset, name);
  }
  return true;
}

// Searches the program's data for Go's module. The sections would not do: with cgo, Go's code does not begin where the
// section `.text` does, and the table may have no section of its own.
static bool read_go_functions(Program *program) {
  for (int index = 0; index < header_of(program)->e_phnum; index++) {
    const Elf64_Phdr *data = loaded_segment(program, index, PF_W);
    if (!data || !at_offset(program, data->p_offset, data->p_filesz)) continue;

    unsigned long end = data->p_offset + data->p_filesz;
    for (unsigned long offset = data->p_offset & ~7UL; offset + sizeof(GoModule) <= end; offset += 8)
      if (read_go_module(program, (const GoModule *)(program->image + offset))) return true;
  }
  return false;
}

static const Elf64_Shdr *section_at(const Program *program, unsigned index) {
  const Elf64_Shdr *found = at_offset(program, header_of(program)->e_shoff + index * sizeof *found, sizeof *found);
  return found && found->sh_size && at_offset(program, found->sh_offset, found->sh_size) ? found : NULL;
}

// Whether a symbol shows that the program is an interpreter or a virtual machine. The name of a file says nothing: a
// server in Go may be called `node`, and Python may be called anything. These are the entry points that the runtimes'
// own executables define or import, so a native server that only embeds a language is still held. V8 is the exception,
// because it copies its own code, which would include the breakpoints.
static bool is_of_runtime(const char *name) {
  return skip_any(name,
                  "_ZN2v88internal _ZN4node5Start napi_create_object JLI_Launch Py_BytesMain Py_Main pypy_main_startup "
                  "ruby_run_node Perl_rsignal_state php_module_startup enif_alloc mono_main ");
}

// Adds the functions in the program's table of symbols of this type. With fewer than `min_count`, it has no symbols.
static Fitness read_symbols(Program *program, unsigned type, int min_count) {
  for (int index = 0; index < header_of(program)->e_shnum; index++) {
    const Elf64_Shdr *table = section_at(program, index);
    const Elf64_Shdr *names = table && table->sh_type == type ? section_at(program, table->sh_link) : NULL;
    if (!names || program->image[names->sh_offset + names->sh_size - 1]) continue;

    const Elf64_Sym *symbols = (const Elf64_Sym *)(program->image + table->sh_offset);
    for (const Elf64_Sym *symbol = symbols; symbol < symbols + table->sh_size / sizeof *symbol; symbol++) {
      if (symbol->st_name >= names->sh_size) continue;
      const char *name = program->image + names->sh_offset + symbol->st_name;
      // LeakSanitizer traces its own process.
      if (skip_any(name, "__asan_init __lsan_init ")) return SANITIZED;
      if (is_of_runtime(name)) return ON_RUNTIME;
      // Bash exports its functions for its loadable commands. The other shells have no symbols.
      if (strings_equal(name, "execute_command_internal")) return SHELL;

      // Before Go 1.18, the table has another format, so only this symbol shows that the rules for Go's names apply.
      if (type == SHT_SYMTAB && !program->is_go && skip_prefix(name, "runtime.goexit")) {
        program->is_go = true;
        program->function_count = 0;
        return read_symbols(program, type, min_count);
      }

      bool is_of_library = program->is_go ? is_of_go_library(name) : is_of_native_library(name);
      bool is_function = ELF64_ST_TYPE(symbol->st_info) == STT_FUNC && symbol->st_shndx && symbol->st_size;
      if (is_function && *name && !is_of_library) add_function(program, symbol->st_value, name);
    }
  }
  return program->function_count >= min_count ? HOLDABLE : NO_SYMBOLS;
}

static void unload_program(Program *program) {
  if ((long)program->image > 0) sys(munmap, program->image, program->file.st_size);
  if ((long)program->functions > 0) sys(munmap, program->functions, MAX_FUNCTIONS * sizeof(Function));
  *program = (Program){0};
}

// Maps an open executable, and lists its functions. `program->file` must be set.
static Fitness load_program(Program *program, int file) {
  program->image = (char *)sys(mmap, NULL, program->file.st_size, PROT_READ, MAP_PRIVATE, file);
  program->functions = (Function *)sys(mmap, NULL, MAX_FUNCTIONS * sizeof(Function), PROT_READ | PROT_WRITE,
                                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1);
  if ((long)program->image < 0 || (long)program->functions < 0) return UNREADABLE;

  const Elf64_Ehdr *header = header_of(program);
  if (!header || header->e_ident[EI_CLASS] != ELFCLASS64 || header->e_machine != EM_X86_64) return NO_SYMBOLS;

  Fitness by_exports = read_symbols(program, SHT_DYNSYM, MIN_EXPORTED_FUNCTIONS);
  if (by_exports != HOLDABLE && by_exports != NO_SYMBOLS) return by_exports;

  // Each of the two fuller tables replaces the exported functions, if the program has it.
  int exported_count = program->function_count;
  program->function_count = 0;
  program->is_go = read_go_functions(program);
  Fitness fitness = program->is_go ? HOLDABLE : read_symbols(program, SHT_SYMTAB, 1);
  if (fitness != NO_SYMBOLS) return fitness;

  program->function_count = exported_count;
  return by_exports;
}
