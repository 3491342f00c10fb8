package mask

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

func TestUserNamesAreMasked(t *testing.T) {
	m := New([32]byte{1}, false)
	alice := m.User("alice")
	if len(alice) != 5 || alice == "alice" || alice == New([32]byte{2}, false).User("alice") {
		t.Errorf("alice is %q", alice)
	}
	if got, want := m.User("User:alice;User:ANONYMOUS;User:*"), "User:"+alice+";User:ANONYMOUS;User:*"; got != want {
		t.Errorf("a list is %q, want %q", got, want)
	}
	taken := map[string]bool{}
	for _, name := range strings.Split("abcdefghijklmnopqrstuvwxyz", "") {
		taken[m.User(name)] = true
	}
	if len(taken) != 26 {
		t.Errorf("26 short names have %d pseudonyms", len(taken))
	}
	if got := New([32]byte{}, true).User("alice"); got != "alice" {
		t.Errorf("with masking disabled, alice is %q", got)
	}
}

func TestMaskedSubscriptionKeepsCoordinatorFields(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := New([32]byte{1}, false)
		given := kmsg.ConsumerMemberMetadata{Version: rapid.Int16Range(0, 3).Draw(t, "version"),
			Topics: rapid.SliceOfN(rapid.String(), 1, 3).Draw(t, "topics"), UserData: []byte("a secret of theirs"),
			OwnedPartitions: []kmsg.ConsumerMemberMetadataOwnedPartition{{Topic: "t", Partitions: []int32{4}}},
			Generation:      7, Rack: rapid.Ptr(rapid.String(), true).Draw(t, "rack")}
		b := given.AppendTo(nil)
		masked := m.Subscription(b)
		var want, got kmsg.ConsumerMemberMetadata
		if want.ReadFrom(b) != nil || got.ReadFrom(masked) != nil || bytes.Contains(masked, []byte("secret")) {
			t.Fatalf("%q becomes %q", b, masked)
		}
		if want.UserData = got.UserData; !reflect.DeepEqual(want, got) || !bytes.Equal(masked, m.Subscription(b)) {
			t.Fatalf("%+v becomes %+v", want, got)
		}
	})
}

func TestOtherProtocolMetadataIsMasked(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := New([32]byte{1}, false)
		one, other := rapid.SliceOf(rapid.Byte()).Draw(t, "one"), []byte("\x00\x01\x00\x16http://a-secret.example")
		for _, mask := range []func([]byte) []byte{m.Subscription, m.Assignment} {
			kept := bytes.Clone(one)
			if len(mask(one)) != len(one) || !bytes.Equal(one, kept) || bytes.Contains(mask(other), []byte("secret")) {
				t.Fatalf("%q becomes %q, and %q %q", one, mask(one), other, mask(other))
			}
		}
	})
}
