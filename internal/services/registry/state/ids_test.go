package state

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// doWithEvidence is like do, but evaluates the request with the given evidence. It also returns the summary of assigned
// IDs that a broker would record.
func (l *testLog) doWithEvidence(e Evidence, request Request) (Response, Assigned) {
	response, records := l.View().For(&l.format, e).Decide(request)
	_ = l.append(records...)
	return response, l.View().Assigned()
}

// Brokers register and delete schemas in three contexts. At random points, the topic is truncated and every broker
// restarts. The cluster metadata either survives, or is restored to an earlier state with a new Evidence.Restore.
func TestAnIDNeverMeansTwoSchemas(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l, schemaByID := newLog(Options{Level: "NONE"}), map[string]string{}
		evidence := Evidence{Assigned: make([]Assigned, 3)}
		ends := []int{0} // the end offset of each batch
		for step := range rapid.IntRange(1, 40).Draw(t, "steps") {
			subject := rapid.SampledFrom([]string{"a", "b", ":.x:a", ":.y:a"}).Draw(t, "subject")
			evidence.NowMillis += 1000
			switch event := rapid.SampledFrom([]string{"register", "register", "register", "delete", "truncate",
				"restore"}).Draw(t, "event"); event {
			case "register":
				text := fmt.Sprint("w", rapid.IntRange(0, step).Draw(t, "schema"))
				response, assigned := l.doWithEvidence(evidence, registration(subject, text))
				if response.Err != nil {
					t.Fatal(response.Err)
				} else if response.Changed {
					evidence.Assigned[rapid.IntRange(0, 2).Draw(t, "broker")] = assigned
				}
				id := fmt.Sprint(contextOf(subject), response.Version.ID)
				if was, used := schemaByID[id]; used && was != text {
					t.Fatalf("ID %s was %s and is %s", id, was, text)
				}
				schemaByID[id] = text
			case "delete":
				l.do(Request{Kind: DeleteSubject, Subject: subject})
				l.do(Request{Kind: DeleteSubject, Subject: subject, Permanent: true})
			default:
				ends = ends[:rapid.IntRange(1, len(ends)).Draw(t, "batches")]
				kept := l.records[:ends[len(ends)-1]]
				l = newLog(Options{Level: "NONE"})
				if _ = l.append(kept...); event == "restore" {
					evidence.Assigned, evidence.Restore = make([]Assigned, 3), fmt.Sprint(step)
				}
			}
			ends = append(ends, len(l.records))
		}
	})
}

func TestIDsSkipOnlyOnceAndOnlyAfterALoss(t *testing.T) {
	l, evidence := newLog(Options{}), Evidence{Assigned: make([]Assigned, 1)}
	register := func(subject string) int32 {
		var response Response
		response, evidence.Assigned[0] = l.doWithEvidence(evidence, registration(subject, subject))
		return response.Version.ID
	}
	if a, b, x := register("a"), register("b"), register(":.x:a"); a != 1 || b != 2 || x != 1 {
		t.Errorf("without a loss, the IDs are %d, %d and %d", a, b, x)
	}
	l = newLog(Options{})
	if c, d := register("c"), register("d"); c != 3 || d != 4 {
		t.Errorf("in a recreated topic, the IDs are %d and %d", c, d)
	}
	evidence.Restore = "point-1"
	if e, f := register("e"), register("f"); e <= restoreMargin || f != e+1 {
		t.Errorf("after a restore, the IDs are %d and %d", e, f)
	}
}

func TestTheEntriesOfARestoreAreNotContexts(t *testing.T) {
	l := newLog(Options{})
	for _, subject := range []string{":.x:b", ":" + floorEntry + ":a", ":" + restoreEntry + "1:a"} {
		if response, _ := l.doWithEvidence(Evidence{Restore: "1"},
			registration(subject, subject)); response.Err != nil {
			t.Fatal(response.Err)
		}
	}
	if names := l.do(Request{Kind: ListContexts}).Names; fmt.Sprint(names) != "[. .x]" {
		t.Errorf("the contexts are %q", names)
	}
	if found := l.do(Request{Kind: GetVersion, Subject: "a", Version: Latest}); found.Err == nil {
		t.Errorf("the subject a has a version of %s", found.Version.Subject)
	}
}

