package schema

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
)

func TestFrames(t *testing.T) {
	const guid = "\x010123456789abcdef"
	for _, c := range []struct {
		kind               Type
		data, header, want string
	}{
		{Avro, "\x00\x00\x00\x01\x02ab", "", `258 [] "ab"`},
		{Protobuf, "\x00\x00\x00\x00\x07\x00ab", "", `7 [] "ab"`},
		{Protobuf, "\x00\x00\x00\x00\x07\x04\x02\x06ab", "", `7 [1 3] "ab"`},
		{Protobuf, "\x00abcde", guid + "\x02\x04", `30313233-3435-3637-3839-616263646566 [2] "\x00abcde"`},
		{Protobuf, "\x00\x00\x00\x00\x07\x04\x02", "", errIndex.Error()},
		{Avro, "\x00abcde", guid[:9], errHeader.Error()},
		{Avro, "plain text", "", ErrNoID.Error()},
	} {
		frame, err := ParseFrame([]byte(c.data), append([]byte(nil), c.header...))
		payload, index, payloadErr := frame.Payload(c.kind)
		got := fmt.Sprintf("%s %v %q", schemaKey{frame.ID, frame.GUID, frame.HasGUID, ""}, index, payload)
		if err = errors.Join(err, payloadErr); err != nil {
			got = err.Error()
		} else if again := append(AppendPrefix(nil, c.kind, frame.ID, index), payload...); c.header == "" &&
			string(again) != c.data {
			t.Errorf("%q is written as %q", c.data, again)
		}
		if got != c.want {
			t.Errorf("%q: got %s, want %s", c.data, got, c.want)
		}
	}
}

func FuzzSchemaFrame(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x00\x07\x04\x02\x06ab"), []byte("\x010123456789abcdef\x00"))
	f.Fuzz(func(t *testing.T, data, header []byte) {
		for _, header := range [][]byte{nil, header} {
			frame, _ := ParseFrame(data, header)
			payload, index, _ := frame.Payload(Protobuf)
			again, _ := ParseFrame(append(AppendPrefix(nil, Protobuf, frame.ID, index), payload...), nil)
			same, _, err := again.Payload(Protobuf)
			if err != nil || again.ID != frame.ID || !bytes.Equal(same, payload) {
				t.Errorf("%q with the header %q does not round-trip: %v", data, header, err)
			}
		}
	})
}
