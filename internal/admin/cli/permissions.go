package cli

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// grantsShown limits the acl add commands that one error suggests.
const grantsShown = 5

// aclResourceFlags are the flags of odradek acl add that select a resource.
var aclResourceFlags = map[kmsg.ACLResourceType]string{
	kmsg.ACLResourceTypeTopic:           "--topic",
	kmsg.ACLResourceTypeGroup:           "--group",
	kmsg.ACLResourceTypeTransactionalId: "--transactional-id",
}

var plainWord = regexp.MustCompile(`^[\w.:@/-]+$`)

// shellWord quotes text for a POSIX shell if necessary.
func shellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// grantCommand returns the command that gives the session's principal a permission.
func (s *session) grantCommand(p proto.Permission) string {
	user := "USER" // only the broker knows the principal of a certificate or a token
	if login := s.config.client.Login; login != nil && login.User != "" && !login.Delegated {
		user = shellWord(login.User)
	}
	resource := "--cluster"
	if flag, ok := aclResourceFlags[p.Resource]; ok && p.Name == "" {
		resource = flag + " NAME"
	} else if ok {
		resource = flag + " " + shellWord(p.Name)
	}
	return fmt.Sprintf("odradek acl add --allow %s --operation %s %s", user, strings.ToLower(p.Operation.String()),
		resource)
}

// withGrants appends the commands that grant the permissions whose absence caused err.
func (s *session) withGrants(err error) error {
	missing := proto.MissingPermissions(err)
	if len(missing) == 0 {
		return err
	}
	text := err.Error() + "\npermission denied; an administrator can allow this with:"
	for _, p := range missing[:min(len(missing), grantsShown)] {
		text += "\n  " + s.grantCommand(p)
	}
	if more := len(missing) - grantsShown; more > 0 {
		text += fmt.Sprintf("\n  and %d more", more)
	}
	return rewordedError{err, text}
}

// noteHiddenResources explains an empty listing to a principal that is restricted by ACLs. Brokers omit the resources
// that a principal may not describe without returning an error, so an empty listing is a valid result.
func (s *session) noteHiddenResources(ctx context.Context, resource kmsg.ACLResourceType) {
	if restricted, _ := s.admin().Restricted(ctx); restricted { // the listing is complete without this note
		all := proto.Permission{Operation: kmsg.ACLOperationDescribe, Resource: resource, Name: "*"}
		s.say("odradek: the result includes only resources on which you have the DESCRIBE permission; "+
			"an administrator can allow all with:\n  %s", s.grantCommand(all))
	}
}

// requireVisibleTopics returns an error if a search of all topics found none because ACLs hide them. The empty result
// would otherwise suggest that the cluster has no problem.
func (s *session) requireVisibleTopics(ctx context.Context, visible int) error {
	if visible > 0 {
		return nil
	}
	restricted, err := s.admin().Restricted(ctx)
	if err != nil || !restricted {
		return err
	}
	return fmt.Errorf("no topic is visible to you, so nothing was checked: %w",
		&proto.Error{Op: "Metadata", Topic: "*", Partition: -1, Code: errcode.TopicAuthorizationFailed})
}
