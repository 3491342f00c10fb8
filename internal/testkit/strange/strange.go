// Package strange generates random sequences of requests for tests. Each request is well-formed, but no real client
// would send them in this order. The generator fills the fields of any request from tables of plausible values, and
// reuses names, IDs and epochs from earlier responses. As a result, members rejoin with another member's ID, producers
// use each other's epochs, and sessions of closed connections reappear. Start reading at Generator.Request.
package strange

import (
	"math/rand/v2"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/record"
)

// Generator generates requests. The same seed and the same responses give the same requests.
type Generator struct {
	rng    *rand.Rand
	keys   []api.Range
	topics []string
	known  map[string][]reflect.Value // values from responses, by field name
}

// maxKnown is how many values are remembered per field. A new value evicts a random one.
const maxKnown = 12

// New returns a Generator of requests with the given API keys.
func New(seed uint64, keys []api.Range) *Generator {
	return &Generator{rng: rand.New(rand.NewPCG(seed, 7)), keys: keys, topics: []string{"a", "b", "c", "new"},
		known: map[string][]reflect.Value{}}
}

// Request returns the next request.
func (d *Generator) Request() kmsg.Request {
	row := d.keys[d.rng.IntN(len(d.keys))]
	req := kmsg.RequestForKey(int16(row.Key))
	lowest := max(row.Min, row.Refused)
	req.SetVersion(lowest + int16(d.rng.IntN(int(row.Max-lowest)+1)))
	d.fill(reflect.ValueOf(req).Elem(), "", kmsg.NameForKey(int16(row.Key)))
	if p, ok := req.(*kmsg.ProduceRequest); ok && p.Acks == 0 {
		p.Acks = 1 // With acks=0, a test could not detect a lost response.
	}
	return req
}

// Learn remembers values from a response for use in later requests.
func (d *Generator) Learn(resp kmsg.Response) { d.learn(reflect.ValueOf(resp).Elem(), "") }

// pickOne picks one of its arguments with equal probability.
func pickOne[T any](d *Generator, of ...T) T { return of[d.rng.IntN(len(of))] }

func (d *Generator) fill(v reflect.Value, name, key string) {
	if known := d.known[name]; len(known) > 0 && d.rng.IntN(3) > 0 {
		if k := known[d.rng.IntN(len(known))]; k.Type().ConvertibleTo(v.Type()) && k.Kind() == v.Kind() {
			v.Set(k.Convert(v.Type()))
			return
		}
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.Name != "Version" && f.Name != "UnknownTags" {
				d.fill(v.Field(i), f.Name, key)
			}
		}
	case reflect.Pointer:
		if d.rng.IntN(3) > 0 {
			v.Set(reflect.New(v.Type().Elem()))
			d.fill(v.Elem(), name, key)
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			v.SetBytes(d.bytes(name))
			return
		}
		n := pickOne(d, 0, 1, 1, 1, 1, 2, 3)
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			d.fill(v.Index(i), name, key)
		}
	case reflect.Array:
		if d.rng.IntN(4) == 0 {
			reflect.Copy(v, reflect.ValueOf([]byte{15: byte(d.rng.IntN(4))}))
		}
	case reflect.String:
		v.SetString(d.text(name))
	case reflect.Bool:
		v.SetBool(d.rng.IntN(2) == 0)
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		if n := d.number(name, key); !v.OverflowInt(n) {
			v.SetInt(n)
		}
	}
}

// stringCandidates are the candidate values of string fields, by field name.
var stringCandidates = map[string][]string{
	"Group": {"g", "h", "i"}, "Groups": {"g", "h", "i", "s"},
	"CoordinatorKey": {"g", "x"}, "CoordinatorKeys": {"g", "x"},
	"GroupID": {"s", "s", "t", "g"}, "GroupIDs": {"s", "t", "g"},
	"TransactionalID": {"x", "y"}, "TransactionalIDs": {"x", "y"}, "InstanceID": {"one", "two"},
	"ProtocolType": {"consumer", "connect"}, "Protocol": {"range", "uniform"}, "Name": {"range", "uniform", "retention.ms", "cleanup.policy", "segment.ms"},
	"ServerAssignor": {"range", "uniform"}, "SubscribedTopicRegex": {"a|b", ".*", "new.*", "["},
	"ResourceName": {"a", "b", "1", ""}, "Value": {"1", "60000", "compact", "delete", "compact,delete"}, "RackID": {"r1", "r2"},
	"StatesFilter": {"Stable", "empty"}, "TypesFilter": {"classic", "consumer"}, "Principal": {"User:a", "User:*"}, "Host": {"*"},
	"TransactionalIDPattern": {"x.*", "("}, "Feature": {"group.version", "transaction.version"},
}

func (d *Generator) text(name string) string {
	switch {
	case d.rng.IntN(30) == 0:
		return pickOne(d, "", "é", strings.Repeat("l", 300), "_", "-")
	case stringCandidates[name] != nil:
		return pickOne(d, stringCandidates[name]...)
	case strings.Contains(name, "Topic"):
		return pickOne(d, d.topics...)
	case name == "MemberID" && d.rng.IntN(2) == 0:
		return ""
	}
	return pickOne(d, "a", "m1", "m2", "")
}

