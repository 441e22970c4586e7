# A pair of Alertmanagers, which tell each other what they have sent. Both page through PagerDuty, at its built-in address.
x-alertmanager: &alertmanager
  image: minos.local/real/alertmanager:0.25
  restart: unless-stopped
  command:
    - --config.file=/alertmanager.yml
    - --storage.path=/data
    - --cluster.listen-address=0.0.0.0:9094
    - --cluster.peer=am-1:9094
    - --cluster.peer=am-2:9094
    # By default, the second instance waits for 15 s before it sends what the first has not.
    - --cluster.peer-timeout=2s
  volumes: ["./alertmanager.yml:/alertmanager.yml:ro", "/data"]
  healthcheck:
    test: ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/9093"]
    interval: 1s
    retries: 30

services:
  am-1: *alertmanager
  am-2: *alertmanager
