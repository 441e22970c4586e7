# Sourced by each finding: a temporary folder, processes that end with the script, packages, and the verdict.
set -euo pipefail
work=$(mktemp -d)
pids=()

# Also frees what a finding froze: a stopped process ends by SIGKILL as well.
finish() {
  local status=$?
  trap - EXIT INT TERM
  if [ "$status" != 0 ]; then tail -n 5 "$work"/*.log 2>/dev/null || true; fi
  for pid in "${pids[@]}"; do
    kill -KILL "$pid" 2>/dev/null || true
    while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
  done
  chmod -R u+w "$work" && rm -rf "$work"
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT TERM

# start NAME COMMAND…: runs it in the background, its output in NAME.log, its pid in $pid.
start() {
  local name=$1
  shift
  "$@" >>"$work/$name.log" 2>&1 &
  pid=$!
  pids+=("$pid")
  disown "$pid"
}

# within SECONDS COMMAND…: repeats the command until it succeeds.
within() {
  local end=$((SECONDS + $1))
  shift
  until "$@" >/dev/null 2>&1; do
    [ "$SECONDS" -lt "$end" ] || return 1
    sleep 0.2
  done
}

# A port of loopback on which nothing listens.
free_port() {
  python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'
}

# maven GROUP:ARTIFACT:VERSION…: brings the jars and what they need to $work/jars.
maven() {
  local one
  {
    echo '<project><modelVersion>4.0.0</modelVersion><groupId>f</groupId><artifactId>f</artifactId><version>1</version><dependencies>'
    for one in "$@"; do
      IFS=: read -r group artifact version <<<"$one"
      echo "<dependency><groupId>$group</groupId><artifactId>$artifact</artifactId><version>$version</version></dependency>"
    done
    echo '</dependencies></project>'
  } >"$work/pom.xml"
  mvn -q -B -f "$work/pom.xml" dependency:copy-dependencies -DoutputDirectory="$work/jars" >"$work/maven.log" 2>&1
}

# debian PACKAGE=VERSION: unpacks the package to $work/debian, and installs nothing.
debian() {
  (cd "$work" && apt-get download "$1" >apt.log 2>&1 && dpkg-deb --extract ./*.deb debian)
}

# changed TEXT: the behaviour is no longer the one that the header states.
changed() {
  echo "CHANGED: $*"
  exit 1
}
