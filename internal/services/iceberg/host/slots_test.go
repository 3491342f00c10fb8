package host

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"odradek/disk/object"
)

// hungStore never responds.
type hungStore struct{ object.Creator }

func (hungStore) Delete(ctx context.Context, _ string) error {
	<-ctx.Done()
	return ctx.Err()
}

func workerWithOneCore() *worker {
	s := &service{slots: newSlots(), log: slog.New(slog.DiscardHandler)}
	s.slots.cores = make(semaphore, 1)
	return &worker{service: s}
}

func TestHungTablesAndJobsLeaveATurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, served := workerWithOneCore(), false
		for _, queue := range []semaphore{w.slots.hung, w.slots.hung, w.slots.hung, w.slots.jobs, w.slots.jobs} {
			s := w.newSession()
			go s.takeTurn(t.Context(), queue,
				func() error { return yieldingStore{hungStore{}, s}.Delete(t.Context(), "") })
		}
		synctest.Wait()
		go w.newSession().takeTurn(t.Context(), nil, func() error { served = true; return nil })
		if synctest.Wait(); !served {
			t.Error("a healthy table gets no turn")
		}
	})
}

func TestPanicEndsOnlyItsTurn(t *testing.T) {
	w := workerWithOneCore()
	s := w.newSession()
	err := s.takeTurn(t.Context(), w.slots.jobs, func() error { return yieldingStore{nil, s}.Delete(t.Context(), "") })
	if held := len(w.slots.jobs) + len(w.slots.turns) + len(w.slots.cores); held != 0 || err == nil ||
		!strings.Contains(err.Error(), "internal error") {
		t.Errorf("got the error %v, and %d slots are still held", err, held)
	}
}
