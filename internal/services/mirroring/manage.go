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

// Create asks every broker to test its connection to the source, and then creates a mirror. probe is the ID of that
// test, and must be unique and non-zero.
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
	req := &mirror.AlterRequest{Action: mirror.Alter, Name: old.Name, Generation: old.generation, Spec: spec,
		ValidateOnly: true}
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
	err := s.retry(func() error { return s.alter(req) })
	if err != nil || dryRun || slices.Equal(old.Spec.Writes, spec.Writes) {
		return err
	}
	return s.confirmWrites(old.Name, spec.Writes)
}

// confirmWrites fails unless the cluster has stored the declared outputs. An earlier release accepts and ignores them,
// and the previous ones can apply again after an upgrade.
func (s *Session) confirmWrites(name string, writes []string) error {
	return s.poll(20*second, func() (string, error) {
		v, err := s.describe(name)
		if err != nil || slices.Equal(v.Spec.Writes, writes) {
			return "", err
		}
		return "the cluster has not stored --writes: if a node runs an earlier release, upgrade it and retry", nil
	})
}

// Change pauses, resumes or deletes a mirror. The request names the mirror's generation, so that a delayed copy of it
// cannot act on a later mirror of the same name.
func Change(s *Session, name string, action mirror.Action, dryRun bool) error {
	var v *mirrorView
	if err := s.retry(func() (err error) {
		v, err = s.describe(name)
		return err
	}); err != nil {
		return err
	}
	return s.retry(func() error {
		return s.alter(&mirror.AlterRequest{Action: action, Name: name, Generation: v.Generation, ValidateOnly: dryRun})
	})
}

// probeTimeout is how long a broker may take to test a source.
const probeTimeout = 120 * second

// probeBrokers asks every broker to test the source, and returns the source's cluster ID. It fails if the brokers reach
// different clusters.
func (s *Session) probeBrokers(name string, spec mirror.Spec, probe int64) (source string, err error) {
	err = s.poll(probeTimeout, func() (string, error) {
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

// Probe checks that the named topics exist on the source and that the mirror has all required permissions. It returns
// the source's cluster ID. It skips the topics that are already mirrored, as reported by has.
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
	unreadable, readErr := s.unreadableTopics(source, names)
	err = cmp.Or(readErr, unreadable.first(), err, s.probeGroupPermissions(source, spec.Groups))
	if err == nil && len(spec.ACLs) > 0 {
		_, err = s.listACLs(Source, proto.Any())
	}
	return source.id, err
}

// unreadableTopics checks the READ permission on topics by fetching from an out-of-range offset. Any broker can
// respond, because brokers check authorization before leadership.
func (s *Session) unreadableTopics(source *cluster, topics []string) (topicErrors, error) {
	denied := topicErrors{}
	if len(topics) == 0 {
		return denied, nil
	}
	req := newFetch(1, 0)
	for _, name := range topics {
		addFetch(req, partition{name, 0}, record.UUID{}, 1<<62, 1)
	}
	resp, err := sendRequest[*kmsg.FetchResponse](s, call{side: Source, to: s.anyBroker(source), req: req,
		version: fetchByName})
	if err != nil {
		s.markMetadataStale(Source)
		return nil, err
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if errcode.Code(p.ErrorCode) == errcode.TopicAuthorizationFailed {
				denied[t.Topic] = errorForCode(Source, "Fetch", partition{t.Topic, -1}, p.ErrorCode, "")
			}
		}
	}
	return denied, nil
}

// anyBroker returns a broker of a cluster, and another one after markMetadataStale.
func (s *Session) anyBroker(c *cluster) proto.Target {
	return proto.Broker(c.brokers[s.staleCount[c.side]%len(c.brokers)])
}

// probeGroupPermissions fails if the mirror's user may not describe any group that matches one of the patterns. The
// source would omit those groups from ListGroups, and the mirror would silently copy no offsets.
func (s *Session) probeGroupPermissions(source *cluster, patterns []string) error {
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
	resp, err := sendRequest[*kmsg.DescribeGroupsResponse](s, call{side: Source, to: proto.Any(), req: req})
	if err != nil {
		return err
	}
	for _, g := range resp.Groups {
		if errcode.Code(g.ErrorCode) == errcode.GroupAuthorizationFailed {
			return errorForCode(Source, "DescribeGroups "+g.Group, noPartition, g.ErrorCode, "")
		}
	}
	return nil
}
