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

// User is a user with SCRAM credentials in the cluster metadata.
type User struct {
	Name       string
	Mechanisms []UserMechanism
}

// UserMechanism describes a user's credential for one SCRAM mechanism.
type UserMechanism struct {
	Name       string // SCRAM-SHA-256 or SCRAM-SHA-512
	Iterations int32
}

// Users lists the users that have SCRAM credentials, sorted by name. If names are given, it describes only those.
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

// userIterations is the SCRAM iteration count that Kafka's tools use.
const userIterations = 8192

// SetPassword sets a user's password for the given mechanisms, or for both SCRAM mechanisms if none is given. Only the
// salted password is sent to the broker.
func (a *Admin) SetPassword(ctx context.Context, user string, password security.Secret, mechanisms ...string) error {
	if len(mechanisms) == 0 {
		mechanisms = []string{security.ScramSHA256, security.ScramSHA512}
	}
	for _, mechanism := range a.ownMechanismLast(mechanisms) { // Kafka allows a user only once per request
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

// DeleteUser deletes all SCRAM credentials of a user. The user can no longer authenticate, and its connections are
// closed.
func (a *Admin) DeleteUser(ctx context.Context, user string) error {
	users, err := a.Users(ctx, user)
	if err != nil {
		return err
	}
	var mechanisms []string
	for _, m := range users[0].Mechanisms {
		mechanisms = append(mechanisms, m.Name)
	}
	for _, mechanism := range a.ownMechanismLast(mechanisms) {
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

// ownMechanismLast sorts the mechanism that this client authenticated with to the end. A client that changes its own
// credential is disconnected, so the mechanisms after it would keep the old password.
func (a *Admin) ownMechanismLast(mechanisms []string) []string {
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
