package tiermsg

import (
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/tier"
)

// RestoreAction is the operation that a RestoreBackupRequest performs.
type RestoreAction uint8

// The actions. All need Alter on the cluster.
const (
	// RestoreDescribe lists the topics that are being restored, so that an interrupted restore can continue.
	RestoreDescribe RestoreAction = iota
	// RestoreCreate adds Settings, raises the next producer ID and creates Topics. If a topic or a setting other than a
	// config is rejected, it changes nothing. For a topic that is being restored, it adds to Restore.Lost.
	RestoreCreate
	// RestoreFinish ends the restore of all topics of Finish at once. It skips topics that have already finished.
	RestoreFinish
)

// Limits of one request.
const (
	// MaxRestoreWeight limits the total Weight of all Topics plus the number of Settings, so that the request's records
	// fit into one batch of the metadata log.
	MaxRestoreWeight = 9_990
	// MaxFinish limits the number of topics in RestoreBackupRequest.Finish.
	MaxFinish = 50_000
)

// RestoreBackupRequest creates the topics and settings of a restore point. Brokers forward it to the active controller.
// Repeating a request changes nothing.
type RestoreBackupRequest struct {
	Version      int16
	Action       RestoreAction
	ValidateOnly bool

	Topics []RestoreTopic
	// Settings are SCRAM credentials, ACLs, quotas, group configs and cluster-wide broker configs. Those that already
	// exist keep their values.
	Settings []image.Record
	// NextProducerID is the next producer ID of the source cluster. The controller advances its own next ID far beyond
	// it, because the source's producers may still be running.
	NextProducerID record.ProducerID

	Finish []record.UUID
}

// RestoreTopic is a topic to create. It has as many partitions as Restore.
type RestoreTopic struct {
	Name              string
	ReplicationFactor int16
	LeaderEpoch       record.Epoch // the initial leader epoch of all partitions
	Configs           []image.ConfigEntry
	Restore           tier.Restore
}

// Weight estimates the number of metadata records that the topic needs. A long value counts as several records.
func (t *RestoreTopic) Weight() int {
	n := 2 + len(t.Restore.Partitions) + len(t.Restore.Committed)/16 + len(t.Restore.Source.Prefix)/128 +
		len(t.Restore.Lost)/6
	for _, c := range t.Configs {
		n += 1 + len(c.Value)/128
	}
	return n
}

// RestoreBackupResponse is the response to a RestoreBackupRequest. ErrorCode is the first error that has prevented the
// change.
type RestoreBackupResponse struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string

	// Topics has one element for each topic of the request or, for RestoreDescribe, each topic that is being restored.
	Topics   []RestoreResult
	Settings []SettingResult // one for each setting of the request

	// Lost is set for RestoreDescribe, and lists the topics whose restores skip offsets.
	Lost []TopicLoss
}

// TopicLoss is tier.Restore.Lost of one topic.
type TopicLoss struct {
	ID     record.UUID
	Ranges []tier.LostRange
}

// RestoreResult is the outcome for one topic.
type RestoreResult struct {
	Name      string
	ErrorCode errcode.Code
	Message   string
	ID        record.UUID // zero if the topic does not exist yet
	Source    tier.Source
	Continued bool // the topic was already being restored from this source
}

// SettingOutcome is the result of restoring one setting.
type SettingOutcome uint8

// The outcomes.
const (
	SettingAdded     SettingOutcome = iota
	SettingPresent                  // the setting exists with the same value
	SettingDifferent                // the setting exists with another value, which is kept
	SettingInvalid                  // the setting is not valid on this cluster
)

// SettingResult is the outcome for one setting.
type SettingResult struct {
	Outcome SettingOutcome
	Message string // why it is invalid
}
