package lifecycle

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/mirror"
)

// brokerRegistration builds the broker's registration request. The request lists the processes that have used each log
// directory, so that the controller can detect a restored disk.
func (l *Lifecycle) brokerRegistration() kmsg.Request {
	req := controller.BrokerRegistration(l.Config, l.ClusterID, l.Incarnation, l.logdir.OnlineIDs(),
		l.logdir.CleanEpoch())
	level := int16(evidence.Verified)
	if l.logdir.AnyUnverified() {
		level = evidence.Unverified
	}
	req.Features = append(req.Features,
		kmsg.BrokerRegistrationRequestFeature{Name: evidence.Feature, MaxSupportedVersion: level})
	if l.metadata.Lost() {
		req.Features = append(req.Features, kmsg.BrokerRegistrationRequestFeature{Name: evidence.MetadataLost})
	}
	if l.Config.Mirror.Dir != "" {
		req.Features = append(req.Features,
			kmsg.BrokerRegistrationRequestFeature{Name: mirror.LowestProducerFeature, MaxSupportedVersion: 1})
	}
	if l.Config.Iceberg.URL != "" {
		req.Features = append(req.Features,
			kmsg.BrokerRegistrationRequestFeature{Name: controller.WritesIceberg, MaxSupportedVersion: 1})
	}
	if l.ValidatesSchemas {
		req.Features = append(req.Features,
			kmsg.BrokerRegistrationRequestFeature{Name: controller.ValidatesSchemas, MaxSupportedVersion: 1})
	}
	evidence.SetDirectories(req, l.logdir.Histories())
	return req
}

// controllerRegistration builds the controller's registration request, which identifies its metadata directory.
func (l *Lifecycle) controllerRegistration() kmsg.Request {
	req := controller.ControllerRegistration(l.Config, l.Incarnation)
	req.Features = append(req.Features, kmsg.ControllerRegistrationRequestFeature{Name: evidence.Feature,
		MaxSupportedVersion: evidence.Fingerprint(l.logdir.Dirs[contract.MetadataDir].ID)})
	if !l.metadata.HasCaughtUp() {
		evidence.SetMetadataDirectory(req, l.logdir.MetadataHistory())
	}
	return req
}

// SetRoleSummaries sets the encoded evidence.Standing of each reported replica, which describes the leader epochs in
// which the replica took part. Heartbeats send these values with the replica reports.
func (l *Lifecycle) SetRoleSummaries(standings []byte) { l.roleSummaries.Bytes = standings }

// SetReports sets the encoded replica reports that heartbeats send to the controller. It returns true if the reports
// have changed.
func (l *Lifecycle) SetReports(reports []byte) (changed bool) {
	changed = !bytes.Equal(l.reports.Bytes, reports)
	l.reports.Bytes = reports
	return changed
}

// HasManyReports reports whether heartbeats describe so many replicas that only the heartbeat's timer should rebuild
// the reports. That timer runs as long as there are any.
func (l *Lifecycle) HasManyReports() bool {
	return l.Stage == env.StageReady && len(l.reports.Bytes) > 16<<10
}
