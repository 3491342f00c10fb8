package kafkaclasses

import (
	"context"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e kafka-classes.
var Command = harness.Command{
	Name:    "kafka-classes",
	Summary: "Build the class archive that halves Apache Kafka's start time",
	Help: `Writes the verified classes of Apache Kafka's broker and clients into a class data sharing archive
next to the jars. The other subcommands and the tests use the archive if it exists. This subcommand
does nothing if the archive exists already.

Exit code 3: Kafka's jars are not available.`,
	Run: command,
}

func command(ctx context.Context, env *harness.Env) error {
	if _, err := env.Parse(0, 0); err != nil {
		return err
	}
	classpath, err := env.Classpath(ctx)
	if err != nil {
		return err
	}
	return Write(classpath, env.Dir)
}
