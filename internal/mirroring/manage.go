package mirroring

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// Create has every broker test the source, and then creates a mirror. probe must be a new, non-zero number.
func Create(s *Session, name string, spec mirror.Spec, probe int64, dryRun bool) error {
	req := &mirror.AlterRequest{Action: mirror.Create, Name: name, Spec: spec, ValidateOnly: true}
	if err := s.retry(func() error { return s.alter(req) }); err != nil {
		return err
	}
	source, err := s.probeBrokers(name, spec, probe)
	if err != nil {
		return err
	}
	req.Source, req.ValidateOnly = source, dryRun
	return s.retry(func() error { return s.alter(req) })
}

// Alter replaces the settings of a mirror. It tests the source only if the patterns change.
func Alter(s *Session, old *Status, spec mirror.Spec, probe int64, dryRun bool) error {
	req := &mirror.AlterRequest{Action: mirror.Alter, Name: old.Name, Spec: spec, ValidateOnly: true}
	if err := s.retry(func() error { return s.alter(req) }); err != nil {
		return err
	}
	if was := &old.Spec; !slices.Equal(was.Topics, spec.Topics) || !slices.Equal(was.Exclude, spec.Exclude) ||
		!slices.Equal(was.Groups, spec.Groups) || !slices.Equal(was.ACLs, spec.ACLs) {
		source, err := s.probeBrokers(old.Name, spec, probe)
		if err != nil {
			return err
		}
		if source != old.Source {
			return errorf(Failed, "%s.properties leads to the cluster %s, but the mirror copies from %s", old.Name,
				source, old.Source)
		}
	}
	req.ValidateOnly = dryRun
	return s.retry(func() error { return s.alter(req) })
}

// Change pauses, resumes or deletes a mirror.
func Change(s *Session, name string, action mirror.Action, dryRun bool) error {
	return s.retry(func() error {
		return s.alter(&mirror.AlterRequest{Action: action, Name: name, ValidateOnly: dryRun})
	})
}

// probeWait is how long a broker may take to test a source.
const probeWait = 120 * second

// probeBrokers returns the cluster ID of the source that all brokers reach.
func (s *Session) probeBrokers(name string, spec mirror.Spec, probe int64) (source string, err error) {
	err = s.poll(probeWait, func() (string, error) {
		responses, err := s.askBrokers(mirror.DescribeRequest{Name: name, Probe: probe, Spec: spec})
		for _, r := range responses {
			if r.ProbeError != "" {
				kind := map[errcode.Code]Kind{errcode.ClusterAuthorizationFailed: Denied,
					errcode.ResourceNotFound: NotFound}[r.ProbeCode]
				return "", errorf(cmp.Or(kind, Failed), "broker %d cannot mirror %s: %s", r.Broker, name, r.ProbeError)
			}
		}
		for _, r := range responses {
			if source = r.Source; !r.Probed {
				return fmt.Sprintf("broker %d is testing the source", r.Broker), nil
			}
			if first := responses[0]; r.Source != first.Source {
				return "", errorf(Failed, "%s.properties leads to the cluster %s on broker %d, but to %s on broker %d",
					name, first.Source, first.Broker, r.Source, r.Broker)
			}
		}
		return "", err
	})
	return source, err
}

// SetProbe puts the result of Probe into a response.
func SetProbe(resp *mirror.DescribeResponse, source string, err error) {
	if resp.Probed, resp.Source = true, source; err == nil {
		return
	}
	resp.ProbeError, resp.ProbeCode = err.Error(), errcode.UnknownServerError
	if e, ok := err.(*Error); ok && e.Kind == Denied {
		resp.ProbeCode = errcode.ClusterAuthorizationFailed
	} else if ok && e.Kind == NotFound {
		resp.ProbeCode = errcode.ResourceNotFound
	}
}

// Probe checks that the source has the named topics and grants all permissions, and returns its cluster ID. It ignores
// the topics that the mirror has already.
func Probe(s *Session, spec *mirror.Spec, has func(topic string) bool) (string, error) {
	source, err := s.metadata(Source, nil)
	if err != nil {
		return "", err
	}
	if source.id == "" {
		return "", errorf(Failed, "source: the cluster has no ID: a source must be Kafka 2.8 or later")
	}
	for _, name := range spec.Topics {
		if strings.HasSuffix(name, "*") || source.topics[name] != nil || has(name) {
			continue
		}
		named, err := s.metadata(Source, []string{name})
		if err == nil {
			_, err = named.topic(name)
		}
		if err != nil {
			return "", err
		}
	}
	names := slices.DeleteFunc(sortedKeys(source.topics), func(name string) bool {
		return !spec.Selects(name) || has(name)
	})
	_, err = s.topicConfigs(Source, names)
	if err = cmp.Or(s.probeReading(source, names), err, s.probeGroups(source, spec.Groups)); err == nil &&
		len(spec.ACLs) > 0 {
		_, err = s.listACLs(Source, spec.ACLs)
	}
	return source.id, err
}

// probeReading fetches from an impossible offset. Any broker checks the permission first.
func (s *Session) probeReading(source *cluster, topics []string) error {
	if len(topics) == 0 {
		return nil
	}
	req := newFetch(1, 0)
	for _, name := range topics {
		addFetch(req, partition{name, 0}, record.UUID{}, 1<<62, 1)
	}
	resp, err := ask[*kmsg.FetchResponse](s, call{side: Source, to: proto.Broker(source.brokers[0]), req: req,
		version: fetchByName})
	if err != nil {
		return err
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if errcode.Code(p.ErrorCode) == errcode.TopicAuthorizationFailed {
				return rejected(Source, "Fetch", partition{t.Topic, -1}, p.ErrorCode, "")
			}
		}
	}
	return nil
}

// probeGroups finds a pattern for which the user may describe no group. The source would list none, and the mirror
// would silently copy no offsets.
func (s *Session) probeGroups(source *cluster, patterns []string) error {
	listed, err := s.listGroups(source, patterns, false)
	if err != nil {
		return err
	}
	req, visible := kmsg.NewPtrDescribeGroupsRequest(), sortedKeys(listed)
	for _, p := range patterns {
		if i := slices.IndexFunc(visible, func(g string) bool { return mirror.Matches([]string{p}, g) }); i >= 0 {
			p = visible[i]
		}
		req.Groups = append(req.Groups, p)
	}
	if len(req.Groups) == 0 {
		return nil
	}
	resp, err := ask[*kmsg.DescribeGroupsResponse](s, call{side: Source, to: proto.Any(), req: req})
	if err != nil {
		return err
	}
	for _, g := range resp.Groups {
		if errcode.Code(g.ErrorCode) == errcode.GroupAuthorizationFailed {
			return rejected(Source, "DescribeGroups "+g.Group, noPartition, g.ErrorCode, "")
		}
	}
	return nil
}
