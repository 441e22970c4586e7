#!/usr/bin/env bash
# Prepares a Debian machine for Minos: Docker, Docker Compose, Toxiproxy and ss (for byte counters).
# It is safe to run again. It installs only what is missing, and prints what it did.
#
#   bash docker/prepare.sh [--browser] [--systems | --system NAME] [--kubernetes] [--shellcheck] [--bin-dir DIRECTORY]
#
#   --browser     also Chromium, for the tests of the report
#   --systems     also Debian's packages for all that `minos systems` lists, without starting their services,
#                 and a JDK, Go, gcc and busybox, for the nightly tests of faults and of the interceptor's
#                 binaries, and kubernetes-validate. Debian lacks Kafka and MongoDB: after `npm ci`,
#                 `minos systems NAME --install` installs them
#   --system      also the packages for this one system, such as etcd; it may be repeated
#   --kubernetes  also the programs of the Kubernetes that tests and `npx tsx extensions/kubernetes/testing/main.ts` start;
#                 it starts nothing, and needs micromamba
#   --shellcheck  also ShellCheck, for tools/check-scripts.sh
#   --bin-dir     where toxiproxy-server, kubelet, kubernetes-validate and the compilers of C go (default: ~/.local/bin)
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=docker/choose-go.sh
. "$here/choose-go.sh"

