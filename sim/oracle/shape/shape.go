// Package shape checks the structural rules that apply to the responses of all request types. Start reading at
// Mismatch.
package shape

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// Asked returns the partitions for which the response to a request must have a result, or nil if the request names
// none by topic name.
func Asked(req kmsg.Request) []string {
	switch kmsg.Key(req.Key()) {
	case kmsg.ListPartitionReassignments, kmsg.Fetch: // these list only the partitions with something to report
		return nil
	}
	return partitionsOf(reflect.ValueOf(req).Elem())
}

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

// Unnamed describes a response whose results are not for the entities or resources that its request named, or returns
// "".
func Unnamed(req kmsg.Request, resp kmsg.Response) string {
	for _, path := range [][2]string{{"Entries", "Entity"}, {"Resources", "ResourceName"}} {
		asked, got := namesIn(req, path), namesIn(resp, path)
		if asked != nil && got != nil && !slices.Equal(got, asked) {
			return fmt.Sprintf("results for %v, expected %v", got, asked)
		}
	}
	return ""
}

// namesIn returns the sorted values of one field in the entries of a message's list.
func namesIn(message any, path [2]string) (names []string) {
	list := reflect.ValueOf(message).Elem().FieldByName(path[0])
	for i := 0; list.Kind() == reflect.Slice && list.Type().Elem().Kind() == reflect.Struct && i < list.Len(); i++ {
		if name := list.Index(i).FieldByName(path[1]); name.IsValid() {
			text, _ := json.Marshal(name.Interface()) // a message has only strings, numbers and lists
			names = append(names, string(text))
		}
	}
	slices.Sort(names)
	return names
}

// Duplicate describes a list in a response that has the same entry twice, or returns "".
func Duplicate(resp kmsg.Response) string {
	switch kmsg.Key(resp.Key()) {
	case kmsg.CreateACLs, kmsg.DeleteACLs: // only their position identifies a result
		return ""
	}
	if path := duplicateIn(reflect.ValueOf(resp)); path != "" {
		return "the same entry twice in " + path
	}
	return ""
}

// Unexplained describes a response that has a top-level error code but lacks the message that a user needs to
// understand it. It returns "" for any other response.
func Unexplained(resp kmsg.Response) string {
	body := reflect.ValueOf(resp).Elem()
	code, message := body.FieldByName("ErrorCode"), body.FieldByName("ErrorMessage")
	if !code.IsValid() || message.Kind() != reflect.Pointer || !resp.IsFlexible() { // old versions have no message
		return ""
	}
	switch c := errcode.Code(code.Int()); c {
	case errcode.InvalidRequest, errcode.UnsupportedVersion, errcode.DuplicateVoter, errcode.VoterNotFound:
		if message.IsNil() || message.Elem().Len() == 0 {
			return fmt.Sprintf("the error %v without a message", c)
		}
	}
	return ""
}

// duplicateIn returns the path of a list with two equal entries, or "".
func duplicateIn(v reflect.Value) string {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() {
				if path := duplicateIn(v.Field(i)); path != "" {
					return "." + field.Name + path
				}
			}
		}
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			for j := range i {
				if reflect.DeepEqual(v.Index(j).Interface(), v.Index(i).Interface()) {
					return fmt.Sprintf("[%d]", i)
				}
			}
			if path := duplicateIn(v.Index(i)); path != "" {
				return fmt.Sprintf("[%d]%s", i, path)
			}
		}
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
