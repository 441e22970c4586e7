// This node prints its made-up licence byte by byte, writes it beside its data, and later panics with it.
package main

import (
	"fmt"
	"os"
	"time"
)

func main() {
	licence := os.Getenv("LICENCE")
	os.WriteFile("debug.txt", []byte(licence), 0o600)
	for _, character := range licence + "\n" {
		fmt.Printf("%c", character)
		time.Sleep(150 * time.Millisecond)
	}
	panic(fmt.Sprintf("the licence %q has expired", licence))
}
