// Calls one function from several goroutines, while stacks grow, the collector runs and children start. The program
// ends with 0 at SIGTERM, and otherwise only after a mistake.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"
	"time"
)

//go:noinline
func triple(number int) int {
	if number == 0 {
		return 0
	}
	return 3 + triple(number-1)
}

func calculate() {
	if triple(2000) != 6000 {
		panic("the result is wrong")
	}
}

func main() {
	stops := make(chan os.Signal, 1)
	signal.Notify(stops, syscall.SIGTERM)
	fmt.Println("ready")

	for len(stops) == 0 {
		for count := 0; count < 4; count++ {
			go calculate()
		}
		runtime.GC()
		if err := exec.Command("true").Run(); err != nil {
			panic(err)
		}
		time.Sleep(5 * time.Millisecond)
	}
}
