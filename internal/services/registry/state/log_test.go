package state

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// words is a schema format for tests: a list of words. A reader must have every word of the writer.
type words []string

type wordFormat struct{ parses int }

func (f *wordFormat) Parse(_ *View, _ string, s *Schema, lenient bool) (Parsed, error) {
	if f.parses++; strings.Contains(s.Text, "!") && !lenient {
		return nil, errors.New("unexpected !")
	}
	return words(strings.Fields(s.Text)), nil
}

func (w words) Canonical() string  { return strings.Join(w, " ") }
func (w words) Normalized() string { return strings.Join(slices.Sorted(slices.Values(w)), " ") }

func (w words) Differences(writer Parsed, _ string) ([]string, error) {
	return slices.DeleteFunc(slices.Clone(writer.(words)),
		func(word string) bool { return slices.Contains(w, word) }), nil
}

// testLog is a schemas topic and a state that has applied it.
type testLog struct {
	*State
	format  wordFormat
	records []Record
}

func newLog(options Options) *testLog {
	l := new(testLog)
	options.Formats = &l.format
	l.State = New(options)
	return l
}

func (l *testLog) append(records ...Record) (err error) {
	for _, r := range records {
		err = errors.Join(err, l.Apply(int64(len(l.records)), r))
		l.records = append(l.records, r)
	}
	return err
}

func (l *testLog) do(request Request) Response {
	response, records := l.View().Decide(request)
	_ = l.append(records...)
	return response
}

// compacted replays the log without the superseded records that drop selects. As in Kafka, a tombstone can be dropped
// only after all earlier records of its key.
func (l *testLog) compacted(drop func() bool) *View {
	latest, kept := map[string]int{}, map[string]bool{}
	for offset, r := range l.records {
		latest[string(r.Key)] = offset
	}
	replay := New(l.draft.options)
	for offset, r := range l.records {
		key := string(r.Key)
		if removable := latest[key] > offset || r.Value == nil && !kept[key]; !removable || !drop() {
			kept[key] = true
			_ = replay.Apply(int64(offset), r)
		}
	}
	return replay.View()
}

func always() bool { return true }

func registration(subject, text string) Request {
	return Request{Kind: Register, Subject: subject, Schema: Schema{Text: text}}
}

// foreignSchema returns a record as another registry may have written it.
func foreignSchema(subject string, version, id int, text string) Record {
	return Record{Key: fmt.Appendf(nil, `{"subject": %q, "version": %d, "magic": 0, "keytype": "SCHEMA"}`,
		subject, version),
		Value: fmt.Appendf(nil, `{"schema":%q,"id":%d,"version":%d,"subject":%q}`, text, id, version, subject)}
}

// dump prints everything that a response can depend on.
func dump(v *View) string {
	var out strings.Builder
	for x := range v.versions.all() {
		fmt.Fprintln(&out, x.key(), x.ID, x.GUID, x.Deleted, x.Schema, v.owner(x.context, x.ID).Text,
			v.LiveID(x.Subject, x.ID) != nil, v.Live(x.Subject, x.GUID) != nil, len(slices.Collect(v.dependents(x))))
	}
	for s := range v.settings.all() {
		fmt.Fprintln(&out, s.key, s.raw)
	}
	fmt.Fprintln(&out, slices.Collect(v.maxIDs.all()), v.stats.Subjects, v.stats.Versions, v.stats.Bytes)
	fmt.Fprintln(&out, slices.Collect(v.deletedIDs.all()), v.deletedIDCount)
	return out.String()
}
