//go:build ignore

package main

import (
	"fmt"
	"os"
	"time"
)

const span = 900 * time.Millisecond

func main() {
	reader, writer, _ := os.Pipe()
	defer writer.Close()
	fmt.Println(time.Now().Unix())
	time.Sleep(span)
	fmt.Println("Sleep")
	<-time.Tick(span)
	fmt.Println("Tick")
	reader.SetDeadline(time.Now().Add(span))
	reader.Read([]byte{0})
	fmt.Println("SetDeadline")
}
