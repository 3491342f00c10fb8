package workload

import "odradek/linearizability"

// txnTaken is when a process asked for its transactional id, and when it was told that it has it: numbers of events.
type txnTaken struct {
	a           *txnWorker
	call, given int64
}

// noteTaken enters that a process has its transactional id, as one of its transactions begins. It
// takes the id with its first. An id that has expired is nobody's, and whoever asks for a new epoch
// then takes it anew, also a zombie: so it is with Kafka.
func (a *txnWorker) noteTaken() {
	t, w := a.slot.chain, a.p.w
	if a.count == 0 {
		t.taken = append(t.taken, txnTaken{a, a.begins, w.Past.event()})
	} else if a.asksID > 0 && w.Opt.Hardships.Expires {
		t.taken = append(t.taken, txnTaken{a, a.asksID, w.Past.event()})
	}
	a.asksID = 0
}

// txnTimes is when a program went on with a transaction: numbers of events, 0 if it did not.
type txnTimes struct {
	began, asked, told, read int64
}

// history is what the programs could write down of their transactions, and the judge of what it has read.
func (t *txnChain) history() (h linearizability.History) {
	for _, taken := range t.taken {
		h = append(h, taken.a.operation(linearizability.TxnInit, nil, taken.call, taken.given))
	}
	for i, x := range t.order {
		number, now := []uint64{uint64(i) + 1}, &x.times
		h = append(h, x.by.operation(linearizability.TxnBegin, number, now.began, now.began))
		switch {
		case x.asked:
			commit := x.by.operation(linearizability.TxnCommit, number, now.asked, now.told)
			switch x.told {
			case toldAborted:
				commit.Outcome = linearizability.Fail
			case toldNothing:
				commit.Outcome, commit.Return = linearizability.Unknown, -1
			}
			h = append(h, commit)
		case x.told == toldAborted:
			h = append(h, x.by.operation(linearizability.TxnAbort, number, now.asked, now.told))
		}
		if x.seen > 0 {
			read := x.by.operation(linearizability.TxnRead, number, now.read, now.read)
			read.Process = t.p.process()
			h = append(h, read)
		}
	}
	return h
}

func (a *txnWorker) operation(op linearizability.Kind, number []uint64, call, back int64) linearizability.Operation {
	return linearizability.Operation{Op: op, Process: a.p.process(), ID: a.slot.name, Values: number, Call: call, Return: back, Outcome: linearizability.OK}
}

// process is a program's number in histories, behind those of clients and last readers.
func (p *program) process() int { return len(p.w.Opt.Clients) + len(p.w.Opt.Topics) + int(p.id) }

// judges reports whether a history's transactions of an id are judged: not where something late has had a part in them, as the first protocol allows.
func (t *txnChain) judges(id string) bool {
	for _, x := range t.order {
		if t.excused(x) && x.by.slot.name == id {
			return false
		}
	}
	return true
}
