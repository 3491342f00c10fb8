package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/internal/admin/console/stored"
	"odradek/internal/admin/schemas"
)

const (
	// registryTimeout is shorter than searchTime, so that a search still shows records while the registry is down.
	registryTimeout = 3 * time.Second
	// registryLifetime limits how long a session caches the registry's URL and its schemas, because the user's
	// permission to read them may be revoked.
	registryLifetime = time.Minute
)

// registryCache is a session's connection to the schema registry.
type registryCache struct {
	config  schema.ClientConfig
	mutex   sync.Mutex
	client  *schema.Client
	serde   *schema.Serde
	expires time.Time
}

func (s *session) registry(ctx context.Context) (*schema.Client, *schema.Serde, error) {
	ctx, cancel := context.WithTimeout(ctx, registryTimeout)
	defer cancel()
	c := &s.schemas
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if time.Now().After(c.expires) {
		client, err := schemas.Connect(ctx, c.config, s.admin(), &s.config)
		if err != nil {
			return nil, nil, err
		}
		c.client, c.serde, c.expires = client, schema.NewSerde(client, formats.Parse), time.Now().Add(registryLifetime)
	}
	return c.client, c.serde, nil
}

// invalidate drops the cached schemas, so that the next record is encoded with a version that was just registered.
func (c *registryCache) invalidate() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.expires = time.Time{}
}

// decoder converts the records of one request to JSON. It contacts the registry only if a record has a schema ID.
type decoder struct {
	ctx        context.Context
	session    *session
	serde      *schema.Serde
	disabled   bool          // the user asked for raw data, or there is no registry
	totalTime  time.Duration // the time spent in all conversions
	failedTime time.Duration // the time spent in failed conversions
	Decoded    bool          // at least one conversion succeeded
	Failure    string        // the first error
}

func (s *session) decoder(r *http.Request) decoder {
	return decoder{ctx: r.Context(), session: s, disabled: r.URL.Query().Has("raw")}
}

// flags returns the options with which odradek consume prints the same records.
func (d *decoder) flags() []string {
	if d.Decoded {
		return []string{"--decode"}
	}
	return nil
}

// record returns a copy of a record in which the key and the value are JSON, where that is possible.
func (d *decoder) record(r clientlib.Consumed) clientlib.Consumed {
	for _, part := range schemas.Parts(&r) {
		if decoded := d.part(&r, part); decoded != nil {
			*part.Data = decoded
		}
	}
	return r
}

// part returns the JSON of a key or value, or nil.
func (d *decoder) part(r *clientlib.Consumed, part schemas.Part) (decoded []byte) {
	_, err := schema.ParseFrame(*part.Data, part.Header)
	if d.disabled || errors.Is(err, schema.ErrNoID) || stored.Coordinators(r.Topic) {
		return nil
	}
	start := time.Now()
	if d.serde == nil {
		_, d.serde, err = d.session.registry(d.ctx)
		d.disabled = err != nil
	}
	if !d.disabled {
		// Cached schemas still work after the time is used up.
		ctx, cancel := context.WithTimeout(d.ctx, registryTimeout-d.failedTime)
		defer cancel()
		decoded, err = part.Decode(ctx, d.serde, r.Topic)
	}
	d.totalTime, d.Decoded = d.totalTime+time.Since(start), d.Decoded || decoded != nil
	if err == nil || errors.Is(err, schema.ErrNoID) || errors.Is(err, schemas.ErrNoRegistry) {
		return decoded
	}
	// Eight bytes without a known schema are most likely a 64-bit integer.
	d.failedTime += time.Since(start)
	if d.Failure == "" && (len(*part.Data) != 8 || schemas.Status(err) != http.StatusNotFound) {
		d.Failure = fmt.Sprintf("Cannot decode the %s at offset %d of partition %d: %v", part.Name, r.Offset,
			r.Partition, err)
	}
	return nil
}

// show returns the key and the value for a record's page.
func (d *decoder) show(r *clientlib.Consumed, whole bool) (parts []shownPart) {
	for _, part := range schemas.Parts(r) {
		decoded := d.part(r, part)
		if decoded == nil {
			parts = append(parts, showValue(part.Name, *part.Data, whole))
			continue
		}
		shown := showPart(part.Name, decoded, whole)
		frame, _ := schema.ParseFrame(*part.Data, part.Header)
		shown.Kind, shown.Bytes, shown.Schema = "JSON", len(*part.Data), fmt.Sprint(frame.ID)
		if frame.HasGUID {
			shown.Schema = frame.GUID.String()
		}
		parts = append(parts, shown)
	}
	return parts
}
