#!/usr/bin/env bash
# The package leaderelection of client-go 0.37.2, with a lock in memory in place of an API server. Needs Go.
#
# Question: a leader has a lease of 6 s and a RenewDeadline of 4 s. All its requests begin to hang. Is its work cancelled before the
# lease ends, after which another candidate may lead?
# Guess: yes, because RenewDeadline is shorter than the lease. ReleaseOnCancel only concerns what follows a cancel by the caller.
# What happens: not in two cases. With ReleaseOnCancel, the library first tries to release the lease, and waits a second RenewDeadline
# for that. And if the answer to the last renewal was slow, the next RenewDeadline counts from that answer, and the lease from the write.
# Seen: "ReleaseOnCancel false, last answer after 0s: the work outlived the lease: false"
#       "ReleaseOnCancel true, last answer after 0s: the work outlived the lease: true"
#       "ReleaseOnCancel false, last answer after 3s: the work outlived the lease: true"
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

// A stallingLock can be created once, and renewed once. Each later request waits until its context ends.
type stallingLock struct {
	lastAnswerAfter time.Duration
	renewedAt       time.Time
}

func (lock *stallingLock) Get(ctx context.Context) (*record, []byte, error) {
	if lock.renewedAt.IsZero() {
		return nil, nil, errors.NewNotFound(schema.GroupResource{}, "lease")
	}
	<-ctx.Done()
	return nil, nil, ctx.Err()
}

func (lock *stallingLock) Update(ctx context.Context, _ record) error {
	if lock.renewedAt.IsZero() {
		lock.renewedAt = time.Now()
		time.Sleep(lock.lastAnswerAfter)
		return nil
	}
	<-ctx.Done()
	return ctx.Err()
}

func (*stallingLock) Create(context.Context, record) error { return nil }
func (*stallingLock) RecordEvent(string)                   {}
func (*stallingLock) Identity() string                     { return "leader" }
func (*stallingLock) Describe() string                     { return "lease" }

func try(releases bool, lastAnswerAfter time.Duration) {
	const lease = 6 * time.Second
	lock := &stallingLock{lastAnswerAfter: lastAnswerAfter}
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

	outlived := (<-cancelledAt).Sub(lock.renewedAt) > lease
	fmt.Printf("ReleaseOnCancel %t, last answer after %s: the work outlived the lease: %t\n", releases, lastAnswerAfter, outlived)
}

func main() {
	try(false, 0)
	try(true, 0)
	try(false, 3*time.Second)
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
grep -q 'false, last answer after 0s: .* false$' "$work/seen" || changed 'the work outlives the lease after a plain stall too'
grep -q 'true, last answer after 0s: .* true$' "$work/seen" || changed 'the work ends in time with ReleaseOnCancel'
grep -q 'false, last answer after 3s: .* true$' "$work/seen" || changed 'the work ends in time after a slow answer'
