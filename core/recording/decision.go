package recording

import (
	"slices"
	"strings"

	"odradek/core/api"
	"odradek/core/base/mask"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/recording/values"
	"odradek/core/stream"
)

// Decision holds the outputs of one Step that a replay must reproduce.
type Decision struct {
	Metadata []image.Record // the appended metadata records
	Calls    []contract.Call
	Replies  []contract.Reply
	Notes    []contract.Note
	Halts    []contract.Halt
	Disk     []contract.DiskOp
	Stores   []contract.Store
	Jobs     []contract.Job
}

// Mark holds the number of outputs of each kind before a Step.
type Mark struct{ disk, stores, jobs, replies, calls, notes, halts int }

// MarkOf returns the Mark for the current outputs.
func MarkOf(fx *contract.Effects) Mark {
	return Mark{len(fx.Disk), len(fx.Stores), len(fx.Jobs), len(fx.Replies), len(fx.Calls), len(fx.Notes), len(fx.Halts)}
}

// take sets d to the outputs that follow a mark. All fields except Disk and Metadata alias fx.
func (d *Decision) take(fx *contract.Effects, from Mark) {
	clear(d.Disk)
	*d = Decision{Calls: fx.Calls[from.calls:], Replies: fx.Replies[from.replies:], Notes: fx.Notes[from.notes:],
		Halts: fx.Halts[from.halts:], Disk: append(d.Disk[:0], fx.Disk[from.disk:]...),
		Stores: fx.Stores[from.stores:], Jobs: fx.Jobs[from.jobs:]}
	for i := range d.Disk {
		b := &d.Disk[i].Batch
		if d.Disk[i].Stream == stream.Metadata && b.Data != nil && !b.Control() {
			d.Metadata = AppendRecords(d.Metadata, b)
		}
		b.Data, b.CRC = nil, 0 // masked data has a different CRC
		// Earlier releases do not record these hints.
		d.Disk[i].Deferrable, d.Disk[i].Silent = false, false
	}
}

// AppendRecords decodes a batch of the metadata log, and skips records that it cannot parse.
func AppendRecords(dst []image.Record, b *record.Batch) []image.Record {
	for it := b.Records(nil, nil); it.Next(); {
		if r, _, err := image.ParseRecord(it.Record.Value); err == nil {
			dst = append(dst, r)
		}
	}
	return dst
}

// sum returns a seven-bit checksum of the outputs of a Step. It runs for every Step, so it covers only a few fields. It
// must not change, because releases compare their checksums.
func sum(fx *contract.Effects, from Mark) byte {
	h := uint64(0)
	add := func(n int64) { h = (h ^ uint64(n)) * 0x9e3779b97f4a7c15 }
	add(int64(len(fx.Disk) - from.disk))
	add(int64(len(fx.Stores) - from.stores))
	add(int64(len(fx.Jobs) - from.jobs))
	add(int64(len(fx.Replies) - from.replies))
	add(int64(len(fx.Calls) - from.calls))
	add(int64(len(fx.Halts) - from.halts))
	for i := from.disk; i < len(fx.Disk); i++ {
		add(int64(fx.Disk[i].Kind))
		add(int64(fx.Disk[i].Batch.BaseOffset))
	}
	for i := from.replies; i < len(fx.Replies); i++ {
		r := &fx.Replies[i]
		add(int64(r.Correlation))
		for j := 0; r.Produce != nil && j < len(r.Produce.Partitions); j++ {
			add(int64(r.Produce.Partitions[j].Err))
		}
	}
	return byte(h >> 57)
}

// Sum returns the checksum of the outputs of one Step.
func Sum(fx *contract.Effects) byte { return sum(fx, Mark{}) }

