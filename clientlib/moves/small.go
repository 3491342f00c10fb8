package moves

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/core/errcode"
)

func byName(a, b partition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

func without[T comparable](all, some []T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return slices.Contains(some, one) })
}

func sameSet(a, b []int32) bool { return len(a) == len(b) && len(without(a, b)) == 0 }

// items are those of a configuration whose value is a list.
func items(value string) (out []string) {
	for item := range strings.SplitSeq(value, ",") {
		if item = strings.TrimSpace(item); item != "" {
			out = append(out, item)
		}
	}
	return out
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// each takes joined errors apart.
func each(err error) (out []error) {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		if err != nil {
			out = append(out, err)
		}
		return out
	}
	for _, one := range joined.Unwrap() {
		out = append(out, each(one)...)
	}
	return out
}

// errorsTold is how many errors of one request are told: there may be one for each partition.
const errorsTold = 10

// but leaves refusals with some codes out of joined errors, and counts those beyond the first few.
func but(err error, codes ...errcode.Code) error {
	left := slices.DeleteFunc(each(err), func(e error) bool { return slices.Contains(codes, clientlib.Code(e)) })
	if n := len(left); n > errorsTold {
		left = append(left[:errorsTold], fmt.Errorf("and %d more", n-errorsTold))
	}
	return errors.Join(left...)
}
