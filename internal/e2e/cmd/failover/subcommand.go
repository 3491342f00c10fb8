package failover

import (
	"context"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e failover.
var Command = harness.Command{
	Name:    "failover",
	Usage:   "BINARY [KILLS] [PARTITIONS] [RECORDS-PER-SECOND] [-timed=false]",
	Summary: "Kill leaders under load and measure the failover time",
	Help: `Kills partition leaders (SIGKILL) in a three-node cluster under load. It reports how long it takes
until all their partitions accept writes again, measured from the kill and from the commit of the
fencing record. The defaults are 10 kills, 12 partitions and 500 records per second: about a minute.

Every third killed node is also the quorum leader. An idempotent franz-go producer writes with
acks=all to partitions with three replicas. Each killed node is in sync again before the next kill.

Exit code 1: a record is missing, or a time limit was exceeded. The limits are 2 s from the kill
(median) and 500 ms from the fencing record (99th percentile).`,
	Run:   command,
	Grace: harness.Grace,
}

func command(ctx context.Context, env *harness.Env) error {
	timed := env.Flags.Bool("timed", true, "enforce the time limits; turn this off on a busy machine")
	binary, args, err := env.ParseBinary(0, 3)
	if err != nil {
		return err
	}
	kills, partitions, rate := 10, 12, 500
	if err := harness.Numbers(args, &kills, &partitions, &rate); err != nil {
		return err
	}
	if partitions < 3 {
		return harness.Usagef("PARTITIONS is %d; expected at least 3", partitions)
	}
	return harness.Verdict(run(ctx, binary, env.Dir, kills, rate, figures{partitions: partitions, timed: *timed}))
}
