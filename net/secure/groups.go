package secure

import (
	"crypto/tls"

	"odradek/core/security"
	"odradek/core/security/access"
)

// Groups returns the groups that a client's certificate specifies. user is the principal that User returned for it.
func Groups(state *tls.ConnectionState, user access.Principal, reader *security.GroupReader) (access.Groups, error) {
	if len(state.PeerCertificates) == 0 {
		return "", nil
	}
	subject := &state.PeerCertificates[0].Subject
	return reader.FromCertificate(user.Name, subject.OrganizationalUnit, subject.Organization)
}
