#!/bin/sh -e
# The first start of the first node founds the cluster, and the others copy its data.
# A later start first recovers the node's position, as Debian's service does.
# A killed transfer leaves its pids behind, and a container soon gives them to other processes.
cd "$DATA"
mkdir -p bin
rm -f mariadb/*.pid
install transfer.sh bin/wsrep_sst_minos
export PATH="$DATA/bin:$BASE/bin:$BASE/scripts:$PATH"
if [ -d mariadb/mysql ]; then
  position=$("$@" --wsrep-recover 2>&1 | sed -n 's/.*Recovered position: *//p')
  [ -z "$position" ] || set -- "$@" "--wsrep-start-position=$position"
elif [ "$FOUNDS" = true ] && [ ! -d mariadb ]; then
  mariadb-install-db --defaults-file=my.cnf --basedir="$BASE" --skip-test-db --skip-name-resolve --extra-file=setup.sql
  set -- "$@" --wsrep-new-cluster
fi
mkdir -p mariadb
exec "$@"
