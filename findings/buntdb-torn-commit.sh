#!/usr/bin/env bash
# BuntDB 1.4.0, with SyncPolicy Always. Needs Go.
#
# Question: a transaction moves 10 from one account to another. A power cut during its commit leaves the file without its last
# byte. What does the next Open recover?
# Guess: the balances from before the transaction, because BuntDB calls itself ACID.
# What happens: one account has its new balance, and the other its old one. The file has a command for each key, and nothing marks
# the end of a transaction. So Open drops only the incomplete command, and reports no error.
# Seen: "whole file: 2 of 2 accounts changed" and "without its last byte: 1 of 2 accounts changed"
source "$(dirname "$0")/common.sh"

cat >"$work/main.go" <<'GO'
package main

import (
	"fmt"
	"os"

	"github.com/tidwall/buntdb"
)

const file = "accounts.db"

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func transact(work func(*buntdb.Tx) error) {
	db, err := buntdb.Open(file)
	check(err)
	check(db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always}))
	check(db.Update(work))
	check(db.Close())
}

func setBalances(first, second string) {
	transact(func(tx *buntdb.Tx) error {
		_, _, err := tx.Set("first", first, nil)
		check(err)
		_, _, err = tx.Set("second", second, nil)
		return err
	})
}

func report(what string) {
	changed := 0
	transact(func(tx *buntdb.Tx) error {
		return tx.Ascend("", func(_, balance string) bool {
			if balance != "50" {
				changed++
			}
			return true
		})
	})
	fmt.Printf("%s: %d of 2 accounts changed\n", what, changed)
}

func main() {
	setBalances("50", "50")
	setBalances("40", "60")
	report("whole file")

	info, err := os.Stat(file)
	check(err)
	check(os.Truncate(file, info.Size()-1))
	report("without its last byte")
}
GO
cd "$work"
(
  export GOFLAGS=-buildvcs=false
  go mod init finding
  go get github.com/tidwall/buntdb@v1.4.0
  go build -o try .
) >build.log 2>&1

./try | tee seen
grep -qx 'whole file: 2 of 2 accounts changed' seen || changed 'a complete transaction is not recovered'
grep -qx 'without its last byte: 1 of 2 accounts changed' seen || changed 'a torn transaction is no longer half applied'
