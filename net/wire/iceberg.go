package wire

import (
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/icebergmsg"
)

// icebergAPIs returns the requests that a listener serves for Iceberg tables.
func icebergAPIs(control bool, env *Env) []api.Range {
	if control || env == nil || !env.Iceberg {
		return nil
	}
	return api.IcebergServed
}

// isTableWriter reports whether a broker sent a request to read a topic for its Iceberg table. Quotas do not apply to
// it, because the records that a throttled writer lacks would fill the disks.
func (c *Conn) isTableWriter(env *Env, r *contract.Request) bool {
	switch r.Key {
	case api.Fetch, api.ListOffsets, api.Metadata, api.OffsetForLeaderEpoch, api.DescribeConfigs, api.DescribeQuorum,
		api.ApiVersions:
		return env.Iceberg && r.ClientID == icebergmsg.ClientID && c.mayActAsNode(env)
	}
	return false
}
