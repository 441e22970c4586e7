// A client for Minos. Fill in the three TODOs. Print logs to stderr: stdout carries the answers.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"time"
)

// Wrap this only if the operation certainly did not happen. Any other error means "unknown".
var errRefused = errors.New("refused")

func connect(host string, allHosts map[string]string, timeout time.Duration) error {
	// TODO: Connect to host, and keep the connection in a variable; close the one before.
	// Set the time-out, and turn off retries.
	log.Fatal("fill in connect() in minos-client/main.go")
	return nil
}

func get(key string) ([]byte, error) {
	// TODO: Return the bytes that are stored under key, or nil.
	log.Fatal("fill in get() in minos-client/main.go")
	return nil, nil
}

func put(key string, value []byte) error {
	// TODO: Store value under key.
	log.Fatal("fill in put() in minos-client/main.go")
	return nil
}

type request struct {
	ID, Input    json.RawMessage
	F, Key, Node string
	Nodes        map[string]string
	TimeoutMs    float64 `json:"timeout_ms"`
}

var opened request
var isConnected bool

func perform(r request) (json.RawMessage, error) {
	switch r.F {
	case "describe": // If your library chooses a node by itself, set "routes" and connect to allHosts.
		return []byte(`{"functions": ["get", "put"], "routes": false}`), nil
	case "open":
		opened = r
	}
	if !isConnected {
		timeout := time.Duration(opened.TimeoutMs) * time.Millisecond
		if err := connect(opened.Nodes[opened.Node], opened.Nodes, timeout); err != nil {
			return nil, fmt.Errorf("%w, not sent: %v", errRefused, err)
		}
		isConnected = true
	}
	switch r.F {
	case "open":
		return nil, nil
	case "get":
		return get(r.Key)
	case "put":
		return nil, put(r.Key, r.Input)
	}
	return nil, fmt.Errorf("%w: this client has no %s", errRefused, r.F)
}

func main() {
	for in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); in.More(); {
		var r request
		if err := in.Decode(&r); err != nil {
			log.Fatal(err)
		}
		result, err := perform(r)
		if err != nil && opened.Node != "" { // Connect again. A library that routes does that by itself.
			isConnected = false
		}
		answer := map[string]any{"id": r.ID, "ok": result}
		if errors.Is(err, errRefused) {
			answer = map[string]any{"id": r.ID, "fail": err.Error()}
		} else if err != nil {
			answer = map[string]any{"id": r.ID, "unknown": err.Error()}
		}
		if err := out.Encode(answer); err != nil {
			log.Fatal(err)
		}
	}
}
