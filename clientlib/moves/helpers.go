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

func comparePartitions(a, b partition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

func without[T comparable](all, some []T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(item T) bool { return slices.Contains(some, item) })
}

func sameSet(a, b []int32) bool { return len(a) == len(b) && len(without(a, b)) == 0 }

// splitList splits the value of a list config.
func splitList(value string) (out []string) {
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

// flatten returns the individual errors within joined errors.
func flatten(err error) (out []error) {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		if err != nil {
			out = append(out, err)
		}
		return out
	}
	for _, item := range joined.Unwrap() {
		out = append(out, flatten(item)...)
	}
	return out
}

// maxReportedErrors limits the errors reported for one request, which can have one for each partition.
const maxReportedErrors = 10

// withoutCodes removes the errors with the given codes from joined errors, and replaces those beyond maxReportedErrors
// with a count.
func withoutCodes(err error, codes ...errcode.Code) error {
	left := slices.DeleteFunc(flatten(err), func(e error) bool { return slices.Contains(codes, clientlib.Code(e)) })
	if n := len(left); n > maxReportedErrors {
		left = append(left[:maxReportedErrors], fmt.Errorf("and %d more", n-maxReportedErrors))
	}
	return errors.Join(left...)
}
