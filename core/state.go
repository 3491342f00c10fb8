package core

import (
	"slices"

	"odradek/core/base/mask"
	"odradek/core/cluster/metadata"
	"odradek/core/cluster/quorum"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/coordinator"
	"odradek/core/record"
	"odradek/core/recording"
	"odradek/core/recording/values"
	"odradek/core/roles/shards"
	"odradek/core/roles/shareleader"
	"odradek/core/security/quota"
)

// The state of a core is plain data, so it can be serialized between two Steps and restored in another process. If a
// component stores a function, or an interface value of a type that is not listed here, every simulator run fails.

var stateTypes = &values.Types{Examples: func() []any {
	return slices.Concat([]any{&Core{}, quorum.Address{}, &controller.Refused{}, []string{}},
		shards.Examples(), metadata.Examples(), recording.Examples())
}}

func stateGraph() *values.Graph[Core] {
	return &values.Graph[Core]{Fixed: slices.Concat(config.Tables(), shards.Tables()), Types: stateTypes}
}

// AppendState serializes the state of the core, with the same masking as its events. It fails early with
// values.ErrTooLarge if the result would exceed most bytes.
func (c *Core) AppendState(dst []byte, m *mask.Masks, most int) ([]byte, error) {
	return stateGraph().Append(dst, c, slices.Concat(recording.Rules(m), shards.Masks(m), shareleader.Masks(),
		metadata.Masks(func(b []byte) []byte { return recording.MaskMetadata(m, b) }), []mask.Rule{
			mask.Of(func(w *quota.Who) { w.User = m.User(w.User) }),
			mask.Of(func(x *controller.TokenIndex) { *x = controller.TokenIndex{} }), // rebuilt from the metadata image
			mask.Of(func(o *coordinator.Out) { *o = coordinator.Out{} }),             // scratch space
			mask.Of(func(b *record.Builder) { *b = record.Builder{} }),               // scratch space
			mask.Of(func(b *record.Batch) {
				if !b.Control() {
					b.Data = m.Zeros(b.Data)
				}
			}),
			mask.Keep[contract.Store](), // the quorum's state
		}), most)
}

// Restore creates a core from the output of AppendState. It returns values.ErrOtherProgram if the writer's core had
// different types.
func Restore(state []byte) (*Core, error) { return stateGraph().Read(state) }
