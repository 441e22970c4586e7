// A candidate of an election, for Minos (docs/applications.md#elections-and-locks). Fill in the two TODOs.
package main

import (
	"sync/atomic"
	"time"
)

// TODO: State the lease of your library. Faults last up to three times as long.
const leaseMs = 2000

// compete runs in a goroutine of its own.
func compete(server Server, key string, lease time.Duration, self *candidate) {
	// TODO: Let your library compete for the lock `key` at server.Host, for ever.
	// It must call self.elected() where your application begins to lead, and self.deposed() where it stops.
	fillIn("compete")
}

// A candidate has the number of its current tenure, or 0 while it does not lead.
type candidate struct{ tenure, tenures atomic.Int64 }

func (c *candidate) elected() { c.tenure.Store(c.tenures.Add(1)) }
func (c *candidate) deposed() { c.tenure.Store(0) }

var server Server
var candidates = map[string]*candidate{}

func leads(key string, input JSON) (any, error) {
	// A process joins the election only now, because Minos also opens processes that are no candidates.
	if candidates[key] == nil {
		candidates[key] = &candidate{}
		lease := time.Duration(decode[map[string]int](input)["lease_ms"]) * time.Millisecond
		go compete(server, key, lease, candidates[key])
	}
	if tenure := candidates[key].tenure.Load(); tenure > 0 {
		return tenure, nil
	}
	return nil, nil
}

func main() {
	workload := map[string]any{"name": "election", "options": map[string]int{"lease_ms": leaseMs}}
	serve(Client{
		Connect:     func(opened Server) error { server = opened; return nil },
		Functions:   Functions{"leads": leads},
		Description: map[string]any{"workload": workload},
	})
}
