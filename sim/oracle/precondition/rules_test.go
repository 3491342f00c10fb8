package precondition

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/tier"
)

type (
	records = []image.Record
	nodes   = []record.NodeID
)

var topicID, otherID = record.UUID{1}, record.UUID{2}

func registration(id record.NodeID, epoch int64, fenced bool) *image.RegisterBrokerRecord {
	return &image.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: epoch, Fenced: fenced,
		IncarnationID: record.UUID{byte(epoch)}, EndPoints: []image.Endpoint{{}}, LogDirs: []record.UUID{{9, byte(id)}},
		Features: []image.FeatureRange{{Name: image.MetadataVersion, Min: 7, Max: 33},
			{Name: image.EligibleLeaders, Max: 1}, {Name: tier.Feature, Max: 1}, {Name: mirror.Feature, Max: 1}}}
}

func config(kind image.ResourceType, resource, name, value string) *image.ConfigRecord {
	return &image.ConfigRecord{ResourceType: kind, ResourceName: resource, Name: name, Value: &value}
}

func partition(topic record.UUID, replicas, isr nodes) *image.PartitionRecord {
	return &image.PartitionRecord{TopicID: topic, Replicas: replicas, Isr: isr, Leader: isr[0]}
}

// change returns a change of a.b-0. edit may be nil.
func change(leader record.NodeID, isr nodes, edit func(*image.PartitionChangeRecord)) *image.PartitionChangeRecord {
	c := image.NewPartitionChange()
	if c.TopicID, c.Leader, c.Isr = topicID, leader, isr; edit != nil {
		edit(c)
	}
	return c
}

func fence(id record.NodeID) *image.BrokerRegistrationChangeRecord {
	return &image.BrokerRegistrationChangeRecord{BrokerID: id, BrokerEpoch: int64(id), Fenced: 1}
}

func acl(id record.UUID, operation int8) *image.AccessControlEntryRecord {
	return &image.AccessControlEntryRecord{ID: id, ResourceType: 2, ResourceName: "a", PatternType: 3,
		Principal: "User:a", Operation: operation, PermissionType: 3}
}

func credential(user string, iterations int32) *image.UserScramCredentialRecord {
	return &image.UserScramCredentialRecord{Name: user, Mechanism: 1, Iterations: iterations,
		StoredKey: make([]byte, 32), ServerKey: make([]byte, 32)}
}

func token(expires, lifetime record.UnixMillis) *image.DelegationTokenRecord {
	return &image.DelegationTokenRecord{TokenID: "t", Owner: "User:a", Requester: "User:a",
		ExpirationTimestamp: expires, MaxTimestamp: lifetime}
}

func quota(entity string, value float64) *image.ClientQuotaRecord {
	return &image.ClientQuotaRecord{Entity: []image.QuotaEntity{{Type: entity}}, Key: "producer_byte_rate",
		ValueBits: math.Float64bits(value)}
}

func pointer(sequence int64, start record.Offset) *image.TierPointerRecord {
	return &image.TierPointerRecord{TopicID: topicID,
		Pointer: tier.Pointer{Sequence: sequence, Tiered: true, LogStart: start, End: 10}}
}

func mirrored(state mirror.State) *image.MirrorTopicRecord {
	return &image.MirrorTopicRecord{TopicID: topicID,
		Topic: mirror.Topic{Mirror: "m", State: state, Generation: record.Offset(state)}}
}

