#!/usr/bin/env bash
# Installs the libraries of the applications with planted flaws, and builds a stand-in for the image of Node.js.
#
#   bash test/applications/prepare.sh [NAME...]
#
# The stand-in holds the machine's own Node.js. examples/compose/build-images.sh builds the stand-ins for the other images.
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

cd "$here"
[ $# -gt 0 ] || set -- */flaws.yaml
for name in "${@%/flaws.yaml}"; do
  [ -f "$name/flaws.yaml" ] || fail "there is no $here/$name/flaws.yaml"
  app=$name/app
  if [ -f "$app/package-lock.json" ]; then quietly npm ci --prefix "$app" --ignore-scripts --prefer-offline --no-audit; fi
  if [ -f "$app/requirements.txt" ]; then
    quietly python3 -m pip install --python-version 3.15 --only-binary :all: --upgrade --target "$app/packages" \
      --requirement "$app/requirements.txt"
  fi
done
