#!/usr/bin/env bash
# The package leaderelection of client-go 0.37.2, with a lock in memory in place of an API server. Needs Go.
#
# Question: a leader has a lease of 6 s and a RenewDeadline of 4 s. All its requests begin to hang. Is its work cancelled before the
# lease ends, after which another candidate may lead?
# Guess: yes, with or without ReleaseOnCancel. That option is about what happens after the caller has cancelled.
# What happens: with the option, the library first tries to release the lease, and waits a second RenewDeadline for that.
# Only then does it cancel the work.
# Seen: "ReleaseOnCancel false: the work outlived the lease: false"
#       "ReleaseOnCancel true: the work outlived the lease: true"
source "$(dirname "$0")/common.sh"

cat >"$work/main.go" <<'GO'
package main

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

type record = resourcelock.LeaderElectionRecord

// A stallingLock can be created once. Each later request waits until its context ends.
type stallingLock struct{ createdAt time.Time }

func (lock *stallingLock) Get(ctx context.Context) (*record, []byte, error) {
	if lock.createdAt.IsZero() {
		return nil, nil, errors.NewNotFound(schema.GroupResource{}, "lease")
	}
	<-ctx.Done()
	return nil, nil, ctx.Err()
}

func (lock *stallingLock) Create(context.Context, record) error {
	lock.createdAt = time.Now()
	return nil
}

func (*stallingLock) Update(ctx context.Context, _ record) error {
	<-ctx.Done()
	return ctx.Err()
}

func (*stallingLock) RecordEvent(string) {}
func (*stallingLock) Identity() string   { return "leader" }
func (*stallingLock) Describe() string   { return "lease" }

func main() {
	const lease = 6 * time.Second
	for _, releases := range []bool{false, true} {
		lock := &stallingLock{}
		cancelledAt := make(chan time.Time, 1)
		leaderelection.RunOrDie(context.Background(), leaderelection.LeaderElectionConfig{
			Lock:            lock,
			LeaseDuration:   lease,
			RenewDeadline:   4 * time.Second,
			RetryPeriod:     800 * time.Millisecond,
			ReleaseOnCancel: releases,
			Callbacks: leaderelection.LeaderCallbacks{
				OnStartedLeading: func(work context.Context) {
					<-work.Done()
					cancelledAt <- time.Now()
				},
				OnStoppedLeading: func() {},
			},
		})
		outlived := (<-cancelledAt).Sub(lock.createdAt) > lease
		fmt.Printf("ReleaseOnCancel %t: the work outlived the lease: %t\n", releases, outlived)
	}
}
GO
(
  cd "$work"
  export GOFLAGS=-buildvcs=false
  go mod init finding
  go get k8s.io/client-go/tools/leaderelection@v0.37.2
  go build -o try .
) >"$work/build.log" 2>&1

"$work/try" 2>"$work/leader.log" | tee "$work/seen"
grep -qx 'ReleaseOnCancel false: the work outlived the lease: false' "$work/seen" || changed 'the work outlives the lease without the option too'
grep -qx 'ReleaseOnCancel true: the work outlived the lease: true' "$work/seen" || changed 'the work ends in time with the option'
