package controller

import (
	"slices"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
)

// WritesIceberg is the feature in the registration of a broker that has iceberg.url. It is never finalized, so Apache
// Kafka and earlier releases store it and otherwise ignore it.
const WritesIceberg = "odradek.iceberg"

// checkIceberg rejects the records for one topic if they give it an Iceberg table that the cluster cannot write.
// earlier holds the records of the preceding topics in the request. Disabling a table is always possible.
func checkIceberg(img *image.Image, topic string, earlier, records []image.Record) *Problem {
	before := config.IcebergTableOf(topic, config.Entries(img, image.ResourceTopic, topic)).Name
	table, changed := tablesAfter(img, records)[topic]
	partitions := 0
	for _, r := range records {
		if r.Type() == image.TypePartition {
			partitions++
		}
	}
	if !changed {
		table = before
	}
	if table == "" || table == before && partitions == 0 {
		return nil
	}
	if t, exists := img.Topic(topic); exists {
		partitions += len(t.Partitions)
	}
	switch {
	case partitions > config.MaxIcebergPartitions:
		return problem(errcode.InvalidConfig, "a topic with %s can have at most %d partitions, but %s would have %d",
			config.IcebergModeKey, config.MaxIcebergPartitions, topic, partitions)
	case table == before:
		return nil
	case config.InternalTopic(topic):
		return problem(errcode.InvalidConfig, "cannot set %s on the internal topic %s", config.IcebergModeKey, topic)
	}
	for b := range img.Brokers() {
		if !image.Offers(b.Features, WritesIceberg) {
			return problem(errcode.InvalidConfig, "cannot set %s, because broker %d has no %s: run this release of "+
				"Odradek with %[3]s on all brokers, or unregister the broker if you have removed it",
				config.IcebergModeKey, b.ID, config.IcebergURLKey)
		}
	}
	return checkTableIsAvailable(img, topic, table, tablesAfter(img, earlier))
}

// checkTableIsAvailable checks a new table against all others. tables holds the changes that img lacks.
func checkTableIsAvailable(img *image.Image, topic, table string, tables map[string]string) *Problem {
	for _, name := range img.Configured(image.ResourceTopic) {
		_, hasMode := img.ConfigValue(image.ResourceTopic, name, config.IcebergModeKey)
		if _, changed := tables[name]; hasMode && !changed {
			tables[name] = config.IcebergTableOf(name, config.Entries(img, image.ResourceTopic, name)).Name
		}
	}
	delete(tables, topic)
	count, owner := 0, ""
	for name, other := range tables { // any order: a sum and a maximum
		if other != "" {
			count++
		}
		if other == table {
			owner = max(owner, name)
		}
	}
	if owner != "" {
		return problem(errcode.InvalidConfig, "the topic %s already uses the Iceberg table %s: choose another name "+
			"with %s", owner, table, config.IcebergTableKey)
	}
	if count >= config.MaxIcebergTables {
		return problem(errcode.InvalidConfig, "a cluster can have at most %d Iceberg tables: set %s=off on another "+
			"topic first", config.MaxIcebergTables, config.IcebergModeKey)
	}
	return nil
}

// tablesAfter returns the table name, or "", of each topic whose Iceberg configs the records change.
func tablesAfter(img *image.Image, records []image.Record) map[string]string {
	configs, tables := map[string][]config.Entry{}, map[string]string{}
	for _, r := range records {
		c, ok := r.(*image.ConfigRecord)
		if !ok || c.ResourceType != image.ResourceTopic || !config.IcebergKey(c.Name) {
			continue
		}
		entries, seen := configs[c.ResourceName]
		if !seen {
			entries = config.Entries(img, image.ResourceTopic, c.ResourceName)
		}
		entries = slices.DeleteFunc(entries, func(e config.Entry) bool { return e.Key == c.Name })
		if c.Value != nil {
			entries = append(entries, config.Entry{Key: c.Name, Value: *c.Value})
		}
		configs[c.ResourceName], tables[c.ResourceName] = entries, config.IcebergTableOf(c.ResourceName, entries).Name
	}
	return tables
}
