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
	Details *clientlib.DescribedTransaction // nil: nothing is open
	Advice  string
}

type transactionsPage struct {
	Search string
	Rows   []transactionRow // the oldest open one first
	Silent bool             // a broker does not answer: what it coordinates is missing
	paging
}

func (p *transactionsPage) command() command { return odradek("txn list") }

// allTransactions lists the transactional ids of all brokers that answer. silent: not all of them do.
func (s *session) allTransactions(ctx context.Context) (list []clientlib.ListedTransaction, silent bool, err error) {
	asking, cancel := context.WithTimeout(ctx, brokerPatience)
	defer cancel()
	list, err = s.admin().Transactions(asking)
	silent, err = s.partly(ctx, len(list), err)
	return list, silent, err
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
	details, _ := s.admin().DescribeTransactions(ctx, open...) // one that has ended meanwhile is none
	for i := range details {
		d := &details[i]
		at := slices.IndexFunc(page.Rows, func(t transactionRow) bool { return t.ID == d.ID })
		if at >= 0 && !d.Begun.IsZero() {
			page.Rows[at].Details, page.Rows[at].Advice = d, health.Advice(d, time.Since(d.Begun))
		}
	}
	begun := func(t transactionRow) int64 {
		if t.Details == nil {
			return 1<<63 - 1
		}
		return t.Details.Begun.UnixMilli()
	}
	slices.SortStableFunc(page.Rows, func(a, b transactionRow) int { return cmp.Compare(begun(a), begun(b)) })
	page.Rows, page.paging = cut(r, page.Rows)
	return c.show(w, r, s, "transactions", "Transactions", page)
}

// waitsMax is how many partitions a group's page looks into for a transaction that it waits behind.
const waitsMax = 20

// behind finds open transactions behind which a group's readers with read_committed wait: they stand
// where the first open one begins, and there are records after that.
func (s *session) behind(ctx context.Context, rows map[clientlib.TopicPartition]lag.Partition) []string {
	ctx, cancel := context.WithTimeout(ctx, measurePatience)
	defer cancel()
	var parts []clientlib.TopicPartition
	for tp, p := range rows { // any order: each by itself
		if p.Offset >= 0 && p.Lag > 0 && len(parts) < waitsMax {
			parts = append(parts, tp)
		}
	}
	if len(parts) == 0 {
		return nil
	}
	stable, _ := s.admin().Impatient(measurePatience).Offsets(ctx, clientlib.OffsetLatest, true, parts...)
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

// transactional is the bit of a batch's attributes that says it is in a transaction.
const transactional = 1 << 4

// fatePatience bounds how long a page waits for what became of transactions.
const fatePatience = 300 * time.Millisecond

// fates marks records that consumers with read_committed do not get: those of transactions that are
// open, or were aborted. What cannot be found out in time has no mark.
func (s *session) fates(ctx context.Context, page *messagesPage) {
	ctx, cancel := context.WithTimeout(ctx, fatePatience)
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
	stable, err := s.admin().Impatient(measurePatience).Offsets(ctx, clientlib.OffsetLatest, true, parts...)
	if err != nil {
		return
	}
	open := map[int32]int64{}
	for _, o := range stable {
		open[o.Partition], to[o.Partition] = o.Offset, min(to[o.Partition], o.Offset)
	}
	k, err := s.reader(fetchBytes, true)
	if err != nil {
		return
	}
	defer k.client.Close()
	got := map[clientlib.TopicPartition]map[int64]bool{}
	read, err := k.read(ctx, page.Topic, from, to, func(r *clientlib.Consumed) verdict {
		tp := clientlib.TopicPartition{Topic: r.Topic, Partition: r.Partition}
		if got[tp] == nil {
			got[tp] = map[int64]bool{}
		}
		got[tp][r.Offset] = true
		return goOn
	})
	if err != nil {
		return
	}
	doubtful := false
	for i := range page.Rows {
		m := &page.Rows[i]
		tp := clientlib.TopicPartition{Topic: m.Topic, Partition: m.Partition}
		switch {
		case m.Attributes&transactional == 0 || got[tp][m.Offset]:
		case m.Offset >= open[m.Partition]:
			m.Fate, doubtful = "open", true
		case m.Offset < read[m.Partition]:
			m.Fate = "aborted"
		}
	}
	if doubtful {
		s.nameOpen(ctx, page.Rows)
	}
}

// nameOpen adds whose transactions are open. Who may not see them is told that they are.
func (s *session) nameOpen(ctx context.Context, rows []messageRow) {
	listed, _ := s.admin().Transactions(ctx)
	for i := range rows {
		m := &rows[i]
		at := slices.IndexFunc(listed, func(t clientlib.ListedTransaction) bool { return t.ProducerID == m.ProducerID })
		if m.Fate == "open" && at >= 0 {
			m.Fate = "open: " + listed[at].ID
		}
	}
}
