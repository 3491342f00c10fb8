package state

import (
	"crypto/md5"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func codeOf(r Response) int {
	if r.Err == nil {
		return 0
	}
	return r.Err.Code
}

func TestRecordBytes(t *testing.T) {
	l := newLog(Options{})
	for _, r := range []Request{registration(":.c:<é>", "x"), {Kind: SetConfig, Config: Config{Level: "full"}},
		{Kind: SetMode, Subject: "s", Mode: "import"}, {Kind: DeleteSubject, Subject: ":.c:<é>"},
		{Kind: DeleteSubject, Subject: ":.c:<é>", Permanent: true}} {
		l.do(r)
	}
	var got strings.Builder
	for _, r := range l.records {
		fmt.Fprintf(&got, "\n%s\n=%s", r.Key, r.Value)
	}
	const want = `
{"keytype":"CONTEXT","tenant":"default","context":".c","magic":0}
={"tenant":"default","context":".c"}
{"keytype":"SCHEMA","subject":":.c:<é>","version":1,"magic":1}
={"subject":":.c:<é>","version":1,"id":1,"schemaType":"AVRO","schema":"x","deleted":false,"odradekCanonical":true}
{"keytype":"CONFIG","subject":null,"magic":0}
={"compatibilityLevel":"FULL"}
{"keytype":"MODE","subject":"s","magic":0}
={"subject":"s","mode":"IMPORT"}
{"keytype":"DELETE_SUBJECT","subject":":.c:<é>","magic":0}
={"subject":":.c:<é>","version":1}
{"keytype":"NOOP","magic":0}
={"maxIds":{".c":1}}
{"keytype":"NOOP","subject":":.c:deleted-id-1","magic":0}
={"deletedId":{"context":".c","id":1,"fingerprint":"AVRO 9dd4e461-268c-8034-f5c8-564e155c67a6"}}
{"keytype":"SCHEMA","subject":":.c:<é>","version":1,"magic":1}
=
{"keytype":"DELETE_SUBJECT","subject":":.c:<é>","magic":0}
=`
	if got.String() != want {
		t.Errorf("got %s\nwant %s", &got, want)
	}
}

func TestGUIDCoversReferencesAndMetadata(t *testing.T) {
	s := Schema{Text: "text", References: []Reference{{"n", "s", 258}}, Metadata: `{"properties":{"b":"2","a":1}}`}
	if got, ok := ParseGUID(s.guid().String()); !ok || got != md5.Sum([]byte("textns\x00\x00\x01\x02a1b2")) {
		t.Errorf("got %s", got)
	}
}

func TestStoredSchemasAreParsedLazilyAndOnce(t *testing.T) {
	l := newLog(Options{})
	for i := 1; i <= 100; i++ {
		_ = l.append(foreignSchema(fmt.Sprint("s", i), 1, i, fmt.Sprint("x   ", i)))
	}
	if l.format.parses != 0 {
		t.Errorf("loading parsed %d schemas", l.format.parses)
	}
	for i := 1; i <= 200; i++ {
		if v := l.do(registration(fmt.Sprint("t", i), fmt.Sprint("x ", i))).Version; int(v.ID) != i {
			t.Fatalf("schema %d got ID %d", i, v.ID)
		}
	}
	if l.format.parses != 300 {
		t.Errorf("%d parses for 100 stored schemas and 200 requests", l.format.parses)
	}
}

func TestTheFirstClaimOfAnIDWins(t *testing.T) {
	l := newLog(Options{})
	err := l.append(foreignSchema("z", 1, 7, "first"), foreignSchema("a", 1, 7, "second"))
	if !errors.Is(err, ErrIDConflict) {
		t.Errorf("got %v", err)
	}
	l.do(Request{Kind: DeleteVersion, Subject: "z", Version: 1})
	if got := l.compacted(always).ByID(7).Text; got != "first" {
		t.Errorf("ID 7 is %q", got)
	}
	if id := l.do(registration("b", "second")).Version.ID; id != 8 {
		t.Errorf("the second schema got ID %d in a new subject", id)
	}
}

func TestClearedVersionsDoNotReturn(t *testing.T) {
	l := newLog(Options{Level: "NONE"})
	l.do(registration("s", "x"))
	l.do(registration("s", "y"))
	l.do(Request{Kind: DeleteSubject, Subject: "s"})
	_ = l.append(Record{Key: recordKey{kind: keyClearSubject, subject: "s"}.encode(), Value: []byte(`{"subject":"s"}`)})
	l.do(registration("s", "z"))
	l.do(Request{Kind: DeleteSubject, Subject: "s"})
	if view := l.compacted(always); view.Stats().Versions != 1 || view.Version("s", 1).Text != "z" {
		t.Error(dump(view))
	}
}

func TestLimitsApplyOnlyToNewVersions(t *testing.T) {
	l := newLog(Options{Level: "NONE", MaxSchemaBytes: 5, MaxVersions: 2, MaxTotalBytes: 14})
	_ = l.append(foreignSchema("old", 1, 1, "oversized"), foreignSchema("invalid", 1, 2, "!"))
	for _, c := range []struct {
		subject, text string
		want          int
	}{
		{"old", "oversized", 0}, {"old", "oversize2", TooLarge}, {"s", "oversized", TooLarge},
		{"invalid", "!", 0}, {"s", "!!", InvalidSchema},
		{"s", "a", 0}, {"s", "b", 0}, {"s", "c", NotPermitted}, {"t", "abc", NotPermitted}, {"t", "ab", 0},
	} {
		if got := l.do(registration(c.subject, c.text)); codeOf(got) != c.want {
			t.Errorf("%+v: %v", c, got.Err)
		}
	}
}

func TestCompatibilityLevels(t *testing.T) {
	for level, want := range map[string]string{
		"NONE": "[b][a b][b c][a b c]", "BACKWARD": "[b c][a b c]", "BACKWARD_TRANSITIVE": "[a b c]",
		"FORWARD": "[b][b c]", "FORWARD_TRANSITIVE": "[b]", "FULL": "[b c]", "FULL_TRANSITIVE": "",
	} {
		l, got := newLog(Options{Level: level}), ""
		_ = l.append(foreignSchema("s", 1, 1, "b a"), foreignSchema("s", 2, 2, "c b"))
		for _, text := range []string{"b", "a b", "b c", "a b c"} {
			if response, _ := l.View().Decide(registration("s", text)); response.Err == nil {
				got += "[" + text + "]"
			}
		}
		if got != want {
			t.Errorf("%s accepts %s, want %s", level, got, want)
		}
	}
}

func TestALostResponseIsResolvedByWriteID(t *testing.T) {
	l := newLog(Options{})
	l.do(registration("s", "x"))
	request := Request{Kind: DeleteSubject, Subject: "s"}
	winner, loser := NewOperation(request, "1"), NewOperation(request, "2")
	before := l.View()
	loser.CaughtUp(before)
	_ = l.append(winner.CaughtUp(before).Records...)
	for op, want := range map[*Operation]int{winner: 0, loser: SubjectSoftDeleted} {
		resend, conflict, uncommitted := op.Appended(Unknown, nil), op.Appended(NotAppended, nil), op.CaughtUp(before)
		if resend.Action != Append || conflict.Action != CatchUp || uncommitted.Action != Append {
			t.Errorf("steps: %v, %v, %v", resend, conflict, uncommitted)
		}
		if code := codeOf(op.Expire().Response); code != Timeout {
			t.Errorf("an unresolved write ends with %d", code)
		}
		if step := op.CaughtUp(l.View()); step.Action != Respond || codeOf(step.Response) != want {
			t.Errorf("writer %s: %+v, want code %d", op.writeID, step, want)
		}
	}
}

func BenchmarkLoad100000(b *testing.B) {
	var records []Record
	for id := range int32(100_000) {
		v := Version{Subject: fmt.Sprint("subject", id), Number: 1, ID: id, canonical: true,
			Schema: Schema{Type: defaultType, Text: fmt.Sprint(id, strings.Repeat(`{"name":"f","type":"int"},`, 16))}}
		v.GUID = v.guid()
		records = append(records, Record{Key: v.key().encode(), Value: v.encode()})
	}
	for b.Loop() {
		if err := newLog(Options{}).append(records...); err != nil {
			b.Fatal(err)
		}
	}
}
