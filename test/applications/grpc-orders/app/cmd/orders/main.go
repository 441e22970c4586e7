// The service orders accepts orders over HTTP, and hands each to the service billing over gRPC.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"time"

	"example.com/shop/billingpb"
	"example.com/shop/internal/service"
	"github.com/jackc/pgx/v5/pgxpool"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
)

type orders struct {
	db      *pgxpool.Pool
	billing billingpb.BillingClient
}

func (o orders) create(w http.ResponseWriter, r *http.Request) {
	var order struct{ Number, Cents int64 }
	if err := json.NewDecoder(r.Body).Decode(&order); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	ctx, cancel := context.WithTimeout(r.Context(), 3*time.Second)
	defer cancel()

	const insert = "INSERT INTO orders (number, cents) VALUES ($1, $2) ON CONFLICT DO NOTHING"
	if _, err := o.db.Exec(ctx, insert, order.Number, order.Cents); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.WriteHeader(http.StatusAccepted)
}

// billNext leases an open order, and bills it. The order is taken again if its lease ends.
func (o orders) billNext(ctx context.Context) error {
	const lease = `UPDATE orders SET due_at = now() + interval '3 seconds' WHERE number = (
		SELECT number FROM orders WHERE state = 'open' AND due_at <= now() ORDER BY due_at LIMIT 1 FOR UPDATE SKIP LOCKED
	) RETURNING number, cents`
	order := &billingpb.Order{Total: &billingpb.Money{Currency: "eur"}}
	if err := o.db.QueryRow(ctx, lease).Scan(&order.Number, &order.Total.Cents); err != nil {
		return err
	}

	state := "billed"
	if _, err := o.billing.Charge(ctx, &billingpb.ChargeRequest{Order: order}); err != nil {
		if !isFinal(status.Code(err)) {
			return err
		}
		state = "declined"
	}

	_, err := o.db.Exec(ctx, "UPDATE orders SET state = $1 WHERE number = $2", state, order.Number)
	return err
}

func isFinal(code codes.Code) bool {
	if service.HasFlaw("declines-when-unavailable") {
		return code != codes.Internal && code != codes.DeadlineExceeded
	}
	return code == codes.InvalidArgument
}

func main() {
	reconnect := grpc.ConnectParams{Backoff: backoff.DefaultConfig, MinConnectTimeout: 2 * time.Second}
	reconnect.Backoff.BaseDelay = 100 * time.Millisecond
	reconnect.Backoff.MaxDelay = time.Second

	connection, err := grpc.NewClient(os.Getenv("BILLING_ADDRESS"),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(reconnect),
		grpc.WithDefaultCallOptions(grpc.WaitForReady(true)),
	)
	if err != nil {
		log.Fatal(err)
	}

	o := orders{db: service.OpenDatabase(), billing: billingpb.NewBillingClient(connection)}
	for range 4 {
		go service.Work(o.billNext)
	}

	http.HandleFunc("POST /orders", o.create)
	log.Fatal(http.ListenAndServe(":8000", nil))
}
