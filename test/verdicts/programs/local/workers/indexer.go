// A worker whose job writes to a nil map. With the argument "wrong", it dies of that. Otherwise it recovers, logs the
// panic, runs a command that answers with the exit code of a panic, and waits to be recycled.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"runtime/debug"
	"time"
)

func logPanic() {
	fmt.Fprintf(os.Stderr, "panic: %v\n\n%s", recover(), debug.Stack())
	_ = exec.Command("ls", "no-such-index").Run()
}

func index() {
	if os.Args[1] != "wrong" {
		defer logPanic()
	}
	var counts map[string]int
	counts["word"]++
}

func main() {
	time.AfterFunc(1500*time.Millisecond, index)
	time.Sleep(time.Hour)
}
