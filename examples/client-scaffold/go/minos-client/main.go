// A client for Minos. Fill in the three TODOs. Print logs to stderr: stdout carries the answers.
package main

import (
	"encoding/json"
	"errors"
	"log"
	"os"
	"time"
)

// Wrap this only if the operation certainly did not happen. Any other error means "unknown".
var errRefused = errors.New("refused")

func connect(host string, allHosts map[string]string, timeout time.Duration) error {
	// TODO: Connect to host, and keep the connection in a variable. Set the time-out, and turn off retries.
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

func main() {
	for in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); in.More(); {
		var request struct {
			ID, Input    json.RawMessage
			F, Key, Node string
			Nodes        map[string]string
			TimeoutMs    float64 `json:"timeout_ms"`
		}
		if err := in.Decode(&request); err != nil {
			log.Fatal(err)
		}
		result, err := json.RawMessage(nil), errRefused
		switch request.F {
		case "describe": // If your library chooses a node by itself, set "routes" and connect to allHosts.
			result, err = []byte(`{"functions": ["get", "put"], "routes": false}`), nil
		case "open":
			err = connect(request.Nodes[request.Node], request.Nodes, time.Duration(request.TimeoutMs)*time.Millisecond)
		case "get":
			result, err = get(request.Key)
		case "put":
			err = put(request.Key, request.Input)
		}
		answer := map[string]any{"id": request.ID, "ok": result}
		if errors.Is(err, errRefused) {
			answer = map[string]any{"id": request.ID, "fail": err.Error()}
		} else if err != nil {
			answer = map[string]any{"id": request.ID, "unknown": err.Error()}
		}
		if err := out.Encode(answer); err != nil {
			log.Fatal(err)
		}
	}
}
