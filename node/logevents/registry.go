package logevents

import "log/slog"

var registryEvents = []Event{
	{Msg: "schema-registry-disabled", Level: slog.LevelWarn, Fields: "reason",
		Description: "the default schema registry could not start; the broker runs without it",
		Action:      "Set `schema.registry.listener` to a free address, or to an empty value to disable the registry."},
	{Msg: "schemas-unavailable", Level: slog.LevelWarn, Fields: "topic reason",
		Description: "the node cannot read the schemas topic; it serves only lookups of schemas that it already knows",
		Action:      "Check that the topic has a leader, and that the node's own principal may read it."},
	{Msg: "schemas-reloading", Level: slog.LevelWarn, Fields: "topic reason",
		Description: "the schemas topic no longer matches the node's copy, so the node reads it from the start",
		Action:      "After a restore or an unclean election, import the lost schemas with their original IDs."},
	{Msg: "schema-ids-skipped", Level: slog.LevelWarn, Fields: "next",
		Description: "the registry continues at a higher ID, because a restore or a truncation may have lost schemas",
		Action:      "Import any lost schemas with their original IDs. If you only moved the data, do nothing."},
	{Msg: "schema-record-skipped", Level: slog.LevelWarn, Fields: "topic offset reason",
		Description: "the schema registry skipped a record that it cannot read",
		Action:      "Inspect the record with `odradek consume`, and check that only registries write to the topic."},
	{Msg: "schema-id-conflict", Level: slog.LevelWarn, Fields: "topic offset reason",
		Description: "two schemas in the topic have the same ID; the registry serves the first one for that ID",
		Action:      "Delete the second version permanently and register it again to give it a new ID."},
	{Msg: "schema-ids-not-recorded", Level: slog.LevelWarn, Fields: "reason",
		Description: "the broker could not record the latest schema IDs in the cluster's metadata, so they could be " +
			"reused if the schemas topic loses them",
		Action: "Check that the controller is available, and that the node's own principal is a super user. The next " +
			"registration records them."},
	{Msg: "schema-request-failed", Level: slog.LevelError, Fields: "reason where",
		Description: "a schema registry request failed because of a bug; other requests are not affected",
		Action:      "Report the bug with this log line."},
	{Msg: "http-authentication-failed", Level: slog.LevelWarn, Fields: "listener user host reason",
		Description: "authentication failed on an HTTP listener",
		Action:      "Check the credentials of the client whose address is in the `host` field."},
	{Msg: "http-credentials-unencrypted", Level: slog.LevelWarn, Fields: "listener hint",
		Description: "an HTTP listener accepts passwords and tokens from the network without TLS",
		Action:      "Enable TLS with the property in the `hint` field."},
	{Msg: "http-connection-failed", Level: slog.LevelWarn, Fields: "listener reason",
		Description: "a connection to an HTTP listener failed, for example during the TLS handshake",
		Action:      "Check that the client uses `https` and trusts the node's certificate."},
}
