"""Sends an alert for each id to all instances, as Prometheus does. PagerDuty must open one incident for it."""
import json

import minos


def submit(server, key, id):
    alerts = json.dumps([{"labels": {"alertname": "OrderStuck", "order": str(id)}}])
    for server.host in server.hosts:
        minos.fetch(server, 9093, "POST", "/api/v2/alerts", alerts, {"Content-Type": "application/json"})


minos.serve(
    connect=lambda server: server,
    functions={"submit": submit},
    workload={"name": "effects", "options": {"promise": "exactly-once", "resubmit": True}},
)
