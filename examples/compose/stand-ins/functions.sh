# The functions with which the examples build stand-ins for public images. A script of bash sources this file.
prefix=minos.local/stand-in/

umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
conda=$work/conda

fail() { echo "build-images: $*" >&2; exit 1; }

# require PROGRAM...
require() {
  local program
  for program in "$@"; do command -v "$program" >/dev/null || fail "$program is missing"; done
}

quietly() {
  "$@" >"$work/output" 2>&1 || { tail -n 20 "$work/output" >&2; fail "failed: $*"; }
}

# set_inputs FILE...: names the files after whose change the images must be built again.
set_inputs() {
  inputs=$(cat "${BASH_SOURCE[0]}" "$@" | sha256sum | cut -c 1-16)

  # Several tests may ask for the same images at once. The first one builds them, and the others wait here.
  mkdir -p "$HOME/.cache/minos"
  exec 9>"$HOME/.cache/minos/stand-in-$inputs.lock"
  flock 9
}

# are_up_to_date IMAGE...
are_up_to_date() {
  local built
  built=$(docker image inspect --format '{{index .Config.Labels "stand-in.inputs"}}' "${@/#/$prefix}" 2>/dev/null || true)
  [ "$(grep -cx "$inputs" <<<"$built")" = $# ]
}

# unpack PACKAGE...: puts the files of these Debian packages into $work/debian. `begin` needs busybox-static there.
unpack() {
  local package
  (cd "$work" && quietly apt-get download "$@")
  for package in "$work"/*.deb; do dpkg-deb --extract "$package" "$work/debian"; done
}

# add_libraries FILE...: copies the shared libraries that these files load.
add_libraries() {
  local library
  for library in $(ldd "$@" 2>/dev/null | grep -oP '/\S+(?= \(0x)' | sort -u); do
    case $library in
      "$conda"/*/site-packages/*) ;;
      "$conda"/*) cp -L "$library" "$root/usr/local/lib/" ;;
      *) cp -L --parents "$library" "$root" ;;
    esac
  done

  # Without this file, the loader would not find a library outside of its standard folders, such as the libstdc++ of a newer GCC.
  cp --parents /etc/ld.so.cache "$root"
}

# add_programs FILE...
add_programs() {
  cp -L "$@" "$root/usr/local/bin/"
  add_libraries "$@"
}

# begin USER ID: starts an image that has busybox, root and this user.
begin() {
  local applet
  root=$work/$1/root
  mkdir -p "$root"/{bin,etc,root,tmp,usr/bin,usr/local/{bin,lib}}
  chmod 1777 "$root/tmp"
  cp "$(find "$work/debian" -type f -path '*/bin/busybox')" "$root/bin/"
  for applet in $("$root/bin/busybox" --list | grep -vx busybox); do ln -s busybox "$root/bin/$applet"; done
  ln -s /bin/env "$root/usr/bin/env"
  printf 'root:x:0:0::/root:/bin/sh\n%s:x:%s:%s::/:/bin/sh\n' "$1" "$2" "$2" >"$root/etc/passwd"
  printf 'root:x:0:\n%s:x:%s:\n' "$1" "$2" >"$root/etc/group"
  echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
}

# finish IMAGE INSTRUCTION...
finish() {
  local image=$prefix$1
  shift
  printf '%s\n' "FROM scratch" "COPY root /" "ENV PATH=/usr/local/bin:/usr/bin:/bin" "$@" \
    "LABEL stand-in.inputs=$inputs" >"$root/../Dockerfile"
  quietly docker build --tag "$image" "$root/.."
  echo "build-images: built $image"
}
