/* The linker script for vdso.c. It gives the layout that C libraries and Go expect of a vDSO:
   one segment, which begins with the ELF header. FLAGS(5) is readable and executable, and FLAGS(4) is read-only.
   Since 2.35, glibc writes into a dynamic section unless that is marked read-only. */
PHDRS {
  all PT_LOAD FLAGS(5) FILEHDR PHDRS;
  dynamic PT_DYNAMIC FLAGS(4);
}
SECTIONS {
  . = SIZEOF_HEADERS;
  .dynamic : { *(.dynamic) } :all :dynamic
  .hash : { *(.hash) } :all
  .gnu.hash : { *(.gnu.hash) }
  .dynsym : { *(.dynsym) }
  .dynstr : { *(.dynstr) }
  .gnu.version : { *(.gnu.version) }
  .gnu.version_d : { *(.gnu.version_d) }
  .text : { *(.text .text.* .rodata .rodata.*) }
  .rela.dyn : { *(.rela.*) }
  /DISCARD/ : { *(.comment .eh_frame .note.*) }
}
ASSERT(SIZEOF(.rela.dyn) == 0, "nothing relocates a vDSO")
VERSION {
  LINUX_2.6 { global: __vdso_clock_gettime; __vdso_gettimeofday; __vdso_time; local: *; };
}