// cluster has the active brokers 1 to 3 and the fenced broker 4. Partition a.b-0 is on all of them, and has the ISR 1
// and 2.
func cluster(t *testing.T) *image.Image {
	img, err := image.Empty().Replay(records{
		&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: 33},
		&image.FeatureLevelRecord{Name: image.EligibleLeaders, Level: 1},
		&image.FeatureLevelRecord{Name: tier.Feature, Level: 1},
		&image.FeatureLevelRecord{Name: mirror.Feature, Level: 1},
		registration(1, 1, false), registration(2, 2, false), registration(3, 3, false), registration(4, 4, true),
		&image.RegisterControllerRecord{ControllerID: 1}, config(image.ResourceBroker, "", minInSyncKey, "2"),
		&image.TopicRecord{Name: "a.b", ID: topicID}, partition(topicID, nodes{1, 2, 3, 4}, nodes{1, 2}),
		acl(topicID, 3), credential("a", 4096), token(5, 10), pointer(1, 5),
		&image.TierStoreRecord{Store: tier.Store{ID: topicID}},
		&image.MirrorRecord{Mirror: mirror.Mirror{Name: "m"}}, mirrored(mirror.Copying),
	}, image.At{Offset: 99})
	if err != nil {
		t.Fatal(err)
	}
	return img
}

var (
	begin, end  = &image.BeginTransactionRecord{}, &image.EndTransactionRecord{}
	disableELRs = &image.FeatureLevelRecord{Name: image.EligibleLeaders}
	newTopic    = records{&image.TopicRecord{Name: "new", ID: otherID}, partition(otherID, nodes{1, 4}, nodes{1})}
	restore     = &image.RestoreRecord{TopicID: otherID,
		Restore: tier.Restore{Partitions: make([]tier.RestoredPartition, 1)}}
)

const same = image.LeaderSame

func withELR(elr ...record.NodeID) func(*image.PartitionChangeRecord) {
	return func(c *image.PartitionChangeRecord) { c.Elr = elr }
}

func onTwoReplicas(c *image.PartitionChangeRecord) { c.Replicas = nodes{1, 2} }

func recovering(c *image.PartitionChangeRecord) { c.RecoveryState = 1 }

var allowed = []records{
	{registration(4, 5, true)},
	{registration(1, 5, true), change(2, nodes{2}, withELR(1))},
	{change(same, nodes{1}, withELR(2)), fence(2)},
	{config(image.ResourceTopic, "a.b", "unclean.leader.election.enable", "true"), fence(1), fence(2),
		change(3, nodes{3}, recovering)},
	{&image.UnregisterBrokerRecord{BrokerID: 4, BrokerEpoch: 4}},
	{&image.RegisterControllerRecord{ControllerID: 2, IncarnationID: otherID}},
	{&image.UnregisterControllerRecord{ControllerID: 1}},
	{disableELRs, &image.ClearElrRecord{}},
	{&image.ProducerIDsRecord{BrokerID: 1, BrokerEpoch: 1, NextProducerID: 1000}},
	slices.Concat(records{begin}, newTopic, records{restore, end}),
	slices.Concat(newTopic, records{restore, &image.EndRestoreRecord{TopicIDs: []record.UUID{otherID}}}),
	{&image.RemoveTopicRecord{TopicID: topicID},
		&image.TierTombstoneRecord{Tombstone: tier.Tombstone{Topic: topicID}, Remove: true}},
	{acl(otherID, 4), &image.RemoveAccessControlEntryRecord{ID: topicID}},
	{credential("b", 8192), &image.RemoveUserScramCredentialRecord{Name: "a", Mechanism: 1}},
	{token(10, 10), &image.RemoveDelegationTokenRecord{TokenID: "t"}, quota("user", 1)},
	{pointer(2, 6), &image.TierStoreRecord{Store: tier.Store{ID: topicID, Claimed: true}}},
	{&image.BackupRecord{Backup: tier.Backup{Number: 1, Phase: tier.Transactions}}},
	{mirrored(mirror.Promoting), &image.MirrorPointRecord{Name: "m", Point: mirror.Point{Sequence: 1}}},
	{&image.MirrorRecord{Mirror: mirror.Mirror{Name: "m"}, Remove: true}},
	{begin, &image.AbortTransactionRecord{}},
}

