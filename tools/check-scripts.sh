#!/bin/sh
# Checks the syntax of all programs in Perl and shell. oxlint checks those in JavaScript.
# With --shellcheck, that linter reads the shell scripts too; `bash docker/prepare.sh --shellcheck` installs it.
set -eu
cd "$(dirname "$0")/.."
status=0

for file in */scripts/*.pl; do
  # A warning does not change the exit code.
  said=$(perl -Mstrict -wc "$file" 2>&1) || :
  [ "$said" = "$file syntax OK" ] || { echo "$said"; status=1; }
done

for file in */scripts/*.sh system/*/scripts/*.sh cluster/real/*/program/*.sh \
  docker/*.sh docker/compose/beside/testing/*.sh extensions/kubernetes/testing/scripts/*.sh examples/kubernetes/stand-ins/*.sh tools/*.sh .ci/run; do
  if head -n 1 "$file" | grep -q '^#!/bin/sh'; then shell='sh'; else shell=bash; fi
  "$shell" -n "$file" || status=1
  [ "${1:-}" != --shellcheck ] || shellcheck --external-sources --shell "$shell" "$file" || status=1
done
# `minos jobs swarm` writes its script for the user, so only its output is a whole program.
if [ "${1:-}" = --shellcheck ]; then
  printed=$(node dist/cli/main.js jobs swarm hunt -- --seed 1 --runs 9)
  printf '%s\n' "$printed" | shellcheck - || status=1
fi
exit "$status"
