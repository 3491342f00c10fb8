// Package iceberg tests Iceberg tables with real brokers, PyIceberg, Iceberg's Java library and REST catalog, and
// SeaweedFS. ODRADEK names the binary; without it, the tests build one.
package iceberg
