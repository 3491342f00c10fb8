package sharedcall

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestCallersShareTheNextRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Call
		var succeeded, failed atomic.Int32
		results := make(chan error)
		call := func() {
			if c.Do(func() error { return <-results }) == nil {
				succeeded.Add(1)
			} else {
				failed.Add(1)
			}
		}
		for range 10 {
			go call()
		}
		synctest.Wait()
		results <- nil
		synctest.Wait()
		if succeeded.Load() != 1 {
			t.Errorf("%d callers returned after a run that began before nine of them", succeeded.Load())
		}
		results <- errors.New("failed sync")
		synctest.Wait()
		call()
		if failed.Load() != 10 {
			t.Errorf("%d callers got the error, want the nine that waited and the later one", failed.Load())
		}
	})
}
