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
	// transactionGroup reads what the transactional producer writes; the other groups read the ledger.
	transactionGroup = "transactions"
)

// groups judges what clients say that they have read.
type groups struct {
	mu    sync.Mutex
	of    map[string]*reading
	wrote int // transactions that were committed
	ended bool
	other []string // refused commits, and transactions that had to be made again
	wrong error
}

// reading is what one group has read.
type reading struct {
	times     [partitions][]uint8 // by offset
	count     [partitions]int     // of different records
	committed [partitions]int64
	twice     int
	numbers   [partitions]map[string]bool // of transactions
}

func newGroups() *groups {
	g := &groups{of: map[string]*reading{}}
	for _, name := range []string{"classic", "consumer", transactionGroup} {
		g.of[name] = &reading{}
	}
	return g
}

// hear takes a line of JavaRoll's.
func (g *groups) hear(line string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	what, rest, _ := strings.Cut(line, " ")
	words := strings.Fields(rest)
	switch what {
	case "read", "committed":
		p, err := strconv.Atoi(words[1])
		offset, wrong := strconv.ParseInt(words[2], 10, 64)
		if err = errors.Join(err, wrong); err != nil {
			g.wrong = errors.Join(g.wrong, err)
		} else if what == "committed" {
			g.of[words[0]].committed[p] = offset
		} else if err := g.of[words[0]].read(p, offset, words[3], words[0] == transactionGroup); err != nil {
			g.wrong = errors.Join(g.wrong, fmt.Errorf("group %s, partition %d, offset %d: %w", words[0], p, offset, err))
		}
	case "wrote":
		g.wrote++
	case "ended":
		g.ended = true
	default:
		g.other = append(g.other, line)
	}
}

// read counts a record. Only one whose offset was not committed may come again.
func (r *reading) read(p int, offset int64, value string, transactional bool) error {
	for int64(len(r.times[p])) <= offset {
		r.times[p] = append(r.times[p], 0)
	}
	r.times[p][offset]++
	if r.times[p][offset] > 1 {
		r.twice++
		if offset < r.committed[p] {
			return fmt.Errorf("read again, though %d was committed", r.committed[p])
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
		return fmt.Errorf("%q was aborted, or is there twice", value)
	}
	r.numbers[p][value] = true
	return nil
}

// lacks names a record below those ends that a group has not read.
func (g *groups) lacks(ends [partitions][]int64) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, name := range []string{"classic", "consumer"} {
		for p, acked := range ends {
			times := g.of[name].times[p]
			for _, offset := range slices.Backward(acked) { // the last ones come last
				if offset >= int64(len(times)) || times[offset] == 0 {
					return fmt.Sprintf("group %s has read %d records of partition %d and lacks offset %d", name, g.of[name].count[p], p, offset)
				}
			}
		}
	}
	return ""
}

// lacksTransactions names one of the first so many that was not read.
func (g *groups) lacksTransactions(first int) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	for p := range transactionPartitions {
		for n := first - 1; n >= 0; n-- {
			if !g.of[transactionGroup].numbers[p][strconv.Itoa(n)] {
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

func (g *groups) trouble() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.wrong
}

func (g *groups) report() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, name := range []string{"classic", "consumer", transactionGroup} {
		r, total := g.of[name], 0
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
