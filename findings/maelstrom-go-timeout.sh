#!/usr/bin/env bash
# Maelstrom's Go library, which the Gossip Glomers challenges use, at v0.0.0-20241204184542-016086a90274. Needs Go.
#
# Question: a node writes to a key-value store, and the store's handler returns the library's own error Timeout. What does the writer get?
# Guess: an error with the code Timeout, as for any other code.
# What happens: the writer gets no error, and takes the write for done. A read gives 0 without an error. The protocol's code for a time-out
# is 0, and the library takes the code 0 for success. It also leaves "code" out of the reply, although the protocol demands that field.
# Seen: "code 11: write fails: true; read fails: true; reply has a code: true"
#       "code 0: write fails: false; read fails: false; reply has a code: false"
source "$(dirname "$0")/common.sh"

cat >"$work/main.go" <<'GO'
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
)

func try(code int) {
	writer, store := maelstrom.NewNode(), maelstrom.NewNode()
	writer.Init("n0", nil)
	store.Init("lin-kv", nil)
	store.Stdin, writer.Stdout = io.Pipe()
	writer.Stdin, store.Stdout = io.Pipe()
	for _, name := range []string{"read", "write"} {
		store.Handle(name, func(maelstrom.Message) error { return maelstrom.NewRPCError(code, "not done") })
	}
	go writer.Run()
	go store.Run()

	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	kv := maelstrom.NewLinKV(writer)
	writeErr := kv.Write(ctx, "x", 1)
	_, readErr := kv.ReadInt(ctx, "x")
	reply, _ := writer.SyncRPC(ctx, "lin-kv", map[string]any{"type": "read", "key": "x"})
	var body map[string]any
	if err := json.Unmarshal(reply.Body, &body); err != nil {
		panic(err)
	}
	_, hasCode := body["code"]
	fmt.Printf("code %d: write fails: %t; read fails: %t; reply has a code: %t\n", code, writeErr != nil, readErr != nil, hasCode)
}

func main() {
	try(maelstrom.TemporarilyUnavailable)
	try(maelstrom.Timeout)
}
GO
(
  cd "$work"
  export GOFLAGS=-buildvcs=false
  go mod init finding
  go get github.com/jepsen-io/maelstrom/demo/go@v0.0.0-20241204184542-016086a90274
  go build -o try .
) >"$work/build.log" 2>&1

"$work/try" 2>"$work/nodes.log" | tee "$work/seen"
grep -qx 'code 11: write fails: true; read fails: true; reply has a code: true' "$work/seen" || changed 'an ordinary error does not arrive'
grep -qx 'code 0: write fails: false; read fails: false; reply has a code: false' "$work/seen" || changed 'a time-out is no longer taken for success'
