package table

import "slices"

// longPortableRows repeat rows of CI with the portable build, which macOS and Windows use.
func longPortableRows() []Check {
	return []Check{
		onPortableBuild("portable", "go-test", "go-test-slow"),
		onPortableBuild("portable-storage", "race-storage-network", "tiered-storage", "backup", "kafka-directory",
			"compatibility"),
	}
}

// onPortableBuild returns a row that runs the named rows in order, in their short form. It panics if one of
// them does not exist.
func onPortableBuild(name string, rows ...string) Check {
	c := Check{Name: name, Features: features("platforms"), Load: Computes,
		Command: `export GOFLAGS="$GOFLAGS -tags=portable" ODRADEK_LONG=0 ODRADEK=$SCRATCH/odradek; ` +
			"go build -o $ODRADEK ."}
	all := slices.Concat(defaultRows, featureRows)
	for _, name := range rows {
		row := all[slices.IndexFunc(all, func(c Check) bool { return c.Name == name })]
		c.Command += " && (" + row.Command + ")"
		c.Needs, c.Tests, c.Takes = append(c.Needs, row.Needs...), append(c.Tests, row.Tests...), c.Takes+row.Takes
	}
	return c
}
