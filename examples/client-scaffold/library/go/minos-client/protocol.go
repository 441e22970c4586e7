// Speaks with Minos in JSON lines, and calls the functions that main.go gives to serve. It needs no change.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"math/rand"
	"net/http"
	"os"
	"runtime/debug"
	"sort"
	"time"
	"unicode/utf8"
)

// Wrap errRefused only if the operation certainly did not happen. After any other error, it may have happened ("info").
// If your library retries, no error is certain: an earlier attempt may have taken effect.
var errRefused = errors.New("refused")

// Client has your part of the client. Only Connect and Functions are required.
type Client struct {
	// Connect runs before the first operation, and again after each error. It keeps its connection in a variable.
	Connect func(server Server) error
	// Close runs after each error, so that the connection does not keep its locks and its place at the server.
	Close     func()
	Functions Functions
	// Reads names the functions that change nothing. The first is also called for each key at the end of a run.
	Reads []string
	// Draw chooses the next operation. It runs in a process of its own, which has no connection.
	Draw func(choice Choice) Drawn
	// Settled says whether the system has finished its work in the background.
	Settled func() (bool, error)
	// Judge calls check once for each case of your rule. It runs in the process of Draw.
	Judge func(history []Operation, check Check)
	// Description has further fields of the answer to describe, such as "routes".
	Description map[string]any
}

// Functions has the operations by their names. An output can be anything that encoding/json can write.
type Functions map[string]func(key string, input JSON) (output any, err error)

// Server says where to connect. Port is 0 if Minos does not know it; use the port inside of the container then.
type Server struct {
	// Node is the name of the node, and Nodes has the host of each node by its name.
	Node  string
	Nodes map[string]string
	Host  string
	// Hostname is the name of the service, which a certificate has.
	Hostname string
	Port     int
	Hosts    []string
	Timeout  time.Duration
}

// JSON is an input or an output. Read it with decode.
type JSON = json.RawMessage

// decode reads an input or an output, as in decode[int](input). It gives the zero value for null.
func decode[T any](text JSON) (value T) {
	if err := json.Unmarshal(text, &value); err != nil {
		panic(fmt.Sprintf("%s is no %T: %v", text, value, err))
	}
	return value
}

// asOutput turns stored JSON into an output. Only nil means an absent key.
// An empty or damaged text becomes a value that nobody has written. An error would hide it from Minos, as a failed read.
func asOutput(text []byte) any {
	var value any
	if text == nil || (utf8.Valid(text) && json.Unmarshal(text, &value) == nil) {
		return JSON(text)
	}
	return fmt.Sprintf("no JSON: %q", text)
}

