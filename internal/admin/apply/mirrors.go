package apply

import (
	"context"
	"errors"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/internal/admin/apply/plan"
	"odradek/internal/services/mirroring"
	"odradek/internal/services/mirroring/host"
)

// readMirrors reads the mirrors and their read-only topics. It ignores the error if the cluster does not support
// mirrors. Unless required is set, it also ignores an authorization error.
func (c *Cluster) readMirrors(ctx context.Context, state plan.State, required bool) error {
	all, err := host.Describe(ctx, c.Client, "", c.Timeout)
	for _, m := range all {
		state.Mirrors[m.Name] = m.Spec
		for _, t := range m.Topics {
			if t.ReadOnly {
				state.ReadOnly[t.Name] = m.Name
			}
		}
	}
	if errors.Is(err, proto.ErrUnsupported) || !required && clientlib.Code(err) == errcode.ClusterAuthorizationFailed {
		return nil
	}
	return err
}

// alterMirrors creates, alters or deletes mirrors.
func (c *Cluster) alterMirrors(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
	rejected := rejections{}
	for _, change := range changes {
		rejected[change.Name] = host.Run(ctx, c.Client, nil, mirroring.Options{}, func(s *mirroring.Session) error {
			switch change.Action {
			case plan.Create:
				return mirroring.Create(s, change.Name, change.Mirror, host.NewProbe(), validate)
			case plan.Delete:
				return mirroring.Change(s, change.Name, mirror.Delete, validate)
			}
			old, err := mirroring.Describe(s, change.Name)
			if err != nil {
				return err
			}
			return mirroring.Alter(s, old[0], change.Mirror, host.NewProbe(), validate)
		})
	}
	return rejected, ctx.Err()
}
