// The client of the box office, with a rule of its own: no seat is sold twice, and each sale gets its ticket.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"syscall"
)

type Ticket struct {
	Seat     int `json:"seat"`
	Customer int `json:"customer"`
}

var office string
var web *http.Client

func connect(server Server) error {
	office = "http://" + server.Host + ":8000"
	web = server.HTTPClient()
	return nil
}

func disconnect() { web.CloseIdleConnections() }

func call(method, path string, body JSON) (JSON, error) {
	request, err := http.NewRequest(method, office+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")

	response, err := web.Do(request)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return nil, fmt.Errorf("%w: %v", errRefused, err)
	}
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return nil, errors.New(response.Status)
	}
	return io.ReadAll(response.Body)
}

func book(show string, ticket JSON) (any, error) {
	isSold, err := call("POST", "/shows/"+show+"/sales", ticket)
	return asOutput(isSold), err
}

func tickets(show string, _ JSON) (any, error) {
	list, err := call("GET", "/shows/"+show+"/tickets", nil)
	return asOutput(list), err
}

func settled() (bool, error) {
	backlog, err := call("GET", "/backlog", nil)
	return err == nil && decode[int](backlog) == 0, err
}

// draw lets four customers in a row ask for the same seat, so that they compete.
func draw(choice Choice) Drawn {
	group := choice.Count / 4
	show := choice.Keys[group%len(choice.Keys)]
	return Drawn{F: "book", Key: show, Input: Ticket{Seat: group, Customer: choice.Count}}
}

func judge(history []Operation, check Check) {
	// The last final read of each show, and the first sale of each seat.
	finalReads := map[string]Operation{}
	firstSales := map[int]Operation{}
	for _, read := range history {
		if read.F == "tickets" && read.Final && read.Outcome == "ok" {
			finalReads[read.Key] = read
		}
	}

	for _, sale := range history {
		if sale.F != "book" || sale.Outcome != "ok" || !decode[bool](sale.Output) {
			continue
		}
		ticket := decode[Ticket](sale.Input)
		seat := fmt.Sprintf("Seat %d of %s", ticket.Seat, sale.Key)

		first, wasSold := firstSales[ticket.Seat]
		check(!wasSold, "sold twice", seat+" was sold twice.", first, sale)
		firstSales[ticket.Seat] = sale

		if read, wasRead := finalReads[sale.Key]; wasRead {
			hasTicket := slices.Contains(decode[[]Ticket](read.Output), ticket)
			check(hasTicket, "missing ticket", seat+" was sold, and its customer got no ticket.", sale, read)
		}
	}
}

func main() {
	serve(Client{
		Connect:   connect,
		Close:     disconnect,
		Functions: Functions{"book": book, "tickets": tickets},
		Reads:     []string{"tickets"},
		Draw:      draw,
		Settled:   settled,
		Judge:     judge,
	})
}
