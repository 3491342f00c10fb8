package records

import (
	"encoding/hex"
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"
)

func fromHex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Released versions accepted these irregular encodings, so existing logs may contain them.
func TestDecodeIsLenient(t *testing.T) {
	const epoch, hash = "0000 00000005 ", "00 08 0000000000000009 "
	want := GroupMetadata{Epoch: 5, Hash: 9}
	for name, text := range map[string]string{
		"regular":                epoch + "01" + hash,
		"tags out of order":      epoch + "02 07 01 ff" + hash,
		"repeated tag":           epoch + "02 00 08 0000000000000001" + hash,
		"unread bytes in a tag":  epoch + "01 00 09 0000000000000009 ff",
		"bytes after the record": epoch + "01" + hash + "ff",
	} {
		var got GroupMetadata
		if err := Decode(fromHex(t, text), &got); err != nil || got != want {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, want)
		}
	}
	var empty TargetAssignment
	if err := Decode(fromHex(t, "0000 00"), &empty); err != nil || empty.Topics != nil {
		t.Errorf("null array without a trailer: got %+v, %v", empty, err)
	}
}

func TestDecodeRejectsTruncatedValues(t *testing.T) {
	whole := Encode(&MemberMetadata{
		Subscriber: Subscriber{ClientID: "client", Topics: []string{"orders"}},
		Classic:    &ClassicMember{Protocols: []ClassicProtocol{{Name: "range", Metadata: []byte{1, 2}}}},
	})
	for n := range len(whole) {
		if err := Decode(whole[:n], new(MemberMetadata)); !errors.Is(err, ErrMalformed) {
			t.Errorf("first %d of %d bytes: got %v, want ErrMalformed", n, len(whole), err)
		}
	}
}

// FuzzDecode checks that any value that decodes survives a round trip. The seeds are Kafka's own bytes.
func FuzzDecode(f *testing.F) {
	text, err := os.ReadFile("../testdata/records.txt")
	if err != nil {
		f.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if value := strings.Fields(line)[2]; value != "null" {
			f.Add(fromHex(f, value))
		}
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		for _, v := range []Value{new(GroupMetadata), new(MemberMetadata), new(TargetMetadata),
			new(TargetAssignment), new(CurrentAssignment), new(RegularExpression)} {
			if Decode(value, v) != nil {
				continue
			}
			again := reflect.New(reflect.TypeOf(v).Elem()).Interface().(Value)
			if err := Decode(Encode(v), again); err != nil || !reflect.DeepEqual(v, again) {
				t.Errorf("%T: %+v became %+v, %v", v, v, again, err)
			}
		}
	})
}