// team is an Access that grants all permissions on the subjects whose name or context starts with the team's name.
type team string

func (n team) Allows(_ Permission, subject string) bool {
	_, name := SplitSubject(subject)
	return name != "" && strings.HasPrefix(strings.TrimPrefix(subject, ":."), string(n))
}

func (team) Denial(Permission, string) string { return "denied" }

func TestOnlyAnAdministratorImportsALostID(t *testing.T) {
	for name, evidence := range map[string]Evidence{
		"a recreated topic": {Assigned: []Assigned{{Sum: 9, Highest: 9}}}, "a restore": {Restore: "1"},
	} {
		l := newLog(Options{})
		l.do(Request{Kind: SetMode, Subject: "a", Mode: modeImport})
		request := registration("a", "w")
		request.ID, request.Access = 9, team("a")
		if response, _ := l.doWithEvidence(evidence, request); response.Err == nil || response.Err.Code != Forbidden {
			t.Errorf("after %s, a user who imports ID 9 gets the error %v", name, response.Err)
		}
		request.Access = nil
		if response, _ := l.doWithEvidence(evidence, request); response.Err != nil {
			t.Errorf("after %s, an administrator gets the error %v", name, response.Err)
		}
	}
}

// In each case, one user consumes as much as possible of a resource that all users share. Requests from another user
// and from an administrator must still succeed.
func TestNoUserExhaustsTheRegistry(t *testing.T) {
	for _, c := range []struct {
		name, rejection string
		prepare         func(*testLog)
		request         func(team string, n int) Request
	}{
		{"IDs", "too few IDs", func(l *testLog) {
			l.do(Request{Kind: SetMode, Subject: "greedy", Mode: modeImport})
		}, func(team string, n int) Request {
			r := registration(team, fmt.Sprint(team, " ", n))
			if team == "greedy" {
				r.ID = int32(min(int64(n+1)<<27, math.MaxInt32))
			}
			return r
		}},
		{"text", "bytes of schema text", nil, func(team string, n int) Request {
			return registration(fmt.Sprint(team, n), fmt.Sprint(team, n, strings.Repeat("x", 100_000)))
		}},
		{"versions", "registry's versions", func(l *testLog) {
			for n := range int32(sharedVersions/2 - 2) {
				l.draft.versions.put(l.generation, &Version{Subject: "greedy-old", Number: n + 1})
				l.draft.stats.Versions++
			}
		}, func(team string, n int) Request { return registration(fmt.Sprint(team, n), "w") }},
		{"contexts", "context names", nil, func(team string, n int) Request {
			return registration(fmt.Sprintf(":.%s%0900d:a", team, n), "w")
		}},
		{"settings", "configs and modes", func(l *testLog) {
			for n := range sharedSettings/2 - 2 {
				key := recordKey{kind: keyMode, subject: fmt.Sprint("greedy-", n)}
				l.draft.settings.put(l.generation, &setting{key: key})
			}
		}, func(team string, n int) Request {
			return Request{Kind: []Kind{SetConfig, SetMode}[n%2], Subject: fmt.Sprint(team, n), Mode: modeReadOnly,
				Config: Config{Level: "FULL"}}
		}},
	} {
		l := newLog(Options{MaxTotalBytes: 1 << 20})
		if c.prepare != nil {
			c.prepare(l)
		}
		do := func(name string, access Access, n int) *Error {
			request := c.request(name, n)
			request.Access = access
			return l.do(request).Err
		}
		var err *Error
		n := 0
		for ; err == nil && n < 1000; n++ {
			err = do("greedy", team("greedy"), n)
		}
		if n < 2 || err == nil || !strings.Contains(err.Message, c.rejection) {
			t.Errorf("%s: request %d of the greedy user: %v", c.name, n, err)
		}
		if other, admin := do("other", team("other"), 0), do("greedy", nil, n); other != nil || admin != nil {
			t.Errorf("%s: another user gets %v, and an administrator %v", c.name, other, admin)
		}
	}
}

