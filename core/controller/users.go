package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security"
)

// AlterUserSCRAM returns the records that set and delete SCRAM credentials. The request contains only salted passwords.
// As in Kafka, a user may appear only once in a request, regardless of the mechanism, and the response lists successes
// before failures.
func (s *State) AlterUserSCRAM(img *image.Image, req *kmsg.AlterUserSCRAMCredentialsRequest) ([]image.Record, *kmsg.AlterUserSCRAMCredentialsResponse) {
	response := req.ResponseKind().(*kmsg.AlterUserSCRAMCredentialsResponse)
	var succeeded, failed []kmsg.AlterUserSCRAMCredentialsResponseResult
	var records []image.Record
	occurrences := map[string]int{}
	for i := range req.Deletions {
		occurrences[req.Deletions[i].Name]++
	}
	for i := range req.Upsertions {
		occurrences[req.Upsertions[i].Name]++
	}
	addResult := func(name string, p *Problem, r image.Record) {
		out := kmsg.NewAlterUserSCRAMCredentialsResponseResult()
		out.User = name
		if p == nil && occurrences[name] > 1 {
			p = problem(errcode.DuplicateResource, "A user credential cannot be altered twice in the same request")
		}
		if p == nil {
			succeeded, records = append(succeeded, out), append(records, r)
			return
		}
		out.ErrorCode, out.ErrorMessage = int16(p.Code), &p.Message
		if !slices.ContainsFunc(failed, func(f kmsg.AlterUserSCRAMCredentialsResponseResult) bool { return f.User == name }) {
			failed = append(failed, out)
		}
	}
	for i := range req.Deletions {
		d := &req.Deletions[i]
		addResult(d.Name, checkDeletion(img, d),
			&image.RemoveUserScramCredentialRecord{Name: d.Name, Mechanism: d.Mechanism})
	}
	for i := range req.Upsertions {
		u := &req.Upsertions[i]
		p := checkUpsertion(img, u)
		var r image.Record
		if p == nil {
			r = security.CredentialOf(u.Name, u.Mechanism, u.Salt, u.SaltedPassword, int(u.Iterations))
		}
		addResult(u.Name, p, r)
	}
	response.Results = append(succeeded, failed...)
	return records, response
}

func checkDeletion(img *image.Image, d *kmsg.AlterUserSCRAMCredentialsRequestDeletion) *Problem {
	if p := checkSCRAM(img, d.Name, d.Mechanism); p != nil {
		return p
	}
	if _, ok := img.ScramCredential(d.Name, d.Mechanism); !ok {
		return problem(errcode.ResourceNotFound, "Attempt to delete a user credential that does not exist")
	}
	return nil
}

// saltMax limits the size of a credential, because every node keeps it in memory.
const saltMax = 1024

func checkUpsertion(img *image.Image, u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) *Problem {
	p := checkSCRAM(img, u.Name, u.Mechanism)
	switch {
	case p != nil:
		return p
	case u.Iterations < security.IterationsMin:
		return problem(errcode.UnacceptableCredential, "Too few iterations")
	case u.Iterations > security.IterationsMax:
		return problem(errcode.UnacceptableCredential, "Too many iterations")
	case len(u.Salt) == 0 || len(u.SaltedPassword) == 0 || len(u.Salt) > saltMax || len(u.SaltedPassword) > saltMax:
		return problem(errcode.UnacceptableCredential, "The salt and the salted password must have between 1 and %d bytes", saltMax)
	}
	return nil
}

func checkSCRAM(img *image.Image, name string, mechanism int8) *Problem {
	switch {
	case img.Feature(image.MetadataVersion) < image.MetadataVersionScram:
		return problem(errcode.UnsupportedVersion, "The current metadata.version does not support SCRAM")
	case name == "":
		return problem(errcode.UnacceptableCredential, "Username must not be empty")
	case security.ScramName(mechanism) == "":
		return problem(errcode.UnsupportedSaslMechanism, "Unknown SCRAM mechanism")
	}
	return nil
}
