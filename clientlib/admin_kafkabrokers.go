package clientlib

import (
	"context"
	"errors"
	"slices"

	"odradek/clientlib/proto"
)

// HasKafkaBrokers reports whether the cluster has a broker that is not Odradek's.
func (a *Admin) HasKafkaBrokers(ctx context.Context) (bool, error) {
	brokers, known, err := a.registeredAt(ctx, proto.Any())
	if err != nil && !errors.Is(err, proto.ErrUnsupported) {
		return false, err
	}
	return !known || slices.ContainsFunc(brokers, func(r Registered) bool { return r.Kafka }), nil
}
