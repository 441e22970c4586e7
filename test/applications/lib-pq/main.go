// A ledger on database/sql and lib/pq. It sends each statement once, and has no retry of its own.
//
// If the answer to a statement is lost, lib/pq reports a bad connection, and database/sql then sends the statement
// again on another one. With REMEDY=on, the statement runs on a *sql.Conn, which cannot change its connection.
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"log"
	"net/http"
	"os"

	"github.com/lib/pq"
)

const addStatement = `INSERT INTO entries (account, payment) VALUES ($1, $2)`

type request struct {
	Key   string
	Input int64
}

var db *sql.DB

func add(r request) (any, error) {
	if os.Getenv("REMEDY") != "on" {
		_, err := db.Exec(addStatement, r.Key, r.Input)
		return nil, err
	}

	connection, err := db.Conn(context.Background())
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	_, err = connection.ExecContext(context.Background(), addStatement, r.Key, r.Input)
	return nil, err
}

func list(r request) (any, error) {
	var payments pq.Int64Array
	err := db.QueryRow(`SELECT array_agg(payment ORDER BY position) FROM entries WHERE account = $1`, r.Key).Scan(&payments)
	return payments, err
}

func handle(path string, function func(request) (any, error)) {
	http.HandleFunc(path, func(response http.ResponseWriter, call *http.Request) {
		var r request
		var output any
		err := json.NewDecoder(call.Body).Decode(&r)
		if err == nil {
			output, err = function(r)
		}
		if err != nil {
			log.Print(path, ": ", err)
			response.WriteHeader(http.StatusInternalServerError)
			return
		}
		json.NewEncoder(response).Encode(output)
	})
}

func main() {
	var err error
	if db, err = sql.Open("postgres", os.Getenv("DATABASE_URL")); err != nil {
		log.Fatal(err)
	}
	db.SetMaxOpenConns(8)
	db.SetMaxIdleConns(8)

	handle("/submit", add)
	handle("/effects", list)
	log.Fatal(http.ListenAndServe(":8000", nil))
}
