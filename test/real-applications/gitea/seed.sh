#!/bin/sh
# Creates a user, a webhook for all her issues, and a repository. No issue can be opened before the webhook exists.
set -e

post() { curl --fail --silent --show-error --output /dev/null --user anne:not-a-secret --json "$2" "http://gitea:3000/api/v1/$1"; }

gitea --config /data/app.ini admin user create --username anne --password not-a-secret --email anne@home.test --must-change-password=false
post user/hooks '{"type": "gitea", "active": true, "events": ["issues"],
  "config": {"url": "http://wiremock:8080/hooks/issues", "content_type": "json"}}'
post user/repos '{"name": "shop"}'