// forbidden maps a part of the expected message to a change.
var forbidden = map[string]records{
	"starts fenced":                 {registration(4, 5, false)},
	"broker epochs increase":        {registration(4, 3, true)},
	"RegisterBroker record at":      {registration(1, 5, true)},
	"leaves the ISR and leads no":   {fence(2)},
	"already in that state":         {fence(4)},
	"UnregisterBroker record at":    {&image.UnregisterBrokerRecord{BrokerID: 1, BrokerEpoch: 1}},
	"an ID and an incarnation":      {&image.RegisterControllerRecord{ControllerID: 2}},
	"the controller is registered":  {&image.UnregisterControllerRecord{ControllerID: 2}},
	"broker 1 supports the level":   {&image.FeatureLevelRecord{Name: image.EligibleLeaders, Level: 2}},
	"a downgrade loses no metadata": {&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: 22}},
	"registered with epoch 7":       {&image.ProducerIDsRecord{BrokerID: 1, BrokerEpoch: 7, NextProducerID: 1}},
	"the name is legal":             {&image.TopicRecord{Name: "a/b", ID: otherID}},
	"collide with a.b":              {&image.TopicRecord{Name: "a_b", ID: otherID}},
	"created with its partitions":   newTopic[:1],
	"only serving replicas":         {newTopic[0], partition(otherID, nodes{1, 4}, nodes{1, 4})},
	"no topic with ID":              {&image.RemoveTopicRecord{TopicID: otherID}},
	"only the leader expands":       {change(same, nodes{1, 2, 3}, nil)},
	"allows an unclean election":    {fence(1), fence(2), change(3, nodes{3}, recovering)},
	"cannot commit records enters":  {change(same, nodes{1}, nil)},
	"keeps no ELR":                  {disableELRs, change(same, nodes{1}, withELR(2))},
	"requested the removal":         {change(1, nil, onTwoReplicas)},
	"the leader is in the ISR":      {change(same, nodes{2}, nil)},
	"takes precedence":              {change(3, nodes{3}, nil)},
	"starts a recovery":             {change(3, nodes{3}, nil), fence(1), fence(2)},
	"the ELR only from the ISR":     {change(same, nodes{1}, withELR(3))},
	"a.b-0 empties its ELR": {config(image.ResourceTopic, "a.b", minInSyncKey, "1"),
		change(same, nodes{1}, withELR(2))},
	"the removal of a replica": {change(same, nil, onTwoReplicas)},
	"must be flushed": {config(image.ResourceTopic, "a.b", "retention.ms", "1"),
		change(same, nil, func(c *image.PartitionChangeRecord) { c.Unflushed = nodes{2} })},
	"only when it is necessary": {change(1, nil, nil)},
	"they change the metadata":  {&image.NoOpRecord{}},
	"only the operator changes the target": {change(same, nil,
		func(c *image.PartitionChangeRecord) { c.RemovingReplicas = nodes{4} })},
	"no topic named":              {&image.ClearElrRecord{TopicName: "missing"}},
	"the topic exists":            {config(image.ResourceTopic, "missing", "retention.ms", "1")},
	"no broker has one":           {config(image.ResourceBroker, "1", minInSyncKey, "1")},
	"the ACL and its ID are new":  {acl(otherID, 3)},
	"not a filter":                {acl(otherID, 1)},
	"no ACL with ID":              {&image.RemoveAccessControlEntryRecord{ID: otherID}},
	"iterations":                  {credential("b", 1)},
	"has no credential":           {&image.RemoveUserScramCredentialRecord{Name: "b", Mechanism: 1}},
	"only the expiration time":    {token(20, 20)},
	"the token exists":            {&image.RemoveDelegationTokenRecord{TokenID: "missing"}},
	"only a connection quota":     {quota("ip", 1)},
	"a quota is positive":         {quota("user", 0)},
	"a store keeps its ID":        {&image.TierStoreRecord{Store: tier.Store{ID: otherID}}},
	"the next sequence number":    {pointer(3, 5)},
	"only a claim lowers the log": {pointer(2, 4)},
	"only a deleted topic":        {&image.TierTombstoneRecord{Tombstone: tier.Tombstone{Topic: topicID}}},
	"starts with its first phase": {&image.BackupRecord{Backup: tier.Backup{Number: 1, Phase: tier.Data}}},
	"never overwrites a topic":    {&image.RestoreRecord{TopicID: topicID}},
	"it names a topic":            {&image.EndRestoreRecord{}},
	"its generation and its":      {&image.MirrorRecord{Mirror: mirror.Mirror{Name: "m", Source: "other"}}},
	"numbered in order":           {&image.MirrorPointRecord{Name: "m"}},
	"cannot become promoted":      {mirrored(mirror.Promoted)},
	"has sealed it":               {mirrored(mirror.Promoting), mirrored(mirror.Promoted)},
	"not nested":                  {begin, begin, end},
	"it ends a transaction":       {quota("user", 1), end},
	"it aborts a transaction":     {quota("user", 1), &image.AbortTransactionRecord{}},
	"alone in its batch":          {quota("user", 1), &image.NoOpRecord{}},
	"FenceBroker record at":       {&image.FenceBrokerRecord{BrokerID: 4, BrokerEpoch: 4}},
	"UnfenceBroker record at":     {&image.UnfenceBrokerRecord{BrokerID: 4, BrokerEpoch: 4}},
	"writes this type":            {&image.ZkMigrationStateRecord{}},
}

