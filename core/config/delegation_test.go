package config

import (
	"bytes"
	"testing"
)

func TestDelegationTokensRequireTheSecretKey(t *testing.T) {
	password := func(key string) []byte {
		d, err := ParseDelegation([]Entry{{delegationKey, key}})
		if err != nil {
			t.Fatal(err)
		}
		if d == nil {
			return nil
		}
		return d.HMAC("id")
	}
	if one, other := password("one"), password("other"); one == nil || bytes.Equal(one, other) {
		t.Errorf("two keys give the passwords %x and %x", one, other)
	}
	if password("") != nil {
		t.Error("tokens are enabled with an empty key")
	}
	if n, err := ParseNode(Hide([]Entry{{delegationKey, "one"}})); err != nil || n.Delegation != nil {
		t.Errorf("tokens are enabled with a redacted key, or parsing failed: %v", err)
	}
}
