package apply

import "odradek/internal/admin/apply/plan"

const (
	// bytesPerRequest stays below 64 KiB. A larger request can wait for memory and for a slot of the broker. Above
	// 1 MiB, the broker also pauses between the requests of a principal.
	bytesPerRequest = 60 << 10
	// recordsPerRequest stays below the 10,000 metadata records that a controller accepts at once.
	recordsPerRequest = 9000

	// The number of bytes that each topic or change adds to a request, in addition to its name.
	describeOverhead = 6
	metadataOverhead = 20
	changeOverhead   = 24
)

// nameBatches splits topic names into groups that each fit into one request.
func nameBatches(names []string, overhead int) (groups [][]string) {
	size := 0
	for _, name := range names {
		if size += overhead + len(name); groups == nil || size > bytesPerRequest {
			groups, size = append(groups, nil), overhead+len(name)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], name)
	}
	return groups
}

// cost estimates the metadata records that a change writes, and its size in a request.
func cost(c plan.Change, defaultPartitions int) (records, bytes int) {
	records, bytes = 1+len(c.Values), changeOverhead+len(c.Name)
	for _, f := range c.Values {
		if bytes += len(f.Name) + 8; f.To != nil {
			bytes += len(*f.To)
		}
	}
	if c.Kind == plan.KindTopic && c.Action == plan.Create && c.Partitions == 0 {
		records += defaultPartitions
	} else if c.Kind == plan.KindTopic && c.Action != plan.Delete {
		records += int(c.Partitions - c.OldPartitions)
	}
	return records, bytes
}

// sameRequest reports whether two changes can be sent in the same request.
func sameRequest(a, b plan.Change) bool {
	setsBoth := a.Kind != plan.KindTopic && a.Action != plan.Delete && b.Action != plan.Delete
	return a.Kind == b.Kind && (a.Action == b.Action || setsBoth)
}

// batches splits changes into consecutive groups that each fit into one request.
func batches(changes []plan.Change, defaultPartitions int) (groups [][]plan.Change) {
	totalRecords, totalBytes := 0, 0
	for i, c := range changes {
		records, bytes := cost(c, defaultPartitions)
		totalRecords, totalBytes = totalRecords+records, totalBytes+bytes
		if i == 0 || !sameRequest(changes[i-1], c) || totalRecords > recordsPerRequest || totalBytes > bytesPerRequest {
			groups, totalRecords, totalBytes = append(groups, nil), records, bytes
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], c)
	}
	return groups
}
