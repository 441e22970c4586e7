#!/usr/bin/env bash
# Installs the libraries of the applications with planted flaws, and builds stand-ins for some of their images.
#
#   bash test/applications/prepare.sh [NAME...]
#
# The stand-ins hold the machine's own Node.js and certificates, and Debian's PgBouncer.
# examples/compose/build-images.sh builds the stand-ins for the other images.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=examples/compose/stand-ins/functions.sh
. "$here/../../examples/compose/stand-ins/functions.sh"
require docker node npm python3 apt-get

set_inputs "${BASH_SOURCE[0]}" <(node --version)
if ! are_up_to_date node:26-slim; then
  unpack busybox-static
  begin node 1000
  add_programs "$(command -v node)"
  finish node:26-slim 'CMD ["node"]'
fi

# build_images_for_go: only the applications in Go need these two.
build_images_for_go() {
  if are_up_to_date alpine:3.23 edoburu/pgbouncer:1.18.0; then return; fi
  unpack busybox-static pgbouncer libevent-2.1-7 libc-ares2

  begin nobody 65534
  cp --parents /etc/ssl/certs/ca-certificates.crt "$root"
  finish alpine:3.23 'CMD ["/bin/sh"]'

  begin postgres 70
  mkdir -p "$root/usr/lib"
  cp -L "$work"/debian/usr/lib/*/lib{event-2,cares}*.so.? "$root/usr/lib/"
  add_programs "$work/debian/usr/sbin/pgbouncer"
  finish edoburu/pgbouncer:1.18.0 'USER postgres' 'CMD ["pgbouncer", "/etc/pgbouncer/pgbouncer.ini"]' 'EXPOSE 5432'
}

cd "$here"
[ $# -gt 0 ] || set -- */flaws.yaml
for name in "${@%/flaws.yaml}"; do
  [ -f "$name/flaws.yaml" ] || fail "there is no $here/$name/flaws.yaml"
  app=$name/app
  if [ -f "$app/package-lock.json" ]; then quietly npm ci --prefix "$app" --ignore-scripts --prefer-offline --no-audit; fi
  if [ -f "$app/go.mod" ]; then
    require go
    build_images_for_go
    CGO_ENABLED=0 quietly go -C "$app" build -o bin/ ./cmd/...
  fi
  if [ -f "$app/requirements.txt" ]; then
    quietly python3 -m pip install --python-version 3.15 --only-binary :all: --upgrade --target "$app/packages" \
      --requirement "$app/requirements.txt"
  fi
done
