package txn

import (
	"fmt"
	"testing"

	"odradek/core/coordinator"
	"odradek/core/errcode"
)

func TestNewIDsAreLimitedByMemory(t *testing.T) {
	b, budget := newBroker(t, 2), &coordinator.Budget{Share: 100 * idBytes}
	b.config.Budget = budget
	b.failover()
	code, stored := errNone, -1
	for ; code == errNone; stored++ {
		if _, code = b.initialize(fmt.Sprint("app-", stored+1)); stored > 150 {
			t.Fatalf("%d IDs were accepted", stored)
		}
	}
	if code != errcode.PolicyViolation || !budget.Full() {
		t.Fatalf("ID %d got %v at %d bytes", stored, code, budget.Used())
	}
	if _, code = b.initialize("app-0"); code != errNone {
		t.Errorf("an existing ID got %v", code)
	}

	b.shard.Memory().Release()
	budget.Share /= 10
	if b.failover(); len(b.shard.ids) != stored {
		t.Errorf("%d of %d IDs were loaded", len(b.shard.ids), stored)
	}
	b.advance(b.in.Config.Transactions.ExpirationMs + 2*b.config.ExpiryCheckMs)
	if _, code = b.initialize("new"); code != errNone || budget.Used() > 2*idBytes {
		t.Errorf("after the expiry, a new ID got %v at %d bytes", code, budget.Used())
	}
}