// HTTPClient has the time-out of Minos, and follows no redirect. Otherwise a refused connection could be that of a
// second request, after the first has taken effect.
func (server Server) HTTPClient() *http.Client {
	return &http.Client{
		Timeout:       server.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Operation is one entry of the history. Outcome is "ok", "fail" or "info", and only an "ok" has an Output.
type Operation struct {
	Index, Process        int
	Node, F, Key, Outcome string
	Input, Output         JSON
	CallMs                float64 `json:"call_ms"`
	// ReturnMs is nil if the outcome is "info", because such an operation may still take effect at any time.
	ReturnMs *float64 `json:"return_ms"`
	// Final marks the reads at the end, when all faults are over and the system has settled.
	Final bool
}

// Precedes says whether the operation had ended before the other one began.
func (operation Operation) Precedes(other Operation) bool {
	return operation.ReturnMs != nil && *operation.ReturnMs < other.CallMs
}

// Choice is what Draw may look at. Completed has the operations that have ended since the last draw.
type Choice struct {
	Random    *rand.Rand `json:"-"`
	Seed      int64
	Count     int
	Key       string
	Keys      []string
	Completed []Operation
}

// Drawn is the next operation. Without a Key, it gets that of the Choice.
type Drawn struct {
	F     string `json:"f"`
	Input any    `json:"input"`
	Key   string `json:"key,omitempty"`
}

// Check counts one case. Unless the rule holds in it, that is a violation of this kind, which the operations show.
type Check func(holds bool, kind, message string, operations ...Operation)

type request struct {
	ID, Input        JSON
	F, Key, Node     string
	Nodes, Hostnames map[string]string
	Ports            map[string]int
	TimeoutMs        float64 `json:"timeout_ms"`
}

// serve answers the requests of Minos until its input ends.
func serve(client Client) {
	for _, name := range []string{"describe", "open", "draw", "settled", "judge"} {
		if client.Functions[name] != nil {
			log.Fatalf("%q is a request of Minos. Give your operation another name", name)
		}
	}

	// Standard output carries the answers, so whatever your code prints goes to the log instead.
	requests, answers := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	os.Stdout = os.Stderr
	current := session{Client: client}

	for requests.More() {
		var next request
		if err := requests.Decode(&next); err != nil {
			log.Fatal(err)
		}

		output, err := current.perform(next)
		answer := map[string]any{"id": next.ID, "ok": output}
		if errors.Is(err, errRefused) {
			answer = map[string]any{"id": next.ID, "fail": err.Error()}
		} else if err != nil {
			answer = map[string]any{"id": next.ID, "info": err.Error()}
		}
		if err := answers.Encode(answer); err != nil {
			log.Fatal(err)
		}
	}
}

type session struct {
	Client
	server      Server
	isConnected bool
}

func (s *session) perform(r request) (output any, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			debug.PrintStack()
			err = fmt.Errorf("panic: %v", cause)
		}
	}()

	switch r.F {
	case "describe":
		return s.describe(), nil
	case "draw":
		choice := decode[Choice](r.Input)
		choice.Random = rand.New(rand.NewSource(choice.Seed))
		return s.Draw(choice), nil
	case "judge":
		return s.judge(decode[[]Operation](r.Input)), nil
	case "open":
		s.drop()
		s.server = serverOf(r)
		return s.call(func() (any, error) { return nil, nil })
	case "settled":
		return s.call(func() (any, error) { return s.Settled() })
	}
	return s.call(func() (any, error) { return s.Functions[r.F](r.Key, r.Input) })
}

func (s *session) describe() map[string]any {
	var names []string
	for name := range s.Functions {
		names = append(names, name)
	}
	for name, isGiven := range map[string]bool{"draw": s.Draw != nil, "settled": s.Settled != nil, "judge": s.Judge != nil} {
		if isGiven {
			names = append(names, name)
		}
	}
	sort.Strings(names)

	description := map[string]any{"protocol": 2, "functions": names}
	if s.Reads != nil {
		description["reads"] = s.Reads
	}
	for field, value := range s.Description {
		description[field] = value
	}
	return description
}

func serverOf(open request) Server {
	server := Server{
		Node:     open.Node,
		Nodes:    open.Nodes,
		Host:     open.Nodes[open.Node],
		Hostname: open.Hostnames[open.Node],
		Port:     open.Ports[open.Node],
		Timeout:  time.Duration(open.TimeoutMs) * time.Millisecond,
	}
	for _, host := range open.Nodes {
		server.Hosts = append(server.Hosts, host)
	}
	return server
}

// call connects if necessary. After an error it connects again, so that a late reply cannot pass for the next one.
func (s *session) call(function func() (any, error)) (any, error) {
	if !s.isConnected {
		if err := s.Connect(s.server); err != nil {
			return nil, fmt.Errorf("%w, not sent: %v", errRefused, err)
		}
		s.isConnected = true
	}

	output, err := function()
	// Without a host, the library chooses its nodes, and so connects again by itself.
	if err != nil && s.server.Host != "" {
		s.drop()
	}
	return output, err
}

func (s *session) drop() {
	wasConnected := s.isConnected
	s.isConnected = false
	if wasConnected && s.Close != nil {
		s.Close()
	}
}

func (s *session) judge(history []Operation) map[string]any {
	checked := 0
	var violations []map[string]any
	s.Judge(history, func(holds bool, kind, message string, operations ...Operation) {
		checked++
		if holds {
			return
		}
		var indices []int
		for _, operation := range operations {
			indices = append(indices, operation.Index)
		}
		violations = append(violations, map[string]any{"class": kind, "message": message, "operations": indices})
	})
	return map[string]any{"checked": checked, "violations": violations}
}

func fillIn(function string) { log.Fatalf("fill in %s() in minos-client/main.go", function) }
