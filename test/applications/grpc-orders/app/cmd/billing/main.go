// The service billing stores the payments that it is asked for over gRPC, and collects them through Stripe.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"

	"example.com/shop/billingpb"
	"example.com/shop/internal/service"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stripe/stripe-go/v85"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const uniqueViolation = "23505"

type billing struct {
	billingpb.UnimplementedBillingServer
	db     *pgxpool.Pool
	stripe *stripe.Client
}

func (b billing) Charge(ctx context.Context, request *billingpb.ChargeRequest) (*billingpb.ChargeResponse, error) {
	order := request.GetOrder()
	total := order.GetTotal()
	if total.GetCents() <= 0 {
		return nil, status.Error(codes.InvalidArgument, "the total must be positive")
	}

	const insert = "INSERT INTO payments (order_number, cents, currency) VALUES ($1, $2, $3)"
	_, err := b.db.Exec(ctx, insert, order.GetNumber(), total.GetCents(), total.GetCurrency())
	if err != nil && !isRepeat(err) {
		return nil, status.Error(codes.Internal, err.Error())
	}
	return &billingpb.ChargeResponse{}, nil
}

func isRepeat(err error) bool {
	refusal, isRefusal := errors.AsType[*pgconn.PgError](err)
	return isRefusal && (refusal.Code == uniqueViolation || service.HasFlaw("takes-error-for-repeat"))
}

// collectNext leases an open payment, and collects it. The payment is taken again if its lease ends.
func (b billing) collectNext(ctx context.Context) error {
	const lease = `UPDATE payments SET due_at = now() + interval '3 seconds' WHERE order_number = (
		SELECT order_number FROM payments WHERE intent IS NULL AND due_at <= now() ORDER BY due_at LIMIT 1 FOR UPDATE SKIP LOCKED
	) RETURNING order_number, cents, currency`
	var number int64
	params := &stripe.PaymentIntentCreateParams{Confirm: new(true)}
	if err := b.db.QueryRow(ctx, lease).Scan(&number, &params.Amount, &params.Currency); err != nil {
		return err
	}

	params.AddMetadata("order", fmt.Sprint(number))
	params.SetIdempotencyKey(fmt.Sprint("order-", number))
	intent, err := b.stripe.V1PaymentIntents.Create(ctx, params)
	if err != nil {
		return err
	}

	_, err = b.db.Exec(ctx, "UPDATE payments SET intent = $1 WHERE order_number = $2", intent.ID, number)
	return err
}

func main() {
	b := billing{db: service.OpenDatabase(), stripe: stripe.NewClient(os.Getenv("STRIPE_SECRET_KEY"))}
	for range 4 {
		go service.Work(b.collectNext)
	}

	listener, err := net.Listen("tcp", ":50051")
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	billingpb.RegisterBillingServer(server, b)
	log.Fatal(server.Serve(listener))
}
