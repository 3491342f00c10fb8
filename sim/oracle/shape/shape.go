// Package shape checks the structural rules that apply to the responses of all request types. Start reading at
// Mismatch.
package shape

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Asked returns the partitions for which the response to a request must have a result, or nil if the request names
// none by topic name.
func Asked(req kmsg.Request) []string {
	switch kmsg.Key(req.Key()) {
	case kmsg.ListPartitionReassignments, kmsg.Fetch: // these list only the partitions with something to report
		return nil
	}
	if int(req.Key()) < len(lacksTopics) && lacksTopics[req.Key()] {
		return nil
	}
	return partitionsOf(reflect.ValueOf(req).Elem())
}

// lacksTopics marks the API keys whose request has no Topics field. Searching a struct for a missing field is slow.
var lacksTopics = func() (table [kmsg.MaxKey + 1]bool) {
	for key := range table {
		if req := kmsg.RequestForKey(int16(key)); req != nil {
			table[key] = !reflect.ValueOf(req).Elem().FieldByName("Topics").IsValid()
		}
	}
	return table
}()

// Mismatch describes how the partitions of a response differ from those that were asked for, or returns "". A
// response with a top-level error needs no partitions.
func Mismatch(asked []string, resp kmsg.Response) string {
	if len(asked) == 0 {
		return ""
	}
	body := reflect.ValueOf(resp).Elem()
	code := body.FieldByName("ErrorCode")
	if code.IsValid() && code.Int() != 0 || !body.FieldByName("Topics").IsValid() {
		return ""
	}
	if got := partitionsOf(body); !slices.Equal(got, asked) {
		return fmt.Sprintf("results for the partitions %v, expected %v", got, asked)
	}
	return ""
}

// partitionsOf returns the distinct, sorted partitions of a message that has Topics[].Partitions[].
func partitionsOf(message reflect.Value) (list []string) {
	topics := message.FieldByName("Topics")
	if topics.Kind() != reflect.Slice || topics.Type().Elem().Kind() != reflect.Struct {
		return nil
	}
	for i := range topics.Len() {
		name, partitions := topics.Index(i).FieldByName("Topic"), topics.Index(i).FieldByName("Partitions")
		if name.Kind() != reflect.String || name.Len() == 0 || partitions.Kind() != reflect.Slice {
			return nil
		}
		for j := range partitions.Len() {
			p := partitions.Index(j)
			if p.Kind() == reflect.Struct {
				p = p.FieldByName("Partition")
			}
			if p.CanInt() {
				list = append(list, name.String()+"-"+strconv.FormatInt(p.Int(), 10))
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