// intCandidates are the candidate values of integer fields, by field name. They keep timeouts short and sizes small.
var intCandidates = map[string][]int64{
	"TimeoutMillis": {0, 200, 1000}, "TimeoutMs": {0, 200, 1000}, "MaxWaitMillis": {0, 50}, "MaxBytes": {1, 1 << 20}, "PartitionMaxBytes": {1, 1 << 20},
	"SessionTimeoutMillis": {6000, 10000}, "RebalanceTimeoutMillis": {50, 200}, "TransactionTimeoutMillis": {1000, 60000},
	"NumPartitions": {-1, 1, 2}, "ReplicationFactor": {-1, 1}, "Count": {2, 3, 5}, "Acks": {-1, 1, 1}, "ReplicaID": {-1}, "SessionEpoch": {-1, 0, 1, 2},
	"Timestamp": {-1, -2, -3, -4, 0}, "ResourceType": {2, 4, 32}, "ConfigType": {0, 1, 2}, "CoordinatorType": {0, 1}, "RetentionTimeMillis": {-1, 1000},
	"MemberEpoch": {-2, -1, 0, 0, 1, 2}, "Generation": {-1, 0, 1, 2}, "ProducerEpoch": {-1, 0, 1, 2}, "ProducerID": {-1, 0, 1, 1000},
	"ShareSessionEpoch": {-1, 0, 0, 1, 1, 2}, "ShareAcquireMode": {0, 1}, "AcknowledgeTypes": {0, 1, 1, 2, 3, 4},
	"MaxRecords": {0, 1, 5, 500}, "StateEpoch": {-1, 1, 2, 3},
	"Partition": {0, 0, 1, 2, 7}, "Partitions": {0, 0, 1, 2, 7}, "BrokerID": {1, 2}, "ElectionType": {0, 1}, "Op": {0, 1, 2, 3}, "KeyType": {0, 1},
}

func (d *Generator) number(name, key string) int64 {
	switch {
	case d.rng.IntN(40) == 0 && !strings.Contains(name, "Millis") && !strings.Contains(name, "NumPartitions") && name != "Count":
		return pickOne(d, int64(-5), 1<<15-1, 1<<31-1, 1<<62)
	case intCandidates[name] != nil:
		return pickOne(d, intCandidates[name]...)
	case strings.Contains(name, "Offset"):
		return pickOne(d, int64(-1), 0, 1, 5)
	case strings.Contains(name, "Epoch"):
		return pickOne(d, int64(-1), 0, 1)
	}
	return pickOne(d, int64(-1), 0, 1, 2, 3)
}

// bytes returns a record batch, a subscription or assignment of the classic group protocol, or arbitrary bytes,
// depending on the field name.
func (d *Generator) bytes(name string) []byte {
	switch name {
	case "Records":
		return d.batch()
	case "Metadata", "ProtocolMetadata":
		return (&kmsg.ConsumerMemberMetadata{Version: pickOne(d, int16(0), 1, 3),
			Topics: []string{pickOne(d, d.topics...), pickOne(d, d.topics...)}}).AppendTo(nil)
	case "MemberAssignment", "Assignment":
		a := &kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: pickOne(d,
			d.topics...), Partitions: []int32{0, 1}}}}
		return a.AppendTo(nil)
	}
	return pickOne(d, nil, []byte{}, []byte{0}, []byte("n,,n=a,r=b"), []byte{0, 1, 0xff, 0xff})
}

func (d *Generator) batch() []byte {
	spec := record.PlainSpec(0)
	if d.rng.IntN(2) == 0 {
		var id int64
		var epoch int16
		d.fill(reflect.ValueOf(&id).Elem(), "ProducerID", "")
		d.fill(reflect.ValueOf(&epoch).Elem(), "ProducerEpoch", "")
		if id >= 0 && epoch >= 0 {
			spec.ProducerID, spec.ProducerEpoch, spec.BaseSequence = record.ProducerID(id), epoch, int32(d.rng.IntN(3))
			spec.Attributes = pickOne(d, 0, record.AttrTransactional)
		}
	}
	var b record.Builder
	b.Reset(spec)
	for range pickOne(d, 1, 1, 2, 5) {
		b.Append(record.UnixMillis(1_700_000_000_000+d.rng.Int64N(1000)), []byte(pickOne(d, "k", "l")), []byte("value"),
			nil)
	}
	batch, err := b.Build(nil)
	if err != nil {
		return nil
	}
	return batch.Data
}

// learnedFields lists the response fields that also occur in requests.
var learnedFields = map[string]bool{"MemberID": true, "MemberEpoch": true, "Generation": true, "ProducerID": true,
	"ProducerEpoch": true, "TopicID": true, "SessionID": true, "LeaderEpoch": true,
	"BrokerEpoch": true, "InstanceID": true, "LeaderID": true}

func (d *Generator) learn(v reflect.Value, name string) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.Name != "UnknownTags" {
				d.learn(v.Field(i), f.Name)
			}
		}
	case reflect.Pointer:
		if !v.IsNil() {
			d.learn(v.Elem(), name)
		}
	case reflect.Slice:
		for i := 0; i < min(v.Len(), 8) && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			d.learn(v.Index(i), name)
		}
	default:
		if !learnedFields[name] || v.IsZero() {
			return
		}
		kept := reflect.New(v.Type()).Elem()
		kept.Set(v)
		if list := d.known[name]; len(list) < maxKnown {
			d.known[name] = append(list, kept)
		} else {
			list[d.rng.IntN(len(list))] = kept
		}
	}
}
