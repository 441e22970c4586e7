// Package service has what the two services of the shop share.
package service

import (
	"context"
	"errors"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// HasFlaw reports whether the variable FLAWS switches a flaw on.
func HasFlaw(name string) bool {
	return slices.Contains(strings.Split(os.Getenv("FLAWS"), "+"), name)
}

// OpenDatabase returns a pool of connections to DATABASE_URL.
func OpenDatabase() *pgxpool.Pool {
	db, err := pgxpool.New(context.Background(), os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	return db
}

// Work calls step for ever, and pauses whenever it has failed or has found no row.
func Work(step func(context.Context) error) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		err := step(ctx)
		cancel()

		if err == nil {
			continue
		}
		if !errors.Is(err, pgx.ErrNoRows) {
			log.Print(err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}
