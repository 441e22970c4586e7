// A candidate of client-go's leader election. It believes that it leads for as long as the context of its work lives.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync/atomic"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

type request struct {
	ID           int
	F, Key, Node string
	Nodes        map[string]string
	Ports        map[string]int
	Input        struct {
		LeaseMs int `json:"lease_ms"`
	}
}

type tenure struct {
	number int
	work   context.Context
}

var latest atomic.Pointer[tenure]

// compete takes part in the election for ever. Its times have the proportions of Kubernetes' own 15 s, 10 s and 2 s.
func compete(address, name string, lease time.Duration) {
	leases := coordination.NewForConfigOrDie(&rest.Config{
		Host:            "https://" + address,
		BearerToken:     "example",
		TLSClientConfig: rest.TLSClientConfig{Insecure: true},
	})

	renewDeadline := lease * 10 / 15
	if os.Getenv("SHORT_DEADLINE") == "true" {
		renewDeadline = lease * 5 / 15
	}

	for number := 1; ; number++ {
		leaderelection.RunOrDie(context.Background(), leaderelection.LeaderElectionConfig{
			Lock: &resourcelock.LeaseLock{
				LeaseMeta:  meta.ObjectMeta{Namespace: "default", Name: name},
				Client:     leases,
				LockConfig: resourcelock.ResourceLockConfig{Identity: fmt.Sprint(os.Getpid(), "-", number)},
			},
			LeaseDuration:   lease,
			RenewDeadline:   renewDeadline,
			RetryPeriod:     lease * 2 / 15,
			ReleaseOnCancel: os.Getenv("RELEASE_ON_CANCEL") == "true",
			Callbacks: leaderelection.LeaderCallbacks{
				OnStartedLeading: func(work context.Context) { latest.Store(&tenure{number, work}) },
				OnStoppedLeading: func() {},
			},
		})
	}
}

func main() {
	var address string
	isCandidate := false

	for requests, answers := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); requests.More(); {
		var next request
		if err := requests.Decode(&next); err != nil {
			log.Fatal(err)
		}

		var output any
		switch next.F {
		case "describe":
			// A Lease holds whole seconds, so a much shorter one would be distorted.
			workload := map[string]any{"name": "election", "options": map[string]int{"lease_ms": 6000}}
			settings := []string{"RELEASE_ON_CANCEL", "SHORT_DEADLINE"}
			output = map[string]any{"functions": []string{"leads"}, "settings": settings, "workload": workload}
		case "open":
			address = fmt.Sprint(next.Nodes[next.Node], ":", next.Ports[next.Node])
		case "leads":
			if !isCandidate {
				go compete(address, next.Key, time.Duration(next.Input.LeaseMs)*time.Millisecond)
				isCandidate = true
			}
			if current := latest.Load(); current != nil && current.work.Err() == nil {
				output = current.number
			}
		}

		if err := answers.Encode(map[string]any{"id": next.ID, "ok": output}); err != nil {
			log.Fatal(err)
		}
	}
}
