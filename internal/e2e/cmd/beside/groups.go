package beside

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
)

const (
	transactionPartitions = 3
	// transactionGroup reads the output of the transactional producer. The other groups read the ledger topic.
	transactionGroup = "transactions"
)

// groupChecker checks the records that the Java clients report having read.
type groupChecker struct {
	mu            sync.Mutex
	byName        map[string]*groupReads
	committedTxns int // the number of committed transactions
	ended         bool
	otherLines    []string // rejected commits and retried transactions
	err           error
}

// groupReads records what one group has read.
type groupReads struct {
	deliveries  [partitions][]uint8 // deliveries by offset
	count       [partitions]int     // distinct records
	committed   [partitions]int64
	redelivered int
	txnNumbers  [partitions]map[string]bool // the transaction numbers seen
}

func newGroupChecker() *groupChecker {
	g := &groupChecker{byName: map[string]*groupReads{}}
	for _, name := range []string{"classic", "consumer", transactionGroup} {
		g.byName[name] = &groupReads{}
	}
	return g
}

// handleLine processes one line of JavaRoll's output.
func (g *groupChecker) handleLine(line string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	what, rest, _ := strings.Cut(line, " ")
	words := strings.Fields(rest)
	switch what {
	case "read", "committed":
		p, err := strconv.Atoi(words[1])
		offset, parseErr := strconv.ParseInt(words[2], 10, 64)
		if err = errors.Join(err, parseErr); err != nil {
			g.err = errors.Join(g.err, err)
		} else if what == "committed" {
			g.byName[words[0]].committed[p] = offset
		} else if err := g.byName[words[0]].read(p, offset, words[3], words[0] == transactionGroup); err != nil {
			g.err = errors.Join(g.err, fmt.Errorf("group %s, partition %d, offset %d: %w", words[0], p, offset, err))
		}
	case "wrote":
		g.committedTxns++
	case "ended":
		g.ended = true
	default:
		g.otherLines = append(g.otherLines, line)
	}
}

// read counts a record. A record may be delivered again only if its offset was not committed.
func (r *groupReads) read(p int, offset int64, value string, transactional bool) error {
	for int64(len(r.deliveries[p])) <= offset {
		r.deliveries[p] = append(r.deliveries[p], 0)
	}
	r.deliveries[p][offset]++
	if r.deliveries[p][offset] > 1 {
		r.redelivered++
		if offset < r.committed[p] {
			return fmt.Errorf("redelivered although offset %d was committed", r.committed[p])
		}
		return nil
	}
	r.count[p]++
	if !transactional {
		return nil
	}
	if r.txnNumbers[p] == nil {
		r.txnNumbers[p] = map[string]bool{}
	}
	if value == "aborted" || r.txnNumbers[p][value] {
		return fmt.Errorf("%q is aborted or a duplicate", value)
	}
	r.txnNumbers[p][value] = true
	return nil
}

// describeMissing describes an acknowledged record that a group has not read, or returns "".
func (g *groupChecker) describeMissing(ends [partitions][]int64) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, name := range []string{"classic", "consumer"} {
		for p, acked := range ends {
			times := g.byName[name].deliveries[p]
			for _, offset := range slices.Backward(acked) { // the newest are the most likely to be missing
				if offset >= int64(len(times)) || times[offset] == 0 {
					return fmt.Sprintf("group %s has read %d records of partition %d and lacks offset %d", name,
						g.byName[name].count[p], p, offset)
				}
			}
		}
	}
	return ""
}

// missingTransaction describes an unread transaction whose number is below first, or returns "" if all of them have
// been read.
func (g *groupChecker) missingTransaction(first int) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	for p := range transactionPartitions {
		for n := first - 1; n >= 0; n-- {
			if !g.byName[transactionGroup].txnNumbers[p][strconv.Itoa(n)] {
				return fmt.Sprintf("transaction %d of %d is not read from partition %d", n, g.committedTxns, p)
			}
		}
	}
	return ""
}

func (g *groupChecker) written() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.committedTxns
}

func (g *groupChecker) finished() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.ended
}

func (g *groupChecker) failure() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.err
}

func (g *groupChecker) report() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, name := range []string{"classic", "consumer", transactionGroup} {
		r, total := g.byName[name], 0
		for _, n := range r.count {
			total += n
		}
		fmt.Printf("group %s has read all %d records, %d of them again before their offsets were committed\n", name,
			total, r.redelivered)
	}
	fmt.Printf("%d transactions committed, each there once\n", g.committedTxns)
	for _, line := range g.otherLines {
		fmt.Println(" ", line)
	}
}
