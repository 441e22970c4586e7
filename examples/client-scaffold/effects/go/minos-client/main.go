// A client of an application with effects, for Minos (docs/applications.md). Fill in the two TODOs.
//
// If some effects are rows or messages, add a function "effects" below, which lists the ids of a key that have had one.
package main

// TODO: State what the application promises: "exactly-once", "at-least-once" or "at-most-once".
// Set "resubmit" if it recognises an id that it already has. Minos then repeats each submit that got no answer.
// Set "ordered" if the effects of a key keep their order.
// To set the provider's answer, add "routes": json.RawMessage(`{"POST /charges": {"answer": {"id": "{{call}}"}}}`).
// A route can have its own "promise", and "webhook": true if the provider reports on its calls.
var options = map[string]any{"promise": "exactly-once", "resubmit": false, "ordered": false}

var server Server

func submit(key string, id int) error {
	// TODO: Hand the id to the application at server.Host, without retries or redirects, as server.HTTPClient() does.
	// server.Host has no port, so add the one inside the container. The key is a name such as "k0", which can be the account.
	// Return nil only once it is accepted, so check the status of an HTTP answer, and close its body.
	// Any error is safe, and leaves the outcome open. Wrap errRefused only if the id was certainly not accepted.
	fillIn("submit")
	return nil
}

func main() {
	serve(Client{
		Connect: func(opened Server) error { server = opened; return nil },
		Functions: Functions{
			"submit": func(key string, id JSON) (any, error) { return nil, submit(key, decode[int](id)) },
			// If the provider calls back, sign and send its webhook here. Return an error unless the application acknowledges it.
			// "webhook": func(key string, input JSON) (any, error) {
			// 	report := decode[struct{ Event string; Answer struct{ ID string } }](input)
			// 	return nil, postSigned(fmt.Sprintf(`{"id": %q, "charge": %q}`, report.Event, report.Answer.ID))
			// },
		},
		Description: map[string]any{"workload": map[string]any{"name": "effects", "options": options}},
	})
}
