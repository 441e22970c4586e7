// One node that only tells its time. Minos refuses its clock faults before any operation.
package main

import (
	"fmt"
	"net"
	"os"
	"time"
)

func main() {
	began := time.Now()
	listener, err := net.Listen("tcp", os.Args[1]+":"+os.Args[2])
	for err == nil {
		var caller net.Conn
		if caller, err = listener.Accept(); err == nil {
			caller.Read(make([]byte, 4096))
			fmt.Fprintf(caller, "HTTP/1.0 200 OK\r\n\r\n"+`{"wallMs":%d,"monotonicMs":%d}`, time.Now().UnixMilli(), time.Since(began).Milliseconds())
			caller.Close()
		}
	}
	panic(err)
}
