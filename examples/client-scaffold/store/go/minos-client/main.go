// A client of a store, for Minos (docs/own-system.md). Fill in the four TODOs.
package main

func connect(server Server) error {
	// TODO: Connect to server.Host, at the port inside the container. Keep the connection in a variable.
	// Set server.Timeout as the time-out, and turn off retries and redirects, as server.HTTPClient() does.
	// If an operation takes several requests, turn off reconnects too. `minos check-system` tests both.
	fillIn("connect")
	return nil
}

func disconnect() {
	// TODO: Close the connection. This runs after each error, and connect then runs again.
}

func get(key string) ([]byte, error) {
	// TODO: Return the bytes that are stored under key, even if they are empty. Return nil only if the key is absent.
	fillIn("get")
	return nil, nil
}

func put(key string, value []byte) error {
	// TODO: Store value under key. Any error is safe, and leaves the outcome open.
	// Wrap errRefused only if the write certainly did not happen.
	fillIn("put")
	return nil
}

func main() {
	serve(Client{
		Connect: connect,
		Close:   disconnect,
		Functions: Functions{
			"get": func(key string, _ JSON) (any, error) {
				value, err := get(key)
				return asOutput(value), err
			},
			"put": func(key string, value JSON) (any, error) { return nil, put(key, value) },
			// You can add more functions here, such as cas, setup or status. docs/clients.md describes them.
		},
		Description: map[string]any{
			// Set this if your library chooses a node by itself, and connect to server.Hosts.
			"routes": false,
			// The variables of the environment that `--set NAME=VALUE` may set, such as "READS".
			"settings": []string{},
		},
	})
}
