package config

import "testing"

func TestBuiltInRetentionMatchesTheKeys(t *testing.T) {
	n, err := ParseNode(nil)
	if err != nil {
		t.Fatal(err)
	}
	if n.ownRetention != builtInRetention {
		t.Errorf("the keys have the defaults %v, but the table has %v", n.ownRetention, builtInRetention)
	}
}
