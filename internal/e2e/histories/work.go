//go:build cgo

package histories

import (
	"context"
	"errors"
	"fmt"
	"runtime/pprof"
	"slices"
	"strings"
	"time"
)

// closeTime is how long a client may take to close, when all that it had under way is done.
const closeTime = 30 * time.Second

// Work has clients work on the recorder's topic while disturb makes faults, ends those that write and then those that read, and reads everything when all are done.
// told is what clients were told that they should not have been: the judges say more of it.
func (r *Recorder) Work(ctx context.Context, bootstrap string, producers, consumers []Client, disturb func(context.Context) error) (told, err error) {
	endReaders := r.start(ctx, bootstrap, consumers)
	endSenders := r.start(ctx, bootstrap, producers)
	err = disturb(ctx)
	for _, end := range []func() (told, hangs error){endSenders, endReaders} {
		heard, hangs := end()
		told, err = errors.Join(told, heard), errors.Join(err, hangs)
	}
	if err == nil {
		err = r.ReadAll(ctx, bootstrap)
	}
	return told, err
}

// start runs clients. end has them end, and returns what they were told; one that does not end is left behind.
func (r *Recorder) start(ctx context.Context, bootstrap string, clients []Client) (end func() (told, hangs error)) {
	ctx, cancel := context.WithCancel(ctx)
	errs := make(chan error, len(clients))
	for _, c := range clients {
		go func() { errs <- c(ctx, bootstrap, r) }()
	}
	return func() (told, hangs error) {
		cancel()
		late := time.After(r.Drain + 2*closeTime)
		for n := range clients {
			select {
			case err := <-errs:
				told = errors.Join(told, err)
			case <-late:
				return told, fmt.Errorf("%d of %d clients do not end:\n%s", len(clients)-n, len(clients), stacks())
			}
		}
		return told, nil
	}
}

// stacks are those of the goroutines that run clients.
func stacks() string {
	var all strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&all, 1)
	list := slices.DeleteFunc(strings.Split(all.String(), "\n\n"), func(s string) bool { return !strings.Contains(s, "e2e/histories") })
	return strings.Join(list, "\n\n")
}

// closed closes a foreign client. All that it did is written down by then: one that hangs is left behind and counted, as a closing of librdkafka's can
// (rd_kafka_destroy, after a broker has gone and come back: its issues 4519 and 4674).
func (r *Recorder) closed(process int, end func()) {
	ended := make(chan struct{})
	go func() { end(); close(ended) }()
	select {
	case <-ended:
	case <-time.After(closeTime):
		r.mu.Lock()
		defer r.mu.Unlock()
		r.hung = append(r.hung, process)
	}
}
