package core

import (
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/coordinator"
	"odradek/core/mask"
	"odradek/core/metadata"
	"odradek/core/quorum"
	"odradek/core/quota"
	"odradek/core/record"
	"odradek/core/recording"
	"odradek/core/recording/values"
	"odradek/core/shards"
	"odradek/core/sharing"
)

// A core is data and nothing else, so it can be written down between two Steps and go on elsewhere. A
// part that keeps a function, or an interface with a type that is not listed here, fails each seed of
// the simulator.

var stateTypes = &values.Types{Examples: func() []any {
	return slices.Concat([]any{&Core{}, quorum.Address{}, &controller.Refused{}, []string{}},
		shards.Examples(), metadata.Examples(), recording.Examples())
}}

func stateGraph() *values.Graph[Core] {
	return &values.Graph[Core]{Fixed: slices.Concat(config.Tables(), shards.Tables()), Types: stateTypes}
}

// AppendState writes all that the core knows, masked as its events are. It returns
// values.ErrTooLarge, and soon, where that takes more than most bytes.
func (c *Core) AppendState(dst []byte, m *mask.Masks, most int) ([]byte, error) {
	return stateGraph().Append(dst, c, slices.Concat(recording.Rules(m), shards.Masks(m), sharing.Masks(),
		metadata.Masks(func(b []byte) []byte { return recording.MaskMetadata(m, b) }), []mask.Rule{
			mask.Of(func(w *quota.Who) { w.User = m.User(w.User) }),
			mask.Of(func(x *controller.TokenIndex) { *x = controller.TokenIndex{} }), // made again of the image
			mask.Of(func(o *coordinator.Out) { *o = coordinator.Out{} }),             // of a call that is over
			mask.Of(func(b *record.Builder) { *b = record.Builder{} }),               // likewise
			mask.Of(func(b *record.Batch) {
				if !b.Control() {
					b.Data = m.Zeros(b.Data)
				}
			}),
			mask.Keep[contract.Store](), // the quorum's state
		}), most)
}

// Restore makes a core of what AppendState has written. Its error is values.ErrOtherProgram where that
// was a program whose core has other types.
func Restore(state []byte) (*Core, error) { return stateGraph().Read(state) }
