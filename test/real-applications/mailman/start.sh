#!/bin/sh
# Creates the list at the first start, and then runs Mailman.
set -e
cd /var/lib/mailman

if [ ! -e created ]; then
  mailman --run-as-root create news@lists.test
  echo anne@home.test | mailman --run-as-root addmembers --no-welcome-msg - news@lists.test
  touch created
fi

# After an unexpected error, Mailman sets a post aside until an operator puts it back. This loop is that operator.
while [ "$UNSHUNT" = yes ] && sleep 2; do
  [ -z "$(ls queue/shunt)" ] || mailman --run-as-root unshunt || true
done &

tail --quiet --lines 0 -F logs/mailman.log logs/smtp.log &
exec master --config /etc/mailman.cfg
