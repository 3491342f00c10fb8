package validation

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib/schema"
	"odradek/core/base/fault"
	"odradek/core/record"
	"odradek/internal/services/registry/state"
)

// checker implements record.SchemaChecker.
type checker struct {
	*snapshot
	mayParse bool
	deadline time.Time // for payload checks
}

func invalidVerdict(format string, args ...any) record.SchemaVerdict {
	return record.SchemaVerdict{Problem: fmt.Sprintf(format, args...)}
}

func unknownVerdict(format string, args ...any) record.SchemaVerdict {
	return record.SchemaVerdict{Problem: fmt.Sprintf(format, args...), Unknown: true}
}

func (u schemaUse) String() string {
	if u.hasGUID {
		return u.guid.String()
	}
	return strconv.Itoa(int(u.id))
}

// CheckSchema validates one key or value. It does not allocate for a schema ID that it has accepted before.
func (c *checker) CheckSchema(p record.SchemaPolicy, f record.SchemaField) (verdict record.SchemaVerdict) {
	frame, err := schema.ParseFrame(f.Data, f.Header)
	if err != nil {
		return invalidVerdict("%v; use a schema registry serializer", err)
	}
	u := schemaUse{topic: p.Topic, strategy: p.Value, isKey: f.IsKey, hasGUID: frame.HasGUID, id: int32(frame.ID),
		guid: state.GUID(frame.GUID)}
	if f.IsKey {
		u.strategy = p.Key
	}
	version := c.acceptedVersion(u)
	if version != nil && !p.Payload {
		return record.SchemaVerdict{ByID: true}
	}
	if bug := fault.Catch(func() { // a bug in a schema library must not stop the broker
		if version == nil {
			version, verdict = c.checkSubject(u, frame)
		}
		if version != nil && p.Payload {
			verdict = c.checkPayload(u.topic, version, frame)
		}
	}); bug != nil {
		return invalidVerdict("internal error with schema %s: %s (%s)", u, bug.Reason, bug.Where)
	}
	return verdict
}

// checkSubject returns the schema if it is a live version of the record's subject, and otherwise nil.
func (c *checker) checkSubject(u schemaUse, frame schema.Frame) (*state.Version, record.SchemaVerdict) {
	version := c.view.ByID(u.id)
	if u.hasGUID {
		version = c.view.ByGUID(u.guid)
	}
	switch {
	case version == nil:
		return nil, unknownVerdict("schema %s is not registered; check that the producer uses this cluster's registry",
			u)
	case u.strategy != record.TopicName && !c.mayParse && c.cachedSchema(version) == nil:
		return nil, unknownVerdict("schema %s is not parsed yet", u)
	}
	subject, err := c.subject(u, version, frame)
	if err != nil {
		return nil, invalidVerdict("cannot determine the record name of schema %s: %v", u, err)
	}
	live := c.view.LiveID(subject, u.id)
	if u.hasGUID {
		live = c.view.Live(subject, u.guid)
	}
	if live == nil || strings.HasPrefix(subject, ":.") { // a JSON Schema title could name another context
		return nil, unknownVerdict("schema %s is not a live version of the subject %q; register it there, or "+
			"change the topic's subject name strategy", u, subject)
	}
	// One Protobuf schema can define several messages, each with its own subject.
	byID := u.strategy == record.TopicName || schema.Type(version.Type) != schema.Protobuf
	if byID {
		c.accept(u, live)
	}
	return live, record.SchemaVerdict{ByID: byID}
}

func (c *checker) subject(u schemaUse, version *state.Version, frame schema.Frame) (string, error) {
	switch {
	case u.strategy == record.TopicName && u.isKey:
		return u.topic + "-key", nil
	case u.strategy == record.TopicName:
		return u.topic + "-value", nil
	}
	parsed, _, index, err := c.parseFrame(u.topic, version, frame)
	if err != nil {
		return "", err
	}
	name, err := parsed.RecordName(index)
	if u.strategy == record.TopicRecordName {
		name = u.topic + "-" + name
	}
	return name, err
}

// parseFrame parses a frame's schema, and splits the frame into the payload and the message index.
func (c *checker) parseFrame(
	topic string, version *state.Version, frame schema.Frame,
) (schema.Parsed, []byte, []int, error) {
	parsed, err := c.parse(topic, version)
	if err != nil {
		return nil, nil, nil, err
	}
	payload, index, err := frame.Payload(parsed.Type())
	return parsed, payload, index, err
}

func (c *checker) checkPayload(topic string, version *state.Version, frame schema.Frame) record.SchemaVerdict {
	if time.Until(c.deadline) < 0 {
		return invalidVerdict("checking the batch took more than %s; send smaller batches", batchTimeout)
	}
	parsed, payload, index, err := c.parseFrame(topic, version, frame)
	if err == nil {
		err = parsed.Validate(payload, index)
	}
	if err != nil {
		return invalidVerdict("the data does not match schema %d: %v", version.ID, err)
	}
	return record.SchemaVerdict{}
}
