package kerberos

import (
	"errors"

	"github.com/oiweiwei/gokrb5.fork/v9/gssapi"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/chksumtype"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/flags"
	"github.com/oiweiwei/gokrb5.fork/v9/messages"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// initiation is the client side of one GSSAPI exchange. It always requests mutual authentication.
type initiation struct {
	securityContext
	ticket        *ticket
	authenticator types.Authenticator
	step          int
}

func (x *initiation) next(token []byte) (reply []byte, err error) {
	switch x.step++; x.step {
	case 1:
		if x.authenticator, err = newAuthenticator(x.ticket); err != nil {
			return nil, err
		}
		return x.request()
	case 2:
		return []byte{}, x.verifyBroker(token)
	case 3:
		if err := x.verify(token); err != nil {
			return nil, err
		}
		return x.wrap()
	}
	return nil, nil
}

func newAuthenticator(t *ticket) (types.Authenticator, error) {
	authenticator, err := types.NewAuthenticator(t.owner.realm, t.owner.name)
	if err == nil {
		err = authenticator.GenerateSeqNumberAndSubKey(t.key.KeyType, len(t.key.KeyValue))
	}
	authenticator.SeqNumber &= 1<<30 - 1 // some implementations read it as a signed number
	// RFC 4121, section 4.1.1: the length of the channel bindings, no bindings, and the flags.
	authenticator.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI,
		Checksum: []byte{0: 16, 20: gssapi.ContextFlagMutual | gssapi.ContextFlagInteg, 23: 0}}
	return authenticator, err
}

func (x *initiation) request() ([]byte, error) {
	req, err := messages.NewAPReq(x.ticket.Ticket, x.ticket.key, x.authenticator)
	if err != nil {
		return nil, err
	}
	types.SetFlag(&req.APOptions, flags.APOptionMutualRequired)
	x.securityContext = securityContext{key: x.authenticator.SubKey, sequence: x.authenticator.SeqNumber}
	return frame(requestToken, req.Marshal)
}

func (x *initiation) verifyBroker(token []byte) error {
	var reply messages.APRep
	if err := unframe(replyToken, token, reply.Unmarshal); err != nil {
		return err
	}
	echo := &reply.DecryptedEncPart
	if reply.DecryptEncPart(x.ticket.key) != nil || echo.CTime.Unix() != x.authenticator.CTime.Unix() ||
		echo.Cusec != x.authenticator.Cusec {
		return errors.New("the broker could not prove that it has the key of its Kerberos principal")
	}
	if len(echo.Subkey.KeyValue) > 0 {
		x.key, x.flags = echo.Subkey, acceptorSubkey
	}
	return requireAES(x.key.KeyType)
}
