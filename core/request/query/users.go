package query

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// DescribeUserSCRAM returns the mechanisms and iteration counts of the users' SCRAM credentials. An empty list selects
// all users.
func DescribeUserSCRAM(v *View, req *kmsg.DescribeUserSCRAMCredentialsRequest) *kmsg.DescribeUserSCRAMCredentialsResponse {
	response := req.ResponseKind().(*kmsg.DescribeUserSCRAMCredentialsResponse)
	var names []string
	for _, u := range req.Users {
		names = append(names, u.Name)
	}
	found := map[string][]kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo{}
	for c := range v.Image.ScramCredentials() {
		info := kmsg.NewDescribeUserSCRAMCredentialsResponseResultCredentialInfo()
		info.Mechanism, info.Iterations = c.Mechanism, c.Iterations
		if found[c.Name] = append(found[c.Name], info); len(req.Users) == 0 && !slices.Contains(names, c.Name) {
			names = append(names, c.Name)
		}
	}
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			continue
		}
		out := kmsg.NewDescribeUserSCRAMCredentialsResponseResult()
		out.User, out.CredentialInfos = name, found[name]
		switch {
		case len(req.Users) > 0 && slices.Contains(names[i+1:], name):
			message := "Cannot describe SCRAM credentials for the same user twice in a single request: " + name
			out.ErrorCode, out.ErrorMessage, out.CredentialInfos = int16(errcode.DuplicateResource), &message, nil
		case out.CredentialInfos == nil:
			message := "Attempt to describe a user credential that does not exist: " + name
			out.ErrorCode, out.ErrorMessage = int16(errcode.ResourceNotFound), &message
		}
		response.Results = append(response.Results, out)
	}
	return response
}
