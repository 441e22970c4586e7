#!/bin/sh
# Builds the small programs in C for both architectures. The interceptor has a script of its own, beside its sources.
# The compilers in docker/c-compilers.txt give the committed bytes, and `bash docker/prepare.sh --systems` installs them.
# The build id of each binary is the hash of its sources, and build-programs.test.ts compares them.
set -eu
cd "$(dirname "$0")/.."

# compile PROGRAM PROCESSOR NAME: builds PROGRAM-NAME without any C library. NAME is what Node.js calls the processor.
# A program uses only a part of base.h, so unused functions are no error.
compile() {
  sources=$(find "$(dirname "$1")" -name '*.[ch]' | LC_ALL=C sort)
  # shellcheck disable=SC2086 # No name of a source has a space.
  source_hash=$(cat $sources cluster/real/interceptor/program/base.h | sha256sum | cut -d ' ' -f 1)

  "$2-conda-linux-gnu-gcc" -std=gnu23 -Wall -Wextra -Werror -Wno-unused-function -funsigned-char -ffreestanding \
    -fno-stack-protector -fno-asynchronous-unwind-tables -fno-unwind-tables -fno-ident -nostdlib -s \
    -Os -fno-pie -no-pie -static -Wl,--build-id="0x$source_hash",-z,noexecstack,-z,norelro -o "$1-$3" "$1.c"
}

build() {
  compile "$1" x86_64 x64
  compile "$1" aarch64 arm64
}

build cluster/real/boot/program/boot
build cluster/real/exits/program/exits
build cluster/real/os/program/sockets
build extensions/applications/requests/program/capture
build docker/compose/links/program/late
