# Chooses the Go that builds Toxiproxy: the newest one on the machine, which need not be the first on PATH.
# This file only defines functions. prepare.sh and a test source it.

# Prints the version of one go binary, such as "1.26.8", or nothing if it does not run. GOTOOLCHAIN=local makes the
# binary report its own version, and not that of a toolchain that it would download.
go_version_of() {
  GOTOOLCHAIN=local "$1" version 2>/dev/null | sed -n 's/^go version go\([0-9][0-9.]*\).*$/\1/p' | head -n 1
}

# Prints the path of every go binary, one on each line. A test sets GO_SEARCH to replace the usual places outside PATH.
go_candidates() {
  local IFS=':' directory
  for directory in $PATH; do
    [ -n "$directory" ] && [ -x "$directory/go" ] && printf '%s\n' "$directory/go"
  done
  unset IFS
  if [ -n "${GO_SEARCH+set}" ]; then
    for directory in $GO_SEARCH; do
      [ -x "$directory" ] && [ ! -d "$directory" ] && printf '%s\n' "$directory"
    done
    return 0
  fi
  for directory in /usr/local/go*/bin/go "$HOME"/go/bin/go1* "$HOME"/sdk/go*/bin/go /usr/lib/go-*/bin/go; do
    [ -x "$directory" ] && printf '%s\n' "$directory"
  done
  return 0
}

# Prints "<version> <path>" of the newest Go found, whatever its age; fails when there is none.
newest_go() {
  local candidate version
  go_candidates | while IFS= read -r candidate; do
    version=$(go_version_of "$candidate")
    [ -n "$version" ] && printf '%s %s\n' "$version" "$candidate"
  done | sort -s -t ' ' -k 1,1V | tail -n 1 | grep .
}

# Succeeds if the first version is at least the second, as in `version_at_least 1.26.8 1.23`.
version_at_least() {
  [ "$(printf '%s\n%s\n' "$2" "$1" | sort -V | head -n 1)" = "$2" ]
}

# Prints the path of the newest Go, if that has at least the given version. Otherwise explains on stderr, and fails.
choose_go() {
  local wanted=$1 found version path
  if ! found=$(newest_go); then
    echo "Toxiproxy needs Go >= $wanted to build, and no Go was found. Install one from https://go.dev/dl." >&2
    return 1
  fi
  version=${found%% *}
  path=${found#* }
  if ! version_at_least "$version" "$wanted"; then
    echo "Toxiproxy needs Go >= $wanted to build; the newest found is $version ($path). Install a newer one from https://go.dev/dl." >&2
    return 1
  fi
  printf '%s\n' "$path"
}
