package clientlib

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/security"
)

// User is who has a password for SCRAM in the cluster's metadata.
type User struct {
	Name       string
	Mechanisms []UserMechanism
}

// UserMechanism is one kind of password that a user has.
type UserMechanism struct {
	Name       string // SCRAM-SHA-256 or SCRAM-SHA-512
	Iterations int32
}

// Users lists those that have a password for SCRAM, or of those named the ones that have, by name.
func (a *Admin) Users(ctx context.Context, names ...string) ([]User, error) {
	req := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
	for _, name := range names {
		u := kmsg.NewDescribeUserSCRAMCredentialsRequestUser()
		u.Name = name
		req.Users = append(req.Users, u)
	}
	const op = "DescribeUserScramCredentials"
	resp, broker, err := ask[*kmsg.DescribeUserSCRAMCredentialsResponse](ctx, a, req, proto.Any(), nil)
	if err == nil {
		err = refusal(op, "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return nil, err
	}
	var out []User
	var failed []error
	for i := range resp.Results {
		r := &resp.Results[i]
		if err := refusal(op, "", -1, broker, r.ErrorCode, r.ErrorMessage); err != nil {
			failed = append(failed, err)
			continue
		}
		u := User{Name: r.User}
		for _, c := range r.CredentialInfos {
			u.Mechanisms = append(u.Mechanisms, UserMechanism{security.ScramName(c.Mechanism), c.Iterations})
		}
		slices.SortFunc(u.Mechanisms, func(a, b UserMechanism) int { return cmp.Compare(a.Name, b.Name) })
		out = append(out, u)
	}
	slices.SortFunc(out, func(a, b User) int { return cmp.Compare(a.Name, b.Name) })
	return out, errors.Join(failed...)
}

// userIterations are those of Kafka's tools.
const userIterations = 8192

// SetPassword gives a user a password for these mechanisms, both of SCRAM if none is named. The broker gets it salted and never learns it.
func (a *Admin) SetPassword(ctx context.Context, user string, password security.Secret, mechanisms ...string) error {
	if len(mechanisms) == 0 {
		mechanisms = []string{security.ScramSHA256, security.ScramSHA512}
	}
	for _, mechanism := range a.ownLast(mechanisms) { // one request each: Kafka takes a user once in a request
		u := kmsg.NewAlterUserSCRAMCredentialsRequestUpsertion()
		u.Name, u.Mechanism, u.Iterations, u.Salt = user, security.ScramNumber(mechanism), userIterations, make([]byte, security.SaltBytes)
		if u.Mechanism == 0 {
			return &proto.Error{Op: "AlterUserScramCredentials", Partition: -1,
				Cause: errors.New(mechanism + " is not a SCRAM mechanism"), Hint: "use SCRAM-SHA-256 or SCRAM-SHA-512"}
		}
		if _, err := rand.Read(u.Salt); err != nil {
			return err
		}
		salted, err := security.Salted(u.Mechanism, password, u.Salt, userIterations)
		if err != nil {
			return err
		}
		u.SaltedPassword = salted
		req := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
		req.Upsertions = append(req.Upsertions, u)
		if err := a.alterUsers(ctx, req); err != nil {
			return err
		}
	}
	return nil
}

// DeleteUser takes all passwords from a user: it can no longer log in, and its connections end.
func (a *Admin) DeleteUser(ctx context.Context, user string) error {
	has, err := a.Users(ctx, user)
	if err != nil {
		return err
	}
	var mechanisms []string
	for _, m := range has[0].Mechanisms {
		mechanisms = append(mechanisms, m.Name)
	}
	for _, mechanism := range a.ownLast(mechanisms) {
		d := kmsg.NewAlterUserSCRAMCredentialsRequestDeletion()
		d.Name, d.Mechanism = user, security.ScramNumber(mechanism)
		req := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
		req.Deletions = append(req.Deletions, d)
		if err := a.alterUsers(ctx, req); err != nil {
			return err
		}
	}
	return nil
}

// ownLast puts the mechanism last by which the client itself has logged in: whose own password
// changes is out after that, and the others would keep the old one.
func (a *Admin) ownLast(mechanisms []string) []string {
	return slices.SortedStableFunc(slices.Values(mechanisms), func(x, y string) int {
		return cmp.Compare(strings.Count(a.c.login, x), strings.Count(a.c.login, y))
	})
}

func (a *Admin) alterUsers(ctx context.Context, req *kmsg.AlterUserSCRAMCredentialsRequest) error {
	resp, broker, err := ask(ctx, a, req, proto.Controller(), func(r *kmsg.AlterUserSCRAMCredentialsResponse) errcode.Code {
		return anyMoved(len(r.Results), func(i int) int16 { return r.Results[i].ErrorCode })
	})
	if err != nil {
		return err
	}
	var failed []error
	for i := range resp.Results {
		r := &resp.Results[i]
		failed = append(failed, refusal("AlterUserScramCredentials", "", -1, broker, r.ErrorCode, r.ErrorMessage))
	}
	return errors.Join(failed...)
}
