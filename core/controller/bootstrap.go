package controller

import (
	"slices"

	"odradek/core/image"
)

// MetadataVersion is the metadata.version that is finalized for a new cluster: Kafka 4.2's 29 (4.2-IV1). A log that Kafka wrote keeps its own.
const MetadataVersion = 29

// Bootstrap returns what the first leader of an empty metadata log writes, as Kafka's does, in one
// metadata transaction where the level knows them: the records of bootstrap.checkpoint, if
// kafka-storage format left one. Else the node finalizes metadata.version, eligible leader
// replicas, group.version, transaction.version, share.version and streams.version, as kafka-storage would.
//
// users are whom the node was told to begin with: without one nobody could log in to make the
// first.
func Bootstrap(format []image.Record, users []*image.UserScramCredentialRecord) []image.Record {
	records := format
	if records == nil {
		records = []image.Record{&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: MetadataVersion}, &image.FeatureLevelRecord{Name: image.EligibleLeaders, Level: 1},
			&image.FeatureLevelRecord{Name: image.GroupVersion, Level: 1}, &image.FeatureLevelRecord{Name: image.TransactionVersion, Level: image.TransactionRaises},
			&image.FeatureLevelRecord{Name: image.ShareVersion, Level: image.ShareDeadLetters},
			&image.FeatureLevelRecord{Name: image.StreamsVersion, Level: 1}}
	}
	var level int16
	for _, r := range records {
		if f, ok := r.(*image.FeatureLevelRecord); ok && f.Name == image.MetadataVersion {
			level = f.Level
		}
	}
	if len(users) > 0 && level >= image.MetadataVersionScram {
		records = slices.Clone(records)
		for _, u := range users {
			records = append(records, u)
		}
	}
	if level < image.MetadataVersionTransaction {
		return records
	}
	name := "Bootstrap records"
	return slices.Concat([]image.Record{&image.BeginTransactionRecord{Name: &name}}, records, []image.Record{&image.EndTransactionRecord{}})
}

// Abort returns the record that ends the open transaction of an earlier leader.
func Abort() image.Record {
	reason := "Controller failover"
	return &image.AbortTransactionRecord{Reason: &reason}
}
