#!/bin/sh
# Builds minos-exits for both architectures. The compilers of Debian 12 give the committed bytes:
#   apt-get install gcc gcc-aarch64-linux-gnu linux-libc-dev-arm64-cross
# The build id of each binary is the hash of its sources, and a test compares them.
set -eu
cd "$(dirname "$0")"
sources=$(find . -type f ! -name 'exits-*' | LC_ALL=C sort)
# shellcheck disable=SC2086 # No name of a source has a space.
source_hash=$(cat $sources ../../interceptor/program/base.h | sha256sum | cut -d ' ' -f 1)

# build PROCESSOR NAME: builds exits-NAME without any C library, where NAME is what Node.js calls the processor.
# The program uses only a part of base.h, so unused functions are no error.
build() {
  "$1-linux-gnu-gcc" -std=gnu11 -Wall -Wextra -Werror -Wno-unused-function -funsigned-char -ffreestanding \
    -fno-stack-protector -fno-asynchronous-unwind-tables -fno-unwind-tables -fno-ident -nostdlib -s \
    -Os -fno-pie -no-pie -static -Wl,--build-id="0x$source_hash",-z,noexecstack,-z,norelro -o "exits-$2" exits.c
}

build x86_64 x64
build aarch64 arm64
