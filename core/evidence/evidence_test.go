package evidence

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/record"
	"odradek/core/stream"
)

// After any sequence of restarts, the history contains the last registered incarnation and has a bounded size.
func TestHistoryKeepsRegisteredIncarnation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var h History
		var registered record.UUID
		for i, registers := range rapid.SliceOfN(rapid.IntRange(0, 100), 1, 300).Draw(t, "starts") {
			id := record.UUID{1, byte(i), byte(i >> 8)}
			if h.Add(id); registers == 100 {
				h.Registered(record.Offset(i))
				registered = id
			}
			h.Doubt(record.Offset(i + 7))
			read := ParseHistory(h.Append(nil))
			if !reflect.DeepEqual(read, h) || h.Last() != id || h.Since != 7 ||
				len(h.Incarnations) > 2*keptIncarnations ||
				!registered.IsZero() && !slices.Contains(h.Incarnations, registered) {
				t.Fatalf("after start %d: %+v, read back as %+v", i, h, read)
			}
		}
	})
}

func TestHistoryWithWindowsLineEnds(t *testing.T) {
	id := record.UUID{1}
	h := ParseHistory([]byte("metadata.end=5\r\nnonsense\r\nunverified.since=x\r\nincarnation=" + id.String() + "\r\n"))
	want := History{Incarnations: []record.UUID{id}, MetadataEnd: 5, Unverified: true}
	if !reflect.DeepEqual(h, want) {
		t.Errorf("got %+v", h)
	}
}

func TestTaggedFieldsRoundTrip(t *testing.T) {
	report := Report{ID: stream.ID{Topic: record.UUID{3}, Partition: 4}, LeaderEpoch: record.NoEpoch, Start: 1,
		HighWatermark: 2, End: 1 << 40, Epochs: []stream.EpochStart{{Epoch: 2, Start: 1}}, Unverified: true,
		Witnesses: []record.NodeID{7, 8}, Gone: true, Relaxed: true}
	heartbeat := kmsg.NewPtrBrokerHeartbeatRequest()
	EncodedReports{AppendReport(nil, &report)}.AddTo(heartbeat)
	if got, ok := Reports(heartbeat); !ok || !reflect.DeepEqual(got, []Report{report}) {
		t.Errorf("reports: %+v", got)
	}
	dirs := []Directory{{ID: record.UUID{1}}, {ID: record.UUID{2}, Incarnations: []record.UUID{{3}, {4}}}}
	registration := kmsg.NewPtrBrokerRegistrationRequest()
	if SetDirectories(registration, dirs); !reflect.DeepEqual(Directories(registration), dirs) {
		t.Errorf("directories: %+v", Directories(registration))
	}
	for _, origin := range []record.UnixMillis{0, 9} {
		position := Position{Point{1, 2, 3}, Point{4, 5, 6}, record.UUID{7}, 8, true, false, true, origin}
		if got, ok := ParsePosition(position.Append(nil)); !ok || got != position {
			t.Errorf("position: %+v", got)
		}
	}
	truncations, logDirs := Truncations{1, 2, "a-0", 3, 4, "b-1"}, kmsg.NewPtrDescribeLogDirsResponse()
	if SetTruncations(logDirs, truncations); TruncationsIn(logDirs) != truncations {
		t.Errorf("truncations: %+v", TruncationsIn(logDirs))
	}
}

// FuzzEvidence checks that no input makes a parser panic or return more elements than the input has bytes.
func FuzzEvidence(f *testing.F) {
	f.Add(AppendReport(nil, &Report{Epochs: []stream.EpochStart{{}}, Witnesses: []record.NodeID{1}}))
	f.Add(append(make([]byte, 16), 0xfe, 0xff, 0xff, 0xff, 0x0f))
	f.Add([]byte("incarnation=AQAAAAAAAAAAAAAAAAAAAA\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		heartbeat, registration := kmsg.NewPtrBrokerHeartbeatRequest(), kmsg.NewPtrBrokerRegistrationRequest()
		logDirs := kmsg.NewPtrDescribeLogDirsResponse()
		for _, tags := range []*kmsg.Tags{&heartbeat.UnknownTags, &registration.UnknownTags, &logDirs.UnknownTags} {
			tags.Set(Tag, data)
		}
		reports, _ := Reports(heartbeat)
		for i := range reports {
			reports[i].Replaces(&reports[0])
		}
		ParsePosition(data)
		ParseConflict(data)
		sizes := []int{len(reports), len(Directories(registration)), len(ParseHistory(data).Incarnations),
			len(TruncationsIn(logDirs).Latest)}
		if slices.Max(sizes) > len(data) {
			t.Errorf("%d bytes yield %v elements", len(data), sizes)
		}
	})
}
