// A client of Consul's key-value store for Minos. It talks to one server.
package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"syscall"
	"time"

	"github.com/hashicorp/consul/api/v2"
)

type object = map[string]any

type request struct {
	ID        int
	F, Key    string
	Input     json.RawMessage
	Node      string
	Nodes     map[string]string
	TimeoutMs time.Duration `json:"timeout_ms"`
}

var consul *api.Client

// READS is "consistent", "default" or "stale", as Consul calls its modes.
var mode = cmp.Or(os.Getenv("READS"), "consistent")
var reads = &api.QueryOptions{RequireConsistent: mode == "consistent", AllowStale: mode == "stale"}

// perform returns the operation's result.
func perform(r request) (result any, err error) {
	switch r.F {
	case "describe":
		return object{"functions": []string{"get", "put", "cas", "status"}, "settings": []string{"READS"}}, nil
	case "open":
		// Go sends a request again only if it is a GET or nothing of it has left, so a write happens at most once.
		client := &http.Client{Timeout: r.TimeoutMs * time.Millisecond}
		// After a redirect, a refused connection could be that of a second request.
		client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		consul, err = api.NewClient(&api.Config{Address: r.Nodes[r.Node] + ":8500", HttpClient: client})
		return nil, err
	case "status":
		address, err := consul.Status().Leader()
		if address == "" {
			return object{"leader": nil}, err
		}
		host, _, err := net.SplitHostPort(address)
		return object{"leader": host}, err
	case "get":
		pair, _, err := consul.KV().Get(r.Key, reads)
		if pair == nil {
			return nil, err
		}
		return valueOf(pair), nil
	case "put":
		_, err = consul.KV().Put(&api.KVPair{Key: r.Key, Value: r.Input}, nil)
		return nil, err
	case "cas":
		return compareAndSet(r)
	}
	return nil, fmt.Errorf("no function %q", r.F)
}

// valueOf passes an empty or damaged value on as one that nobody has written. An error would hide it from Minos.
func valueOf(pair *api.KVPair) any {
	if json.Valid(pair.Value) {
		return json.RawMessage(pair.Value)
	}
	return fmt.Sprintf("no JSON: %q", pair.Value)
}

// Consul compares indexes, not values. So read the value, and write only if its index still holds.
func compareAndSet(r request) (any, error) {
	var change struct{ Expected, New json.RawMessage }
	if err := json.Unmarshal(r.Input, &change); err != nil {
		return nil, err
	}
	for {
		pair, _, err := consul.KV().Get(r.Key, reads)
		if pair == nil {
			return object{"status": "not-found"}, err
		}
		if string(pair.Value) != string(change.Expected) {
			return object{"status": "mismatch", "observed": valueOf(pair)}, nil
		}
		pair.Value = change.New
		if isSet, _, err := consul.KV().CAS(pair, nil); isSet || err != nil {
			return object{"status": "ok"}, err
		}
	}
}

func main() {
	requests, answers := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if err := requests.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if result, err := perform(r); err == nil {
			answers.Encode(object{"id": r.ID, "ok": result})
		} else if errors.Is(err, syscall.ECONNREFUSED) {
			answers.Encode(object{"id": r.ID, "fail": err.Error()})
		} else {
			answers.Encode(object{"id": r.ID, "info": err.Error()})
		}
	}
}
