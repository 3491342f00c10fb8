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

// groups checks the records that the Java clients report having read.
type groups struct {
	mu     sync.Mutex
	byName map[string]*groupReads
	wrote  int // the number of committed transactions
	ended  bool
	other  []string // rejected commits and retried transactions
	err    error
}

// groupReads records what one group has read.
type groupReads struct {
	times     [partitions][]uint8 // deliveries by offset
	count     [partitions]int     // distinct records
	committed [partitions]int64
	twice     int
	numbers   [partitions]map[string]bool // the transaction numbers seen
}

func newGroups() *groups {
	g := &groups{byName: map[string]*groupReads{}}
	for _, name := range []string{"classic", "consumer", transactionGroup} {
		g.byName[name] = &groupReads{}
	}
	return g
}

// handleLine processes one line of JavaRoll's output.
func (g *groups) handleLine(line string) {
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
		g.wrote++
	case "ended":
		g.ended = true
	default:
		g.other = append(g.other, line)
	}
}

// read counts a record. A record may be delivered again only if its offset was not committed.
func (r *groupReads) read(p int, offset int64, value string, transactional bool) error {
	for int64(len(r.times[p])) <= offset {
		r.times[p] = append(r.times[p], 0)
	}
	r.times[p][offset]++
	if r.times[p][offset] > 1 {
		r.twice++
		if offset < r.committed[p] {
			return fmt.Errorf("redelivered although offset %d was committed", r.committed[p])
		}
		return nil
	}
	r.count[p]++
	if !transactional {
		return nil
	}
	if r.numbers[p] == nil {
		r.numbers[p] = map[string]bool{}
	}
	if value == "aborted" || r.numbers[p][value] {
		return fmt.Errorf("%q is aborted or a duplicate", value)
	}
	r.numbers[p][value] = true
	return nil
}

// missing describes an acknowledged record that a group has not read, or returns "".
func (g *groups) missing(ends [partitions][]int64) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, name := range []string{"classic", "consumer"} {
		for p, acked := range ends {
			times := g.byName[name].times[p]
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

// missingTransaction describes one of the first transactions that has not been read, or returns "".
func (g *groups) missingTransaction(first int) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	for p := range transactionPartitions {
		for n := first - 1; n >= 0; n-- {
			if !g.byName[transactionGroup].numbers[p][strconv.Itoa(n)] {
				return fmt.Sprintf("transaction %d of %d is not read from partition %d", n, g.wrote, p)
			}
		}
	}
	return ""
}

func (g *groups) written() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.wrote
}

func (g *groups) finished() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.ended
}

func (g *groups) failure() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.err
}

func (g *groups) report() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, name := range []string{"classic", "consumer", transactionGroup} {
		r, total := g.byName[name], 0
		for _, n := range r.count {
			total += n
		}
		fmt.Printf("group %s has read all %d records, %d of them again before their offsets were committed\n", name, total, r.twice)
	}
	fmt.Printf("%d transactions committed, each there once\n", g.wrote)
	for _, line := range g.other {
		fmt.Println(" ", line)
	}
}