func TestAllowedChanges(t *testing.T) {
	for i, change := range allowed {
		if err := (&Checker{latest: cluster(t)}).check(change, 100); err != nil {
			t.Errorf("change %d: %v", i, err)
		}
	}
}

func TestForbiddenChanges(t *testing.T) {
	for want, change := range forbidden {
		err := (&Checker{latest: cluster(t)}).check(change, 100)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestLeaderExpandsItsISR(t *testing.T) {
	for follower, allowed := range map[record.NodeID]bool{3: true, 4: false} { // broker 4 is fenced
		c := &Checker{latest: cluster(t), request: proposal(0, 1, 2, follower)}
		if err := c.check(records{change(same, nodes{1, 2, follower}, nil)}, 100); (err == nil) != allowed {
			t.Errorf("replica %d: %v", follower, err)
		}
	}
}

func TestSwitchToFsyncStartsAnEpoch(t *testing.T) {
	relaxed, err := cluster(t).Replay(records{config(image.ResourceTopic, "a.b", "flush.messages", "9")},
		image.At{Offset: 99})
	if err != nil {
		t.Fatal(err)
	}
	for leader, allowed := range map[record.NodeID]bool{1: true, same: false} {
		c := &Checker{latest: relaxed, request: &kmsg.IncrementalAlterConfigsRequest{}}
		err := c.check(records{config(image.ResourceTopic, "a.b", "flush.messages", "1"),
			change(leader, nil, func(c *image.PartitionChangeRecord) { c.Unflushed = nodes{1, 2} })}, 100)
		if (err == nil) != allowed {
			t.Errorf("leader %d: %v", leader, err)
		}
	}
}

func TestEveryRecordTypeHasARuleAndACase(t *testing.T) {
	tested := map[image.Type]bool{}
	for _, change := range forbidden {
		for _, r := range change {
			tested[r.Type()] = true
		}
	}
	for kind := range image.Type(math.MaxUint16) {
		if known := !strings.HasPrefix(kind.String(), "type "); known != (rules[kind] != nil) || known != tested[kind] {
			t.Errorf("%s needs an entry in rules and a case in forbidden", kind)
		}
	}
}

// A transaction's records are checked together when it ends, and not at all if it is aborted.
func TestTransactionWithSeveralBatches(t *testing.T) {
	for want, last := range map[string]records{
		"":                            {newTopic[1], end},
		"created with its partitions": {end},
		"aborted":                     {&image.AbortTransactionRecord{}},
	} {
		c := &Checker{latest: cluster(t)}
		if err := c.check(records{begin, newTopic[0]}, 100); err != nil {
			t.Fatal(err)
		}
		err := c.check(last, 102)
		if _, created := c.latest.Topic("new"); created == (want == "aborted") {
			t.Errorf("%q: the topic exists: %t", want, created)
		}
		fails := want != "" && want != "aborted"
		if (err != nil) != fails || fails && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v", want, err)
		}
	}
}
