package image

import (
	"cmp"
	"slices"
)

// sortUserRecords sorts each run of quota or credential records by the lengths of their fields. The image keeps them in
// the order of the user names, which a flight recording masks. In that order, a replay would split a snapshot into
// other batches than the node did.
func sortUserRecords(records []Record) {
	for len(records) > 0 {
		kind, end := records[0].Type(), 1
		for end < len(records) && records[end].Type() == kind {
			end++
		}
		switch kind {
		case TypeClientQuota:
			slices.SortFunc(records[:end], compareQuotaLengths)
		case TypeUserScramCredential:
			slices.SortFunc(records[:end], compareCredentialLengths)
		}
		records = records[end:]
	}
}

func compareQuotaLengths(x, y Record) int {
	a, b := x.(*ClientQuotaRecord), y.(*ClientQuotaRecord)
	return cmp.Or(len(a.Key)-len(b.Key), slices.CompareFunc(a.Entity, b.Entity, compareEntityLengths))
}

func compareEntityLengths(a, b QuotaEntity) int {
	nameLength := func(e QuotaEntity) int {
		if e.Name == nil {
			return 0
		}
		return len(*e.Name)
	}
	return cmp.Or(len(a.Type)-len(b.Type), nameLength(a)-nameLength(b))
}

func compareCredentialLengths(x, y Record) int {
	a, b := x.(*UserScramCredentialRecord), y.(*UserScramCredentialRecord)
	return cmp.Or(len(a.Name)-len(b.Name), len(a.Salt)-len(b.Salt), len(a.StoredKey)-len(b.StoredKey),
		len(a.ServerKey)-len(b.ServerKey))
}
