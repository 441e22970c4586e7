#!/bin/sh -e
# Starts a node of Galera. The arguments are the server's command line, and FOUNDS is "true" on the first node.
# The first start of the first node founds the cluster, and the other nodes copy its data.
# A later start first recovers the node's position in the order of transactions, as Debian's service does.
# Old pid files are removed: a killed state transfer leaves them behind, and a container soon reuses those pids.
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
