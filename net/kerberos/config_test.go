package kerberos

import (
	"slices"
	"testing"
)

func TestSessionKeyTypesFollowTheConfiguration(t *testing.T) {
	for setting, want := range map[string][]int32{
		"": aesTypes,
		"default_tgs_enctypes=aes128-cts-hmac-sha1-96":         {17},
		"permitted_enctypes = rc4-hmac, aes256-cts aes128-cts": {18, 17},
		"permitted_enctypes = aes128-cts DEFAULT":              aesTypes,
		"default_tgs_enctypes = rc4-hmac":                      aesTypes,
	} {
		p := &profile{values: map[string][]string{}}
		if err := p.parse("[libdefaults]\n"+setting, nil); err != nil {
			t.Fatal(err)
		}
		if got := p.sessionKeyTypes(); !slices.Equal(got, want) {
			t.Errorf("%q: got types %v, want %v", setting, got, want)
		}
	}
}
