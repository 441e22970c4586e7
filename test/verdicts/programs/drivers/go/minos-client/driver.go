// Stands for the library of an application. It speaks with local/template_server.py.
package main

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"time"
)

var connected Server

func ask[T any](server Server, request ...any) (answer T, err error) {
	link, err := net.DialTimeout("tcp", fmt.Sprint(server.Host, ":", server.Port), server.Timeout)
	if err != nil {
		return answer, fmt.Errorf("%w: %v", errRefused, err)
	}
	defer link.Close()

	link.SetDeadline(time.Now().Add(min(server.Timeout, 500*time.Millisecond)))
	if err = json.NewEncoder(link).Encode(request); err == nil {
		err = json.NewDecoder(link).Decode(&answer)
	}
	return answer, err
}

// campaign steps down at the first renewal that fails, which is long before the lease ends.
func campaign(server Server, key string, elected, deposed func()) {
	for leads := false; ; time.Sleep(200 * time.Millisecond) {
		hasLease, _ := ask[bool](server, "acquire", key, os.Getpid())
		if !hasLease {
			deposed()
		} else if !leads {
			elected()
		}
		leads = hasLease
	}
}
