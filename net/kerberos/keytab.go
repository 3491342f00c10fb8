package kerberos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/etypeID"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/nametype"
	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/types"

	"odradek/internal/base/input/textfile"
)

// aesTypes are the permitted encryption types, in order of preference.
var aesTypes = []int32{etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA1_96,
	etypeID.AES256_CTS_HMAC_SHA384_192, etypeID.AES128_CTS_HMAC_SHA256_128}

type principal struct {
	name  types.PrincipalName
	realm string
}

func parsePrincipal(text, defaultRealm string) (principal, error) {
	name, realm, _ := strings.Cut(text, "@")
	if realm = cmp.Or(realm, defaultRealm); realm == "" {
		return principal{}, fmt.Errorf("the Kerberos principal %q has no realm: append @REALM, or set default_realm "+
			"in krb5.conf", text)
	}
	return principal{types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, name), realm}, nil
}

func (p principal) String() string { return p.name.PrincipalNameString() + "@" + p.realm }

func (p principal) is(components []string, realm string) bool {
	return p.realm == realm && slices.Equal(p.name.NameString, components)
}

// recoverMalformed calls f and converts a panic into errMalformed. The library indexes its input without checking
// lengths.
func recoverMalformed(f func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = errMalformed
		}
	}()
	return f()
}

// readKeys returns the AES keys of one principal, with the highest version first.
func readKeys(path string, of principal) ([]keytab.Entry, error) {
	data, err := textfile.ReadTextOrBinary(strings.TrimPrefix(path, "FILE:"), maxFileBytes)
	if err != nil {
		return nil, fmt.Errorf("cannot read the keytab: %w", err)
	}
	var file keytab.Keytab
	// Omit the library's error, because it can contain keys.
	if recoverMalformed(func() error { return file.Unmarshal(data) }) != nil {
		return nil, fmt.Errorf("%s is not a keytab, or is truncated: check it with klist -k", path)
	}
	var keys []keytab.Entry
	var others []string
	for _, e := range file.Entries {
		name := strings.Join(e.Principal.Components, "/") + "@" + e.Principal.Realm
		if of.is(e.Principal.Components, e.Principal.Realm) && slices.Contains(aesTypes, e.Key.KeyType) {
			keys = append(keys, e)
		} else if len(others) < 5 && !slices.Contains(others, name) {
			others = append(others, name)
		}
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("the keytab %s has no AES key for %s, only other keys for %q: check the principal and "+
			"its realm with klist -ke", path, of, others)
	}
	slices.SortStableFunc(keys, func(a, b keytab.Entry) int { return cmp.Compare(b.KVNO, a.KVNO) })
	return keys, nil
}
