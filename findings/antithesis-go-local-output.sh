#!/usr/bin/env bash
# Antithesis' Go SDK 0.7.2 and 0.9.0, outside of Antithesis, with ANTITHESIS_SDK_LOCAL_OUTPUT. Needs Go.
#
# Question: a program fails an assertion in its first start, and none in its second. Which failures does the file have afterwards?
# Guess: that one, and no other.
# What happens: with 0.7.2 it has none, because each start empties the file. 0.9.0 keeps it. But if the program is built without cgo, as
# static programs usually are, that SDK adds a failed Always of its own at each start.
# Seen: "v0.7.2: planted 0, about cgo 0"
#       "v0.9.0: planted 1, about cgo 2"
source "$(dirname "$0")/common.sh"

export GOFLAGS=-buildvcs=false GOMODCACHE=$work/modules CGO_ENABLED=0
for version in v0.7.2 v0.9.0; do
  mkdir "$work/$version"
  cd "$work/$version"
  cat >main.go <<'GO'
package main

import (
	"os"

	"github.com/antithesishq/antithesis-sdk-go/assert"
)

func main() { assert.Always(os.Args[1] == "holds", "planted", nil) }
GO
  { go mod init finding && go get "github.com/antithesishq/antithesis-sdk-go@$version" && go build -o try .; } >>"$work/build.log" 2>&1
  for start in fails holds; do ANTITHESIS_SDK_LOCAL_OUTPUT=sdk.jsonl ./try "$start" >>"$work/starts.log" 2>&1; done
  grep -q '"id":"planted"' sdk.jsonl || changed "$version writes no assertion"
  grep '"condition":false' sdk.jsonl >failures || true
  echo "$version: planted $(grep -c '"id":"planted"' failures), about cgo $(grep -c 'compiled with CGO' failures)" | tee -a "$work/seen"
done
grep -qx 'v0.7.2: planted 0, about cgo 0' "$work/seen" || changed 'the old SDK no longer erases the failure'
grep -qx 'v0.9.0: planted 1, about cgo 2' "$work/seen" || changed 'the new SDK no longer adds a failure of its own'
