// A client with a rule of its own, for Minos (docs/applications.md#a-rule-of-your-own). As an example, the rule is that no seat is sold twice.
package main

import "fmt"

func connect(server Server) error {
	// TODO: Connect to server.Host, and keep the connection in a variable.
	// Set server.Timeout as its time-out, and turn off retries and redirects, as server.HTTPClient() does.
	fillIn("connect")
	return nil
}

func disconnect() {
	// TODO: Close the connection. This runs after each error, and connect then runs again.
}

func book(key string, input JSON) (any, error) {
	// TODO: Replace this by the operations of your application. decode[int](input) is the seat.
	// Return its answer, such as whether the seat was sold. Wrap errRefused only if it certainly did not happen.
	fillIn("book")
	return nil, nil
}

func draw(choice Choice) Drawn {
	// Operations that follow each other want the same few seats, so that they compete.
	return Drawn{F: "book", Input: choice.Count/20 + choice.Random.Intn(3)}
}

func judge(history []Operation, check Check) {
	// TODO: Replace this by your rule. An operation whose outcome is "info" may or may not have happened.
	firstSales := map[string]Operation{}
	for _, sale := range history {
		if sale.F != "book" || sale.Outcome != "ok" || !decode[bool](sale.Output) {
			continue
		}
		seat := fmt.Sprintf("Seat %s of %s", sale.Input, sale.Key)
		first, wasSold := firstSales[seat]
		check(!wasSold, "sold twice", seat+" was sold twice.", first, sale)
		if !wasSold {
			firstSales[seat] = sale
		}
	}
}

func main() {
	// TODO: To notice lost data, add a function that reads what a key holds, and name it in Reads: []string{"tickets"}.
	// Minos calls it after faults and at the end of the run, and judge sees its answers.
	serve(Client{Connect: connect, Close: disconnect, Functions: Functions{"book": book}, Draw: draw, Judge: judge})
}
