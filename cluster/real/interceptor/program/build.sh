#!/bin/sh
# Builds the interceptor for both architectures.
# The compilers in docker/c-compilers.txt give the committed bytes, and `bash docker/prepare.sh --systems` installs them.
# The build id of each binary is the hash of its sources, and a test compares them.
# The vDSO is built first, because the interceptor for x86-64 embeds it (clock/exec.h).
set -eu
cd "$(dirname "$0")"
source_hash=$(find . -type f ! -name 'interceptor-*' | LC_ALL=C sort | xargs cat | sha256sum | cut -d ' ' -f 1)
scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT

# compile PROCESSOR ARGUMENTS...: runs the compiler for a processor, without any C library.
compile() {
  compiler=$1-conda-linux-gnu-gcc
  shift
  "$compiler" -std=gnu23 -Wall -Wextra -Werror -funsigned-char -ffreestanding -fno-stack-protector \
    -fno-asynchronous-unwind-tables -fno-unwind-tables -fno-ident -nostdlib -s "$@"
}

# build PROCESSOR NAME: builds interceptor-NAME, where NAME is what Node.js calls the processor.
build() {
  compile "$1" -Os -fno-pie -no-pie -static -Wa,-I,"$scratch" \
    -Wl,--build-id="0x$source_hash",-z,noexecstack,-z,norelro -o "interceptor-$2" interceptor.c
}

# Without -static, a compiler of conda-forge writes the path of its own libraries into the vDSO.
compile x86_64 -O2 -fPIC -shared -static -o "$scratch/vdso.so" clock/vdso.c \
  -Wl,-T,clock/vdso.lds,--hash-style=both,--build-id=none,-soname,linux-vdso.so.1
build x86_64 x64
build aarch64 arm64
