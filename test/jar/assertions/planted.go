// Added to Jar by ../assertions.docker.nightly.test.ts. The name of the program says what fails.
package main

import (
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/antithesishq/antithesis-sdk-go/assert"
)

func init() {
	name, marker := filepath.Base(os.Args[0]), filepath.Join(os.Args[1], "started")
	isFirst := os.Mkdir(marker, 0o755) == nil
	assert.Reachable("the node starts", nil)
	assert.Sometimes(false, "the moon is full", nil)
	if name == "holds" {
		return
	}
	assert.Always(!isFirst, "this is not the first life", map[string]any{"life": 1})
	assert.Always(isFirst, "this is the first life", nil)
	if name == "exits" && isFirst {
		time.Sleep(50 * time.Millisecond)
		os.Exit(1)
	}
}

// giveUp replaces log.Fatal after an error of the disk. Real systems have such assertions too.
func giveUp(what string, err error) {
	assert.Unreachable("the disk has failed", map[string]any{"error": err.Error()})
	log.Fatal(what, err)
}
