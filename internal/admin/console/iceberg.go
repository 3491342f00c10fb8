package console

import (
	"context"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/internal/services/iceberg/manage"
)

// tableRow is the state of a topic's Iceberg table.
type tableRow struct {
	manage.Status
	Through time.Time // zero: unknown
}

// tableOf returns nil if the topic's configs enable no table.
func (s *session) tableOf(ctx context.Context, topic string, configs []clientlib.ConfigEntry) *tableRow {
	if !slices.ContainsFunc(configs, func(e clientlib.ConfigEntry) bool {
		return e.Name == config.IcebergModeKey && e.Value != nil && *e.Value != "off"
	}) {
		return nil
	}
	ctx, cancel := s.admin().WithTimeout(ctx, 2*brokerTimeout)
	defer cancel()
	row := &tableRow{Status: manage.Status{State: "unknown"}}
	if list, err := manage.Describe(ctx, s.client, topic); len(list) == 1 {
		row.Status = list[0]
	} else if err != nil {
		row.Reason = err.Error()
	}
	if row.CompleteThrough != nil {
		row.Through = time.UnixMilli(*row.CompleteThrough)
	}
	return row
}
