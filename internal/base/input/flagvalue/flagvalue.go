// Package flagvalue corrects how pflag reads a command line. pflag reads 010 as 8, accepts NaN, takes the next flag as
// a missing value, and reports invalid numbers without naming the accepted form.
package flagvalue

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/internal/base/input/lazyregexp"
)

var leadingZeros = lazyregexp.New(`(^|,)\s*([+-]?)0*(\d)`)

const wholeNumber = "a whole number without a unit or separators, such as 1000"

// Install wraps the numeric and boolean flags of a complete command tree.
func Install(cmd *cobra.Command) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch f.Value.Type() {
		case "int", "int16", "int32", "int64", "uint", "uint32", "uint64":
			f.Value = &scalar{f.Value, wholeNumber}
		case "float64":
			f.Value = &scalar{f.Value, "a number without a unit, such as 1000 or 0.5"}
		case "bool":
			f.Value = &scalar{f.Value, "true, false or no value"}
		case "int32Slice":
			f.Value = &list{scalar{f.Value, "comma-separated numbers, such as 0,1,2"}, f.Value.(pflag.SliceValue)}
		}
	})
	for _, sub := range cmd.Commands() {
		Install(sub)
	}
}

type scalar struct {
	pflag.Value
	expected string
}

type list struct {
	scalar
	pflag.SliceValue
}

func (v *scalar) Set(text string) error {
	err := v.Value.Set(leadingZeros().ReplaceAllString(strings.TrimSpace(text), "$1$2$3"))
	switch {
	case errors.Is(err, strconv.ErrRange):
		return fmt.Errorf("the number is out of range: expected a value that fits %s", v.Type())
	case err != nil || v.String() == "NaN":
		return errors.New("expected " + v.expected)
	}
	return nil
}

// CheckPlacement returns an error if a flag has taken another flag as its value, or if the value of a boolean flag has
// become an argument. It warns about a ~ that the shell has left in a value.
func CheckPlacement(cmd *cobra.Command, args []string) (err error) {
	if dash := cmd.ArgsLenAtDash(); dash >= 0 {
		args = args[:dash]
	}
	stray := slices.IndexFunc(args, func(arg string) bool { return arg == "true" || arg == "false" })
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if f.Value.Type() == "bool" && stray >= 0 {
			err = fmt.Errorf("%s would be read as a name: write --%s=%[1]s, or put the name last, after --",
				args[stray], f.Name)
		}
		values := []string{f.Value.String()}
		if all, ok := f.Value.(pflag.SliceValue); ok {
			values = all.GetSlice()
		}
		for _, value := range values {
			if strings.HasPrefix(value, "~/") || strings.Contains(value, "=~/") {
				cmd.PrintErrf("odradek: warning: the ~ in --%s is not the home directory: write $HOME\n", f.Name)
			}
			name, _, _ := strings.Cut(value, "=")
			if strings.HasPrefix(name, "--") && cmd.Flags().Lookup(name[2:]) != nil {
				err = fmt.Errorf("--%s has no value before %s: write --%[1]s VALUE (check for an unset shell variable)",
					f.Name, name)
			}
		}
	})
	return err
}
