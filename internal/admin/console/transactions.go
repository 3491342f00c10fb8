package console

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/clientlib/lag"
)

type transactionRow struct {
	clientlib.ListedTransaction
	Details *clientlib.DescribedTransaction // nil if no transaction is open
	Advice  string
}

type transactionsPage struct {
	Search string
	Rows   []transactionRow // the oldest open transaction first
	Silent bool             // a broker did not respond, so its transactions are missing
	paging
}

func (p *transactionsPage) command() command { return odradek("txn list") }

// allTransactions lists the transactional IDs of all brokers that respond. silent is set if some did not.
func (s *session) allTransactions(ctx context.Context) (list []clientlib.ListedTransaction, silent bool, err error) {
	listCtx, cancel := s.admin().WithTimeout(ctx, brokerTimeout)
	defer cancel()
	list, err = s.admin().Transactions(listCtx)
	silent, err = s.classifyListError(ctx, len(list), err)
	return list, silent || err == nil && s.lacksCoordinator(ctx, clientlib.TransactionsTopic), err
}

func (c *Console) transactions(w http.ResponseWriter, r *http.Request, s *session) error {
	ctx := r.Context()
	page := &transactionsPage{Search: strings.TrimSpace(r.URL.Query().Get("q"))}
	listed, silent, err := s.allTransactions(ctx)
	if err != nil {
		return err
	}
	page.Silent = silent
	var open []string
	for _, t := range listed {
		if strings.Contains(strings.ToLower(t.ID), strings.ToLower(page.Search)) {
			page.Rows = append(page.Rows, transactionRow{ListedTransaction: t})
			if t.Open() {
				open = append(open, t.ID)
			}
		}
	}
	details, _ := s.admin().DescribeTransactions(ctx, open...) // a transaction may have completed in the meantime
	for i := range details {
		d := &details[i]
		at := slices.IndexFunc(page.Rows, func(t transactionRow) bool { return t.ID == d.ID })
		if at >= 0 && !d.Begun.IsZero() {
			page.Rows[at].Details, page.Rows[at].Advice = d, health.Advice(d, time.Since(d.Begun))
		}
	}
	startTime := func(t transactionRow) int64 {
		if t.Details == nil {
			return 1<<63 - 1
		}
		return t.Details.Begun.UnixMilli()
	}
	slices.SortStableFunc(page.Rows, func(a, b transactionRow) int { return cmp.Compare(startTime(a), startTime(b)) })
	page.Rows, page.paging = paginate(r, page.Rows)
	return c.show(w, r, s, "transactions", "Transactions", page)
}

// maxBlockedChecks is the maximum number of partitions that a group page checks for blocking transactions.
const maxBlockedChecks = 20

// blockingTransactions returns the open transactions that block a group's read_committed consumers. A consumer is
// blocked if it is at the last stable offset and the log has records after it.
func (s *session) blockingTransactions(ctx context.Context, rows map[clientlib.TopicPartition]lag.Partition) []string {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	var parts []clientlib.TopicPartition
	for tp, p := range rows { // any order: independent
		if p.Offset >= 0 && p.Lag > 0 && len(parts) < maxBlockedChecks {
			parts = append(parts, tp)
		}
	}
	if len(parts) == 0 {
		return nil
	}
	stable, _ := s.admin().Impatient(measureTimeout).Offsets(ctx, clientlib.OffsetLatest, true, parts...)
	parts = parts[:0]
	for _, o := range stable {
		if p := rows[o.TopicPartition]; o.Offset < p.End && p.Offset >= o.Offset {
			parts = append(parts, o.TopicPartition)
		}
	}
	if len(parts) == 0 {
		return nil
	}
	producers, _ := s.admin().Producers(ctx, parts...)
	listed, _ := s.admin().Transactions(ctx)
	var out []string
	for _, p := range producers {
		i := slices.IndexFunc(listed, func(t clientlib.ListedTransaction) bool { return t.ProducerID == p.ID })
		if p.TxnStart >= 0 && i >= 0 && !slices.Contains(out, listed[i].ID) {
			out = append(out, listed[i].ID)
		}
	}
	return out
}

// transactional is the batch attribute bit that marks a transactional batch.
const transactional = 1 << 4

// txnStateTimeout limits how long a page waits for the outcome of transactions.
const txnStateTimeout = 300 * time.Millisecond

// markTxnStates marks the records that read_committed consumers do not get, because their transaction is open or
// aborted. A record stays unmarked if its state cannot be determined in time.
func (s *session) markTxnStates(ctx context.Context, page *messagesPage) {
	ctx, cancel := context.WithTimeout(ctx, txnStateTimeout)
	defer cancel()
	from, to := map[int32]int64{}, map[int32]int64{}
	var parts []clientlib.TopicPartition
	for _, m := range page.Rows {
		if m.Attributes&transactional == 0 {
			continue
		}
		if _, seen := from[m.Partition]; !seen {
			from[m.Partition] = m.Offset
			parts = append(parts, clientlib.TopicPartition{Topic: page.Topic, Partition: m.Partition})
		}
		from[m.Partition], to[m.Partition] = min(from[m.Partition], m.Offset), max(to[m.Partition], m.Offset+1)
	}
	if len(parts) == 0 {
		return
	}
	stable, err := s.admin().Impatient(measureTimeout).Offsets(ctx, clientlib.OffsetLatest, true, parts...)
	if err != nil {
		return
	}
	open := map[int32]int64{}
	for _, o := range stable {
		open[o.Partition], to[o.Partition] = o.Offset, min(to[o.Partition], o.Offset)
	}
	k, err := s.reader(ctx, fetchBytes, true)
	if err != nil {
		return
	}
	defer k.client.Close()
	got := map[clientlib.TopicPartition]map[int64]bool{}
	read, err := k.read(ctx, page.Topic, from, to, func(r *clientlib.Consumed) readAction {
		tp := clientlib.TopicPartition{Topic: r.Topic, Partition: r.Partition}
		if got[tp] == nil {
			got[tp] = map[int64]bool{}
		}
		got[tp][r.Offset] = true
		return proceed
	})
	if err != nil {
		return
	}
	anyOpen := false
	for i := range page.Rows {
		m := &page.Rows[i]
		tp := clientlib.TopicPartition{Topic: m.Topic, Partition: m.Partition}
		switch {
		case m.Attributes&transactional == 0 || got[tp][m.Offset]:
		case m.Offset >= open[m.Partition]:
			m.Fate, anyOpen = "open", true
		case m.Offset < read[m.Partition]:
			m.Fate = "aborted"
		}
	}
	if anyOpen {
		s.addTransactionalIDs(ctx, page.Rows)
	}
}

// addTransactionalIDs adds the transactional ID to the records of open transactions, if the user may describe it.
func (s *session) addTransactionalIDs(ctx context.Context, rows []messageRow) {
	listed, _ := s.admin().Transactions(ctx)
	for i := range rows {
		m := &rows[i]
		at := slices.IndexFunc(listed, func(t clientlib.ListedTransaction) bool { return t.ProducerID == m.ProducerID })
		if m.Fate == "open" && at >= 0 {
			m.Fate = "open: " + listed[at].ID
		}
	}
}