// isRare reports whether a Step had uncommon outputs. Those are recorded in full, because they provide a timeline
// without a replay and are where releases most often differ.
func isRare(fx *contract.Effects, from Mark) bool {
	if len(fx.Notes) > from.notes || len(fx.Halts) > from.halts {
		return true
	}
	for i := from.calls; i < len(fx.Calls); i++ {
		if c := &fx.Calls[i]; c.Lane <= contract.LaneForward && api.Key(c.Body.Key()) != api.Fetch {
			return true
		}
	}
	for i := from.disk; i < len(fx.Disk); i++ {
		if fx.Disk[i].Stream == stream.Metadata {
			return true
		}
	}
	return false
}

// setsSecret reports whether a logged list of the form "name=value,..." sets a secret property.
func setsSecret(list string) bool {
	return slices.ContainsFunc(strings.Split(list, ","), func(part string) bool {
		name, _, named := strings.Cut(part, "=")
		return named && config.Secret(name)
	})
}

// decisionRules returns Rules, plus the rules for types that occur only in outputs.
func decisionRules(m *mask.Masks) []mask.Rule {
	return append(Rules(m), mask.Of(func(kv *contract.KeyValue) {
		if m.Blank && kv.Key == "set" && setsSecret(kv.Value) {
			kv.Value = mask.Text(kv.Value)
		}
		if !m.Blank {
			kv.Value = config.MaskValue(m, kv.Key, kv.Value)
		}
	}))
}

// Comparer compares decisions. The zero value is ready to use.
type Comparer struct {
	form       values.Form[Decision]
	encoders   [2]*values.Encoder // with and without user names
	decoders   [2]*values.Decoder
	one, other Decision
}

// blankMasked returns a decision as it would be read back from a recording.
func (c *Comparer) blankMasked(d *Decision, users bool) *Decision {
	i := slices.Index([]bool{true, false}, users)
	if c.encoders[i] == nil {
		m := mask.New([32]byte{}, users)
		m.Blank = true
		c.encoders[i], c.decoders[i] = values.NewEncoder(decisionRules(m)), values.NewDecoder(types)
	}
	e, out := c.encoders[i], new(Decision)
	e.Bytes = e.Bytes[:0]
	c.form.Write(e, 0, d)
	c.decoders[i].Bytes = e.Bytes
	if err := c.form.Read(c.decoders[i], out); err != nil {
		panic("invariant: cannot decode an encoded decision: " + err.Error())
	}
	return out
}

// isKeyedByUser reports whether a field is a table of a metadata image that is sorted by user name. A replay has masked
// names, which sort differently, so such a table is not compared. The records that fill it are.
func isKeyedByUser(typ, field string) bool {
	return typ == "image.Image" && (field == "credentials" || field == "quotas")
}

// Effects returns the first difference between the outputs of a core and those of its replay, or nil.
func (c *Comparer) Effects(done, replayed *contract.Effects) *values.Difference {
	if c.form == (values.Form[Decision]{}) {
		c.form = values.FormOf[Decision]()
	}
	c.one.take(done, Mark{})
	c.other.take(replayed, Mark{})
	if c.form.Differ(&c.one, &c.other, isKeyedByUser) == nil {
		return nil
	}
	return c.form.Differ(c.blankMasked(&c.one, false), c.blankMasked(&c.other, false), isKeyedByUser)
}

// isWording reports whether a field holds the text of an error, which a release may reword.
func isWording(typ, field string) bool {
	return field == "ErrorMessage" || field == "Message" && typ == "api.ProduceResult" ||
		field == "Reason" && typ == "contract.Halt"
}

// Recorded returns the first difference between a recorded decision and the outputs of its replay, or nil. It ignores
// log events, error messages and fields that the recording release did not have.
func (c *Comparer) Recorded(r *Reader, recorded *Decision, replayed *contract.Effects) *values.Difference {
	c.form = r.forms.decision
	c.other.take(replayed, Mark{})
	ignored := func(typ, field string) bool {
		return r.decoder.Lacks(typ, field) || field == "Notes" && typ == "recording.Decision" ||
			isWording(typ, field) || isKeyedByUser(typ, field)
	}
	if c.form.Differ(recorded, &c.other, ignored) == nil {
		return nil
	}
	return c.form.Differ(recorded, c.blankMasked(&c.other, r.Head.Users), ignored)
}
