#!/usr/bin/env bash
# Alertmanager 0.25.0, as Debian 12 ships it.
#
# Question: a mail server answers 451, "try again later". Does Alertmanager send its alert again?
# Guess: yes, at whichever step of SMTP that answer comes.
# What happens: it tries again if the recipient is refused. If the answer comes after the text of the mail, it counts the
# mail as sent, and the alert waits for `repeat_interval`, which is four hours by default. The project knows this as its
# issue 4005, and has merged a fix in 2024.
# Seen: "451 at RCPT: 1 delivered" and "451 at DATA: 0 delivered"
source "$(dirname "$0")/common.sh"

debian prometheus-alertmanager=0.25.0-1+b4
python3 -m pip install --quiet --target "$work/packages" aiosmtpd==1.4.6 >"$work/pip.log" 2>&1
smtp_port=$(free_port)
web_port=$(free_port)

cat >"$work/alertmanager.yml" <<END
route: { receiver: mail, group_by: [alertname], group_wait: 0s, group_interval: 1s }
receivers:
  - name: mail
    email_configs:
      - to: "{{ .GroupLabels.alertname }}@example.com"
        from: alerts@example.com
        smarthost: 127.0.0.1:$smtp_port
        require_tls: false
END

cat >"$work/refuse.py" <<'END'
"""Raises two alerts. The first mail of each is refused at the step after which the alert is named."""
import json, sys, time
from urllib.request import Request, urlopen
from aiosmtpd.controller import Controller

refused, delivered = set(), []

def answer_at(step, address):
    if not address.startswith(step) or step in refused:
        return "250 OK"
    refused.add(step)
    return "451 Try again later"

class Server:
    async def handle_RCPT(self, server, session, envelope, address, options):
        envelope.rcpt_tos.append(address)
        return answer_at("RCPT", address)

    async def handle_DATA(self, server, session, envelope):
        answer = answer_at("DATA", envelope.rcpt_tos[0])
        if answer == "250 OK":
            delivered.append(envelope.rcpt_tos[0])
        return answer

Controller(Server(), "127.0.0.1", int(sys.argv[1])).start()
alerts = json.dumps([{"labels": {"alertname": step}} for step in ("RCPT", "DATA")]).encode()
urlopen(Request(f"http://127.0.0.1:{sys.argv[2]}/api/v2/alerts", alerts, {"Content-Type": "application/json"}))
time.sleep(20)
for step in sorted(refused):
    print(f"451 at {step}: {delivered.count(step + '@example.com')} delivered")
END

# Debian's build looks for its templates in /usr/share, so it gets a private view of that folder.
start alertmanager unshare --map-root-user --mount sh -c 'mount --bind "$0" /usr/share && exec "$@"' "$work/debian/usr/share" \
  "$work/debian/usr/bin/prometheus-alertmanager" --config.file "$work/alertmanager.yml" --storage.path "$work/data" \
  --web.listen-address "127.0.0.1:$web_port" --cluster.listen-address=
within 60 curl --fail "http://127.0.0.1:$web_port/-/ready"

PYTHONPATH=$work/packages python3 "$work/refuse.py" "$smtp_port" "$web_port" | tee "$work/seen"
grep -q "RCPT: 1 delivered" "$work/seen" || changed "a mail whose recipient was refused is not sent again"
grep -q "DATA: 0 delivered" "$work/seen" || changed "a mail that was refused after its text is not lost"
