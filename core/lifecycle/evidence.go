package lifecycle

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/evidence"
)

// brokerRegistration builds the broker's registration, with the histories of its directories.
func (l *Lifecycle) brokerRegistration() kmsg.Request {
	req := controller.BrokerRegistration(l.Config, l.ClusterID, l.Incarnation, l.logdir.Standing(),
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
	if l.ValidatesSchemas {
		req.Features = append(req.Features,
			kmsg.BrokerRegistrationRequestFeature{Name: controller.ValidatesSchemas, MaxSupportedVersion: 1})
	}
	evidence.SetDirectories(req, l.logdir.Histories())
	return req
}

// controllerRegistration builds the controller's registration, which names its metadata directory.
func (l *Lifecycle) controllerRegistration() kmsg.Request {
	req := controller.ControllerRegistration(l.Config, l.Incarnation)
	req.Features = append(req.Features, kmsg.ControllerRegistrationRequestFeature{Name: evidence.Feature,
		MaxSupportedVersion: evidence.Fingerprint(l.logdir.Dirs[contract.MetadataDir].ID)})
	if !l.metadata.HasCaughtUp() {
		evidence.SetMetadataDirectory(req, l.logdir.MetadataHistory())
	}
	return req
}

// SetStandings sets the encoded standings that heartbeats carry with the reports.
func (l *Lifecycle) SetStandings(standings []byte) { l.standings.Bytes = standings }

// SetReports sets the encoded reports that heartbeats carry. It returns true if they have changed.
func (l *Lifecycle) SetReports(reports []byte) (changed bool) {
	changed = !bytes.Equal(l.reports.Bytes, reports)
	l.reports.Bytes = reports
	return changed
}
