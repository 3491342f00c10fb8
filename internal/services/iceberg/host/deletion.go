package host

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"odradek/core/config"
	"odradek/internal/services/iceberg/manage"
)

const (
	// completionWait is how long a deletion waits for its tables. Clients give a request 30 seconds by default.
	completionWait = 10 * time.Second
	// concurrentCompletions bounds the requests that one deletion has in flight.
	concurrentCompletions = 16
)

// Complete implements runtime.Tables. It asks each table's writer for a commit, as odradek iceberg status --wait does.
func (s *service) Complete(topics []string) (rejections map[string]string) {
	tables := s.writtenTables(topics)
	ctx, cancel := context.WithTimeout(s.lifetime, completionWait)
	defer cancel()
	var waits sync.WaitGroup
	slots, complete := make(semaphore, concurrentCompletions), make([]bool, len(tables))
	for i := 0; i < len(tables) && slots.acquire(ctx); i++ {
		waits.Go(func() {
			defer slots.release()
			if err := s.pauseWrites(ctx, tables[i].Topic); err != nil {
				tables[i].Reason = "cannot pause the writes to the topic: " + err.Error()
				return
			}
			complete[i] = manage.Await(ctx, s.client, &tables[i], time.Now()) && tables[i].State == manage.Running
		})
	}
	waits.Wait()
	rejections = map[string]string{}
	for i, t := range tables {
		// Another client may have deleted the topic, or turned its table off.
		if !complete[i] && len(s.writtenTables([]string{t.Topic})) > 0 {
			rejections[t.Topic] = incompleteMessage(&t)
		}
	}
	return rejections
}

// writtenTables returns the status of those topics that have a writer.
func (s *service) writtenTables(topics []string) (tables []manage.Status) {
	s.reconcile()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, topic := range topics {
		if w := s.workers[topic]; w != nil && w.waitsFor == "" {
			tables = append(tables, w.status)
		}
	}
	return tables
}

func incompleteMessage(t *manage.Status) string {
	loss := "may lack records"
	if lag := t.Lag(); lag > 0 && t.State != manage.Stopped { // a stopped table's offsets may be of another log
		loss = fmt.Sprintf("lacks %d offsets", lag)
	}
	cause := cmp.Or(t.Reason, "it has a backlog, or a transaction is open")
	remedy := "run odradek iceberg status " + t.Topic + " --wait"
	if t.State == manage.Stopped {
		remedy = "get the table running"
	}
	return fmt.Sprintf("the topic was not deleted, because its Iceberg table %s (%.500s): %s and try again, or first "+
		"run odradek topic alter %s -c %s=off to drop those records", loss, cause, remedy, t.Topic,
		config.IcebergModeKey)
}
