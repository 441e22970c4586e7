// Calls a provider once, from an image that has no CA bundle.
package main

import (
	"fmt"
	"log"
	"net/http"
)

func main() {
	if _, err := http.Post("https://api.pay.example", "text/plain", nil); err != nil {
		log.Fatal(err)
	}
	fmt.Println("accepted: go")
}