func TestAnImportCannotRedefineADeletedID(t *testing.T) {
	for _, subject := range []string{"a", ":.x:a"} {
		l := newLog(Options{})
		l.do(registration(subject, "old schema"))
		l.do(Request{Kind: DeleteSubject, Subject: subject})
		l.do(Request{Kind: DeleteSubject, Subject: subject, Permanent: true})
		// Release 0.5.0 rewrites the record of the highest IDs without any field that it does not know.
		_ = l.append(Record{Key: recordKey{kind: keyNoop}.encode(), Value: marshal(l.View().highestIDs())})
		l.do(Request{Kind: SetMode, Subject: subject, Mode: modeImport})
		l.do(Request{Kind: SetMode, Subject: ":.y:a", Mode: modeImport})
		tenant := team(strings.TrimPrefix(subject, ":."))
		for _, c := range []struct {
			subject, text   string
			access          Access
			force, accepted bool
		}{
			{subject, "new", nil, false, false},
			{subject, "new", tenant, true, false},
			{subject, "new", nil, true, true},
			{subject, "old   schema", tenant, false, true},
			{":.y:a", "new", nil, false, true},
		} {
			request := registration(c.subject, c.text)
			request.ID, request.Access, request.Force = 1, c.access, c.force
			if response, _ := l.compacted(always).Decide(request); (response.Err == nil) != c.accepted {
				t.Errorf("%+v: got the error %v", c, response.Err)
			}
		}
	}
}

func TestUnrecordedDeletedIDsCannotBeImported(t *testing.T) {
	l := newLog(Options{})
	l.draft.deletedIDCount = maxDeletedIDs
	l.do(registration("a", "old"))
	l.do(Request{Kind: DeleteSubject, Subject: "a"})
	l.do(Request{Kind: DeleteSubject, Subject: "a", Permanent: true})
	l.do(Request{Kind: SetMode, Mode: modeImport})
	request := registration("a", "new")
	for request.ID = 1; request.ID <= 2; request.ID++ {
		if err := l.do(request).Err; (err == nil) != (request.ID == 2) || l.draft.deletedIDCount != maxDeletedIDs {
			t.Errorf("ID %d: got the error %v with %d recorded IDs", request.ID, err, l.draft.deletedIDCount)
		}
	}
}

func TestBrokersThatStartTogetherLeaveOneGap(t *testing.T) {
	l := newLog(Options{})
	register := func(e Evidence, subject string) int32 {
		response, _ := l.doWithEvidence(e, registration(subject, subject))
		return response.Version.ID
	}
	started := Evidence{Started: true, NowMillis: 1_800_000_000_000}
	first, second, third := register(Evidence{}, "a"), register(started, "b"), register(started, "c")
	if first != 1 || second <= gapWindow/10 || second > 1_000_000 || third != second+1 {
		t.Errorf("got the ID %d in a new cluster, and %d and %d after a start", first, second, third)
	}
	if id := register(started, ":.lost:a"); id < second {
		t.Errorf("a context that the snapshot may lack starts at %d", id)
	}
	started.GapAtStart = l.View().Gap()
	if id := register(started, "d"); id <= third+gapWindow/10 {
		t.Errorf("after another start, ID %d follows %d", id, third)
	}
	l.do(Request{Kind: SetMode, Subject: "e", Mode: modeImport})
	request := registration("e", "e")
	request.ID, request.Access = 9, team("e")
	if response, _ := l.doWithEvidence(started, request); response.Err != nil {
		t.Errorf("an import into a gap fails: %v", response.Err)
	}
}

func TestGapsNeverExhaustTheIDs(t *testing.T) {
	highest := int32(0)
	for start := range int64(10_000) {
		highest = gapEnd(highest, start*86_400_007) + 1
	}
	if highest <= 0 || math.MaxInt32-highest < 1_000_000 {
		t.Errorf("after 10,000 starts, the highest ID is %d", highest)
	}
}
