// A rule whose functions all have names that built-in workloads use too, with other meanings.
package main

import (
	"fmt"
	"slices"
)

var reads = []string{"leads", "get"}

func add(desk string, number JSON) (any, error) { return ask[int](connected, "add", desk, number) }
func list(desk string, _ JSON) (any, error)     { return ask[[]int](connected, "list", desk, nil) }

func judge(history []Operation, check Check) {
	for _, read := range history {
		if !read.Final || read.Outcome != "ok" {
			continue
		}
		contacts := decode[[]int](read.Output)
		for _, write := range history {
			if write.Key == read.Key && write.Outcome == "ok" && !slices.Contains(reads, write.F) {
				number := decode[int](write.Output)
				check(slices.Contains(contacts, number), "lost contact", fmt.Sprintf("Contact %d is gone.", number), write, read)
			}
		}
	}
}

func main() {
	functions := Functions{"leads": list, "get": list}
	for _, name := range []string{"put", "submit", "watch", "poll", "dequeue", "delete", "constructor"} {
		functions[name] = add
	}
	connect := func(server Server) error { connected = server; return nil }
	serve(Client{Connect: connect, Functions: functions, Reads: reads, Judge: judge})
}
