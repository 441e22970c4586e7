// A server of registers with three races, each of which is open for microseconds. README.md lists them.
//
//	server VARIANT ADDRESS FOLDER
//
// A request is a line "get KEY", "put KEY VALUE" or "cas KEY VALUE EXPECTED". A change is appended to a log, and is
// answered with "true". Any other answer is the value of the key.
package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
)

var (
	variant, logPath string
	logFile          *os.File
	mutex            sync.Mutex
	values           = map[string]string{}
	cache            = map[string]string{}
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// A record begins with a line break and ends with a mark, so that a torn one spoils no other.
func formatRecord(key, value string) string {
	return fmt.Sprintf("\n%s %s ;", key, value)
}

func formatAnswer(value string) string {
	return fmt.Sprintln(strings.TrimSpace(value))
}

func formatSnapshot(records []string) []byte {
	return fmt.Appendln(nil, strings.Join(records, ""))
}

// Does some work under the mutex, which the caller holds. The variant `race` gives the mutex up meanwhile.
func unlockedIn(race string, work func()) {
	if variant == race {
		mutex.Unlock()
		defer mutex.Lock()
	}
	work()
}

func valueOf(key string) string {
	if value, exists := values[key]; exists {
		return value
	}
	return "null"
}

func store(key, value, record string) string {
	_, err := logFile.WriteString(record)
	check(err)
	values[key] = value
	delete(cache, key)
	return "true\n"
}

func get(key string) string {
	answer, isCached := cache[key]
	if !isCached {
		value := valueOf(key)
		unlockedIn("stale-cache", func() { answer = formatAnswer(value) })
		cache[key] = answer
	}
	return answer
}

func compareAndSet(key, value, expected string) string {
	if old := valueOf(key); old == "null" || old != expected {
		return old + "\n"
	}
	var record string
	unlockedIn("split-cas", func() { record = formatRecord(key, value) })
	return store(key, value, record)
}

func handle(words []string) string {
	mutex.Lock()
	defer mutex.Unlock()

	switch words[0] {
	case "get":
		return get(words[1])
	case "put":
		return store(words[1], words[2], formatRecord(words[1], words[2]))
	default:
		return compareAndSet(words[1], words[2], words[3])
	}
}

func serve(connection net.Conn) {
	defer connection.Close()
	for reader := bufio.NewReader(connection); ; {
		line, err := reader.ReadString('\n')
		if err != nil {
			return
		}
		connection.Write([]byte(handle(strings.Fields(line))))
	}
}

// An orderly stop replaces the log with a snapshot.
func stopAt(signals chan os.Signal) {
	<-signals
	mutex.Lock()
	var records []string
	for key, value := range values {
		records = append(records, formatRecord(key, value))
	}

	var snapshot []byte
	unlockedIn("write-during-stop", func() { snapshot = formatSnapshot(records) })
	check(os.WriteFile(logPath+".new", snapshot, 0o644))
	check(os.Rename(logPath+".new", logPath))
	os.Exit(0)
}

func openLog() {
	var err error
	logFile, err = os.OpenFile(logPath, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	check(err)
	content, err := os.ReadFile(logPath)
	check(err)

	for _, line := range strings.Split(string(content), "\n") {
		if words := strings.Fields(line); len(words) == 3 {
			values[words[0]] = words[1]
		}
	}
}

func main() {
	variant = os.Args[1]
	logPath = os.Args[3] + "/log"
	openLog()

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	go stopAt(signals)

	listener, err := net.Listen("tcp", os.Args[2])
	check(err)
	for {
		connection, err := listener.Accept()
		check(err)
		go serve(connection)
	}
}
