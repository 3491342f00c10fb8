// Command bridge is the simulator with a released main in it. scripts/releases builds it in the module
// "released", which has the sources of that main; the go command passes this folder over.
package main

import (
	"errors"
	"fmt"
	"os"

	"odradek/sim/cli"
)

// commit is the release's; the script sets it.
var commit string

func main() {
	if len(os.Args) < 2 || os.Args[1] != "sim" {
		fmt.Fprintf(os.Stderr, "usage: %s sim --profile upgrade [--seed N | --seeds A-B]\n", os.Args[0])
		os.Exit(2)
	}
	cmd := cli.CommandWith(newRelease())
	cmd.SetArgs(os.Args[2:])
	cmd.SilenceUsage, cmd.SilenceErrors = true, true
	err := cmd.Execute()
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, err)
	var coded interface{ ExitCode() int }
	if errors.As(err, &coded) {
		os.Exit(coded.ExitCode())
	}
	os.Exit(1)
}
