package pictures

import (
	"context"

	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e pictures.
var Command = harness.Command{
	Name:    "pictures",
	Usage:   "DIR ADDRESS PATH...",
	Summary: "Take screenshots of console pages",
	Help: `Saves screenshots of the console pages at ADDRESS into DIR: wide and narrow, light and dark. It
reports the elements that are wider than the window. It needs Chromium.

Example: scripts/e2e pictures out http://127.0.0.1:9644 /topics /groups`,
	Run:   command,
	Grace: harness.Grace,
}

func command(ctx context.Context, env *harness.Env) error {
	args, err := env.Parse(3, harness.Many)
	if err != nil {
		return err
	}
	return run(ctx, env.Path(args[0]), args[1], args[2:])
}