toxiproxy_version=v2.13.0
kubernetes_version=1.34.3
coredns_version=1.8.4
kubernetes_validate_version=1.37.0
go_wanted=1.27
bin_dir=$HOME/.local/bin
browser=no
systems=()
nightly_tools=no
kubernetes=no
shellcheck=no
while [ $# -gt 0 ]; do
  case $1 in
    --browser) browser=yes ;;
    --systems)
      systems+=("$here"/../system/*/index.ts)
      nightly_tools=yes
      ;;
    --system)
      grep -qs debianPackages "$here/../system/${2:-}/index.ts" ||
        { echo "prepare: --system needs a name that \`minos systems\` lists, such as etcd" >&2; exit 254; }
      systems+=("$here/../system/$2/index.ts")
      shift
      ;;
    --kubernetes) kubernetes=yes ;;
    --shellcheck) shellcheck=yes ;;
    --bin-dir)
      [ $# -ge 2 ] || { echo "prepare: --bin-dir needs a directory" >&2; exit 254; }
      bin_dir=$2
      shift
      ;;
    *) echo "prepare: unknown option \"$1\"" >&2; exit 254 ;;
  esac
  shift
done

say() { echo "prepare: $*"; }
fail() { echo "prepare: $*" >&2; exit 1; }
have() { command -v "$1" >/dev/null 2>&1 || [ -x "/usr/sbin/$1" ]; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"
  elif have sudo; then sudo "$@"
  else fail "\"$*\" needs root, and there is no sudo"
  fi
}

# Runs a command quietly. On failure, prints the end of its output.
quietly() {
  if ! "$@" >"$work/output" 2>&1; then
    tail -n 20 "$work/output" >&2
    fail "failed: $*"
  fi
}

apt_updated=no
install_packages() {
  have apt-get || fail "this machine has no apt-get; install these yourself: $*"
  if [ "$apt_updated" = no ]; then
    quietly as_root apt-get -q update
    apt_updated=yes
  fi
  quietly as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends "$@"
  say "installed $*"
}

# Debian starts the service of a new package, unless /usr/sbin/policy-rc.d exits with code 101. So this function
# installs such a program for the time of the installation. If the machine has one already, that stays in force.
install_without_starting() (
  policy=/usr/sbin/policy-rc.d
  if [ ! -e "$policy" ] && [ ! -L "$policy" ]; then
    printf '#!/bin/sh\nexit 101\n' >"$work/policy"
    trap 'as_root rm -f "$policy"' EXIT
    as_root install "$work/policy" "$policy"
  fi
  install_packages "$@"
)

# Prints the engine's version, or nothing if no engine answers.
engine_version() {
  if have docker; then timeout 10 docker version --format '{{.Server.Version}}' 2>/dev/null || true; fi
}

wait_for_engine() {
  local waited=0
  while [ "$waited" -lt 60 ]; do
    [ -n "$(engine_version)" ] && return 0
    sleep 0.5
    waited=$((waited + 1))
  done
  return 1
}

start_engine() {
  if [ -d /run/systemd/system ] && have systemctl; then
    quietly as_root systemctl start docker
    wait_for_engine || fail "systemd started Docker, but the engine does not answer; see: journalctl -u docker"
    say "started Docker by systemd"
    return
  fi
  local log=/var/log/minos-dockerd.log
  # Without a service manager, nobody may have mounted the control groups.
  grep -q '^cgroup' /proc/mounts || as_root mount -t cgroup2 cgroup2 /sys/fs/cgroup || true
  # Without a service manager, all containers together would get the CPU share of one process. With --cgroup-parent=/,
  # each container gets its own share.
  as_root sh -c "nohup setsid dockerd --cgroup-parent=/ >>'$log' 2>&1 </dev/null &"
  if ! wait_for_engine; then
    as_root tail -n 20 "$log" >&2 || true
    fail "dockerd was started, but does not answer within 30 s; its log: $log"
  fi
  say "started dockerd by hand (no service manager runs here); its log: $log"
}

prepare_engine() {
  [ -n "$(engine_version)" ] && return
  if [ -n "${DOCKER_HOST:-}" ]; then
    have docker || install_packages docker.io
    [ -n "$(engine_version)" ] || fail "DOCKER_HOST is set to $DOCKER_HOST, and no engine answers there"
    return
  fi
  if ! have dockerd || ! have docker; then
    install_packages docker.io iptables
    # From Debian 13 on the client is a package of its own.
    have docker || install_packages docker-cli
  elif ! have iptables; then
    install_packages iptables
  fi
  if [ -z "$(engine_version)" ]; then start_engine; fi
}

has_compose() { docker compose version >/dev/null 2>&1; }

# Debian 12 has only Compose 1, which is too old. There, conda-forge has a static build.
prepare_compose() {
  has_compose && return
  local package plugins=${DOCKER_CONFIG:-$HOME/.docker}/cli-plugins
  for package in docker-compose-plugin docker-compose-v2 docker-compose; do
    if apt-cache show --no-all-versions "$package" 2>/dev/null | grep -qE '^Version: ([2-9]|[1-9][0-9])\.'; then
      install_packages "$package"
      has_compose && return
    fi
  done
  if ! have micromamba; then
    say "Docker Compose 2 or later is missing, and only --compose needs it. Install Docker's package"
    say "docker-compose-plugin, or install micromamba and run this script again"
    return
  fi
  quietly micromamba create --yes --no-deps --prefix "$work/compose" --channel conda-forge docker-compose
  mkdir -p "$plugins"
  install "$work/compose/bin/docker-compose" "$plugins/docker-compose"
  has_compose || fail "docker does not find the plugin $plugins/docker-compose"
  say "installed Docker Compose from conda-forge as $plugins/docker-compose"
}

prepare_toxiproxy() {
  local present=""
  for present in "$bin_dir/toxiproxy-server" "$(command -v toxiproxy-server || true)"; do
    [ -x "$present" ] || continue
    # Check only that the binary exists. After `go install` it prints "toxiproxy-server version
    # git", and only Go can read its real version.
    if [ "$present" != "$bin_dir/toxiproxy-server" ]; then
      mkdir -p "$bin_dir"
      ln -sf "$present" "$bin_dir/toxiproxy-server"
      say "linked $bin_dir/toxiproxy-server to $present"
    fi
    return
  done
  local go
  go=$(choose_go "$go_wanted") || exit 1
  mkdir -p "$bin_dir"
  # Go names the binary "server", after its folder. Build it elsewhere, then rename it.
  quietly env GOBIN="$work/bin" "$go" install "github.com/Shopify/toxiproxy/v2/cmd/server@$toxiproxy_version"
  mv "$work/bin/server" "$bin_dir/toxiproxy-server"
  say "built Toxiproxy $toxiproxy_version with $go ($(go_version_of "$go")) as $bin_dir/toxiproxy-server"
}

# Installs the programs of a Kubernetes. Only the kubelet is linked into bin_dir, and the tests find the others beside
# it.
prepare_kubernetes() {
  local home=${XDG_DATA_HOME:-$HOME/.local/share}/minos/kubernetes-$kubernetes_version
  local packages=()
  have containerd || packages+=(containerd runc)
  have etcd || packages+=(etcd-server)
  have openssl || packages+=(openssl)
  have socat || packages+=(socat)
  have iptables || packages+=(iptables)
  [ -e /usr/lib/cni/ptp ] || packages+=(containernetworking-plugins)
  dpkg -s busybox-static >/dev/null 2>&1 || packages+=(busybox-static)
  [ ${#packages[@]} = 0 ] || install_without_starting "${packages[@]}"

  if [ ! -x "$home/bin/kubelet" ] || [ ! -x "$home/bin/coredns" ]; then
    have micromamba || fail "--kubernetes needs micromamba, because Debian has no servers of Kubernetes"
    quietly micromamba create --yes --prefix "$home" --override-channels --channel conda-forge \
      "kubernetes-server=$kubernetes_version" "kubernetes-client=$kubernetes_version" "coredns=$coredns_version"
    say "installed Kubernetes $kubernetes_version from conda-forge in $home"
  fi
  mkdir -p "$bin_dir"
  ln -sf "$home/bin/kubelet" "$bin_dir/kubelet"
}

prepare_kubernetes_validate() {
  local home=${XDG_DATA_HOME:-$HOME/.local/share}/minos/kubernetes-validate-$kubernetes_validate_version
  if [ ! -x "$home/bin/kubernetes-validate" ]; then
    python3 -c 'import ensurepip' 2>/dev/null || install_packages python3-venv
    quietly python3 -m venv "$home"
    quietly "$home/bin/pip" install "kubernetes-validate==$kubernetes_validate_version"
    say "installed kubernetes-validate $kubernetes_validate_version in $home"
  fi
  mkdir -p "$bin_dir"
  ln -sf "$home/bin/kubernetes-validate" "$bin_dir/kubernetes-validate"
}

# Installs the compilers that build the committed programs in C for both processors. Debian 12 has none for C23.
prepare_c_compilers() {
  local home
  if [ "$(uname -m)" != x86_64 ] || ! have micromamba; then
    say "the compilers of Minos' own programs in C need x86-64 and micromamba, so the test that rebuilds them cannot run"
    return
  fi

  home=${XDG_DATA_HOME:-$HOME/.local/share}/minos/c-compilers-$(sha256sum <"$here/c-compilers.txt" | cut -c 1-8)
  if [ ! -x "$home/bin/aarch64-conda-linux-gnu-gcc" ]; then
    quietly micromamba create --yes --prefix "$home" --override-channels --channel conda-forge --file "$here/c-compilers.txt"
    say "installed GCC for x86-64 and Arm from conda-forge in $home"
  fi
  mkdir -p "$bin_dir"
  ln -sf "$home"/bin/{x86_64,aarch64}-conda-linux-gnu-gcc "$bin_dir/"
}

# Installs the compilers and runtimes for the test programs in test/clock-nodes and test/jar.
prepare_compilers() {
  local found
  have javac || install_packages default-jdk-headless
  have rustc || say "rustc is missing, and Debian 12's is too old for the test programs; install it from https://rustup.rs"
  have escript || install_packages erlang-base
  # The image of test/jar has no C library, so its shell must be linked statically.
  dpkg -s busybox-static >/dev/null 2>&1 || install_packages busybox-static
  if ! have gcc || [ ! -e /usr/include/stdlib.h ]; then install_packages gcc libc6-dev; fi
  if have go || [ -x "$bin_dir/go" ]; then return; fi
  if found=$(newest_go); then
    mkdir -p "$bin_dir"
    ln -sf "${found#* }" "$bin_dir/go"
    say "linked $bin_dir/go to ${found#* }"
  else
    install_packages golang-go
  fi
}

prepare_engine
prepare_compose
have ss || install_packages iproute2
# The tests also run local clusters the way that macOS does.
have ps || install_packages procps
have lsof || install_packages lsof
# Many tests have nodes or clients in Python.
have python3 || install_packages python3
# `npm run image` puts tini into the image of Minos.
have tini || install_packages tini
if [ "$browser" = yes ] && ! have chromium && ! have chromium-browser && ! have google-chrome; then
  install_packages chromium
fi
# Tests open pages faster in the headless shell. Not every distribution has it.
if [ "$browser" = yes ] && ! have chromium-headless-shell && apt-cache show chromium-headless-shell >/dev/null 2>&1; then
  install_packages chromium-headless-shell
fi
if [ ${#systems[@]} != 0 ]; then
  # Each system names its packages. This script runs before `npm ci`, so it reads them as text.
  missing=()
  for package in $(sed -n 's/^ *debianPackages: \[\(.*\)\],$/\1/p' "${systems[@]}" | tr -d '",' | xargs -n 1 | sort -u); do
    [ "$(dpkg-query -Wf '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} = 0 ] || install_without_starting "${missing[@]}"
fi
if [ "$nightly_tools" = yes ]; then
  prepare_compilers
  prepare_c_compilers
  prepare_kubernetes_validate
fi
if [ "$kubernetes" = yes ]; then prepare_kubernetes; fi
if [ "$shellcheck" = yes ] && ! have shellcheck; then install_packages shellcheck; fi
prepare_toxiproxy

say "ready: Docker engine $(engine_version), Toxiproxy at $bin_dir/toxiproxy-server"
case ":$PATH:" in
  *":$bin_dir:"*) ;;
  *) say "$bin_dir is not on PATH; for this shell: export PATH=\"$bin_dir:\$PATH\"" ;;
esac
