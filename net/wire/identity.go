package wire

import "odradek/core/security/access"

// PeerSoftware is the software name that a node sends to other nodes.
const PeerSoftware = "odradek"

// Identity describes the client of a connection as of its latest request.
type Identity struct {
	Principal                   access.Principal // zero until the client has authenticated
	ClientID, Software, Version string
}

// Identity returns the client's identity. Only the goroutine that reads the connection may call it.
func (c *Conn) Identity() Identity {
	id := Identity{ClientID: c.clientID, Software: c.client.Software, Version: c.client.Version}
	if c.LoggedIn() {
		id.Principal = c.subject.Principal
	}
	return id
}

// HasIdentity reports whether the client is authenticated and Identity would return id. It is fast enough to be called
// for each request.
func (c *Conn) HasIdentity(id *Identity) bool {
	sameLibrary := id.Software == c.client.Software && id.Version == c.client.Version
	sameUser := c.LoggedIn() && id.Principal == c.subject.Principal
	return id.ClientID == c.clientID && sameLibrary && sameUser
}

// setClientID allocates only if the client ID has changed.
func (c *Conn) setClientID(clientID []byte) {
	if string(clientID) != c.clientID {
		c.clientID = string(clientID)
	}
}
