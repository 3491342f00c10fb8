package config

import (
	"strings"
	"testing"
)

func TestIcebergProperties(t *testing.T) {
	for settings, want := range map[string]string{
		"iceberg.url=file:///data2 log.dirs=/data tier.url=file:///data22": "",
		"iceberg.url=s3://b/lake?region=r tier.url=s3://b/tier?region=r":   "",
		"iceberg.url=s3://b/lake?region=r tier.url=s3://b?region=r":        "overlaps tier.url",
		"iceberg.url=file:///a tier.url=file:///a/b":                       "overlaps tier.url",
		"iceberg.url=file:///data/lake log.dirs=/x,/data/":                 "overlaps /data/",
		"iceberg.url=/lake":             "invalid iceberg.url",
		"iceberg.catalog.file=/c":       "requires iceberg.url",
		"iceberg.namespace=a/b":         "invalid iceberg.namespace",
		"iceberg.commit.interval.ms=99": "iceberg.commit.interval.ms",
	} {
		var entries []Entry
		for setting := range strings.FieldsSeq(settings) {
			key, value, _ := strings.Cut(setting, "=")
			entries = append(entries, Entry{key, value})
		}
		_, err := ParseNode(entries)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", settings, err, want)
		}
	}
}
