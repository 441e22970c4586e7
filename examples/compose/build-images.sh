#!/usr/bin/env bash
# Builds stand-ins for the public images of these examples, for a machine that reaches no registry.
#
#   bash examples/compose/build-images.sh
#   export IMAGE_PREFIX=minos.local/stand-in/
#
# It needs Docker, micromamba, and Debian or Ubuntu on x86-64. It installs nothing on the machine.
# Each name begins with the prefix, so no real image is replaced. A second run builds only if an input changed.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=examples/compose/stand-ins/functions.sh
. "$here/stand-ins/functions.sh"
images=(consul:1.7.3 valkey/valkey:9.1.0 dxflrs/garage:v2.2.0 postgres:15 python:3.15-slim)
requirements=$here/app-postgres/app/requirements.txt

set_inputs "${BASH_SOURCE[0]}" "$here"/stand-ins/*.sh "$requirements"
if are_up_to_date "${images[@]}"; then
  echo "build-images: all images are up to date; export IMAGE_PREFIX=$prefix"
  exit
fi
require docker micromamba apt-get

# add_entry_point NAME. It drops root with the machine's setpriv; that of busybox cannot change the user.
add_entry_point() {
  install "$here/stand-ins/$1.sh" "$root/usr/local/bin/docker-entrypoint.sh"
  add_programs "$(command -v setpriv)"
}

quietly micromamba create --yes --prefix "$conda" --relocate-prefix /usr/local --override-channels --channel conda-forge \
  consul=1.7.3 valkey-server=9.1.0 garage=2.2.0 postgresql=15 python=3.15 pip
unpack busybox-static dumb-init

begin consul 100
add_programs "$conda/bin/consul" "$work/debian/usr/bin/dumb-init"
add_entry_point consul
mkdir -p "$root"/consul/{config,data}
finish consul:1.7.3 'ENTRYPOINT ["docker-entrypoint.sh"]' 'CMD ["agent", "-dev", "-client", "0.0.0.0"]' \
  'VOLUME /consul/data' 'EXPOSE 8300 8301 8301/udp 8302 8302/udp 8500 8600 8600/udp'

begin valkey 999
add_programs "$conda"/bin/valkey-{server,cli}
add_entry_point valkey
mkdir "$root/data"
finish valkey/valkey:9.1.0 'ENTRYPOINT ["docker-entrypoint.sh"]' 'CMD ["valkey-server"]' 'WORKDIR /data' 'EXPOSE 6379'

begin garage 999
add_programs "$conda/bin/garage"
ln -s usr/local/bin/garage "$root/garage"
finish dxflrs/garage:v2.2.0 'CMD ["/garage", "server"]' 'ENV RUST_LOG=garage=info'

begin postgres 999
add_programs "$conda"/bin/{postgres,initdb,pg_ctl,pg_isready,psql}
add_entry_point postgres
cp "$conda"/lib/{plpgsql,dict_snowball}.so "$root/usr/local/lib/"
mkdir -p "$root"/{docker-entrypoint-initdb.d,usr/local/share,var/lib/postgresql/data}
cp -r "$conda"/share/{*.sql,*.sample,*.txt,postgres.bki,extension,timezonesets,tsearch_data,zoneinfo} "$root/usr/local/share/"
finish postgres:15 'ENTRYPOINT ["docker-entrypoint.sh"]' 'CMD ["postgres"]' 'ENV PGDATA=/var/lib/postgresql/data' \
  'VOLUME /var/lib/postgresql/data' 'STOPSIGNAL SIGINT' 'EXPOSE 5432'

begin nobody 65534
# The image brings the application's packages, so the `pip install` of its Dockerfile needs no network.
quietly "$conda/bin/python3.15" -m pip install --requirement "$requirements"
rm -rf "$conda"/lib/python3.15/{config-*,ensurepip,idlelib,tkinter,lib-dynload/_tkinter*}
add_programs "$conda/bin/python3.15"
mapfile -t modules < <(find "$conda/lib/python3.15" -name "*.so*")
add_libraries "${modules[@]}"
# The C library loads libgcc when a thread ends.
cp -L "$conda/lib/libgcc_s.so.1" "$root"/lib/x86_64-linux-gnu/
# Python trusts a compiled module only while its source keeps its time. Otherwise, each new container would compile them all.
cp -r --preserve=timestamps "$conda/lib/python3.15" "$root/usr/local/lib/"
for name in python python3; do ln -s python3.15 "$root/usr/local/bin/$name"; done
for name in pip gunicorn; do
  printf '#!/bin/sh\nexec python -m %s "$@"\n' "$name" | install /dev/stdin "$root/usr/local/bin/$name"
done
finish python:3.15-slim 'CMD ["python3"]' 'ENV LANG=C.UTF-8'

echo "build-images: export IMAGE_PREFIX=$prefix"
