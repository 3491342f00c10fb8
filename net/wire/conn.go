package wire

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"weak"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/prng"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/core/security/quota"
)

// ProducesMax is how many Produce requests of one connection may be in flight. Of any other kind it is one, and alone.
const ProducesMax = 64

// NotServedError is wrapped by every error about a key or version that is not served.
type NotServedError string

func (e NotServedError) Error() string { return string(e) }

// Info says who is connected.
type Info struct {
	access.Subject // who asks in every request

	Conn    contract.ConnID
	Control bool   // the listener is one of the controller's
	Address string // host:port at which the client reached us
	Peer    string // host:port of the client

	Logins *security.Logins         // how the client must log in; nil: it is who Subject says
	Random prng.Source              // of the nonces of logins
	Now    func() int64             // nanoseconds; for logins that end
	Wall   func() record.UnixMillis // for delegation tokens
}

// Env is what a connection decides by, besides the bytes: the committed image, the time, and the functions that need them.
type Env struct {
	Image      *image.Image
	Wall       record.UnixMillis
	Prepare    Prepare
	Light      Light                                             // nil: DecodeLight is Decode
	Query      func(req *contract.Request) (kmsg.Response, bool) // true: answered by the image alone. Nil: never
	Features   func() Features                                   // nil: none
	Rules      *access.Rules                                     // nil: everybody may do everything
	Self       string                                            // number of this broker
	ClusterID  string
	Quotas     *quota.Table       // nil: nobody has one
	Meter      Meter              // counts by them
	Delegation *config.Delegation // nil: there are no delegation tokens
	Creates    bool               // Metadata makes topics that do not exist
	Local      Local              // may be nil
	Telemetry  bool               // Local serves the telemetry requests
	Tier       bool               // the broker has a tier.url
	Mirrors    bool               // the node has mirror.sources.dir, or the cluster uses mirrors
	Iceberg    bool               // the node has iceberg.url
	Withdrawn  bool               // Image is outdated, so clients must get metadata from other brokers
}

// Verdict is what became of a frame. Batches of its Produce alias the frame; it is 0 for frames in ordinary memory.
type Verdict struct {
	Request *contract.Request // nil where the connection answers by itself without one
	Submit  bool              // hand Request to the core, after Begin
	Batches int
	Refused bool // it is a login that is refused: whoever guesses passwords is to wait for the answer

	slot slot
}

// slot is one request's place in the order of answers.
type slot struct {
	number      int32 // what the core knows the request by
	correlation int32 // what the client knows it by
	key         api.Key
	version     int16
	tags        bool // the response's header has tagged fields
	silent      bool // acks=0: success is not answered
	done        bool
	after       request.After     // what the rules do with the answer; nil: nothing
	refused     []api.FetchResult // of a Fetch: the partitions that are denied or cannot be authorized
	rules       *access.Rules     // of a Fetch: by which it was judged
	audit       *request.Act      // what is told to operators with the answer; nil: nothing
	ends        string            // why the connection closes behind the answer; empty: it does not
	envelope    *envelope         // in which the request came; nil: it came as it is
	bill        quotaCharge       // what quotas count of it; zero: nothing
	reply       contract.Reply
}

// Conn is a connection's server side. It has two halves that share nothing, so that the runtime need not hold up replies while a batch is
// checked: Decode is the reading half; Begin, Reply, Next, CanRead and Admits are the answering half, one call at a time.
//
//	frame ─Decode─▶ Verdict ─Begin─▶ slot ──Query or Reply──▶ done ─Next, in order─▶ Outgoing
//
// Requests go to the core under numbers of our own, which rise by one: clients may give the same correlation id to two requests in flight.
//
// Invariants: slots are consecutive numbers in order of arrival; either all are Produces, at most ProducesMax, or there is one of another kind.
type Conn struct {
	info Info

	// The reading half.
	subject  access.Subject // who asks: info's, until the client has logged in
	login    saslState
	number   int32
	names    names
	policies Policies
	clientID string
	client   Client
	light    bool // DecodeLight is at work
	rights   aclCache
	denied   *request.Act           // what the request that is being decoded was refused for the first time
	ready    []api.ProducePartition // of the frame that it has given up: they must not be prepared twice

	// The answering half.
	slots  []slot // slots[head:] are in flight
	head   int
	closed bool
	ends   string // why nothing more is answered; empty: more is
	out    []byte
	cuts   []cut
	pieces []Piece

	outLimit int // the capacity up to which out is kept for the next response
}

// NewConn returns the machine of a new connection.
func NewConn(info Info) *Conn { return &Conn{info: info, subject: info.Subject} }

// nonce draws a text that nobody can foresee.
func (c *Conn) nonce() string {
	var b [18]byte
	c.info.Random.Bytes(b[:])
	return base64.StdEncoding.EncodeToString(b[:])
}

// Info returns what NewConn was given.
func (c *Conn) Info() Info { return c.info }

// InFlight is the number of requests not yet answered.
func (c *Conn) InFlight() int { return len(c.slots) - c.head }

// Fetching reports whether what is in flight is a Fetch: it may be parked for as long as its client likes, and nothing is lost with it.
func (c *Conn) Fetching() bool {
	return c.InFlight() > 0 && (c.slots[c.head].key == api.Fetch || c.slots[c.head].key == api.ShareFetch)
}

// MayBeParked reports whether the request in flight may wait for as long as its client has asked.
func (c *Conn) MayBeParked() bool {
	return c.Fetching() ||
		c.InFlight() > 0 && (c.slots[c.head].key == api.JoinGroup || c.slots[c.head].key == api.SyncGroup)
}

// CanRead reports whether some request could be taken: only then is more read.
func (c *Conn) CanRead() bool { return c.Admits(api.Produce) }

// Admits reports whether a request of that key may Begin now. One that may not waits, and nothing behind it is read.
func (c *Conn) Admits(key api.Key) bool {
	n := c.InFlight()
	if c.closed || n == 0 {
		return !c.closed
	}
	return key == api.Produce && c.slots[c.head].key == api.Produce && n < ProducesMax
}

// Frame is Decode and Begin in one, for callers with a single thread.
func (c *Conn) Frame(env *Env, f Frame) (Verdict, error) {
	v, err := c.Decode(env, f)
	if err == nil {
		c.Begin(&v)
	}
	return v, err
}

// Decode makes a request of a frame: a Produce's batches are prepared, and what the image can answer is answered. After an error the connection
// must be closed; its text says what was wrong and who sent it.
func (c *Conn) Decode(env *Env, f Frame) (Verdict, error) {
	served, ok := c.served(env, f.Key)
	switch {
	case !ok:
		return Verdict{}, c.errorf(f, NotServedError("this listener does not support that API key"))
	case f.Key != api.ApiVersions && (f.Version < max(served.Min, served.Refused) || f.Version > served.Max):
		return Verdict{}, c.errorf(f, NotServedError(fmt.Sprintf("this listener supports versions %d to %d of that API",
			max(served.Min, served.Refused), served.Max)))
	case env != nil && env.Withdrawn && !c.info.Control && !servedWhileWithdrawn(f.Key):
		return Verdict{}, c.errorf(f, ErrWithdrawn)
	}
	if err := c.checkSession(env, f.Key); err != nil {
		return Verdict{}, c.errorf(f, err)
	}
	v := Verdict{slot: slot{number: c.number, correlation: f.Correlation, key: f.Key, version: f.Version}}
	var err error
	switch f.Key {
	case api.Produce:
		err = c.decodeProduce(env, f, &v)
	case api.Fetch:
		err = c.decodeFetch(env, f, &v)
	case api.ApiVersions:
		err = c.decodeApiVersions(env, f, &v)
	case api.SASLHandshake, api.SASLAuthenticate:
		err = c.decodeSASL(env, f, &v)
	case api.Envelope:
		err = c.decodeEnvelope(env, f, &v)
	default:
		err = c.decodeCold(env, f, &v)
	}
	if err != nil {
		return Verdict{}, c.errorf(f, err)
	}
	if c.number++; env.Quotas != nil {
		c.meter(env, f, &v)
	}
	if c.denied != nil {
		v.slot.audit, c.denied = c.denied, nil
	}
	return v, nil
}

var errLater = errors.New("batch validation is deferred")

// DecodeLight is Decode for who must not be held up: where preparing some batch takes more than its bytes let expect, later is true, and Decode must be called with
// the same frame, before anything else.
func (c *Conn) DecodeLight(env *Env, f Frame) (v Verdict, later bool, err error) {
	c.light = env.Light != nil
	v, err = c.Decode(env, f)
	c.light = false
	if errors.Is(err, errLater) {
		return Verdict{}, true, nil
	}
	return v, false, err
}

func (c *Conn) errorf(f Frame, err error) error {
	return fmt.Errorf("cannot handle %v request version %d from %s: %w", f.Key, f.Version, c.info.Peer, err)
}

// fill writes into req what every request carries.
func (c *Conn) fill(req *contract.Request, f Frame, clientID []byte) {
	c.setClientID(clientID)
	*req = contract.Request{Conn: c.info.Conn, Correlation: c.number, Sent: f.Correlation, Key: f.Key,
		Version: f.Version, ClientID: c.clientID,
		Subject: c.subject, Address: c.info.Address, Frame: f.ID}
}

func (c *Conn) decodeProduce(env *Env, f Frame, v *Verdict) error {
	flex := flexible(f.Key, f.Version)
	v.slot.tags = responseTags(f.Key, flex)
	cur := cursor{b: f.Data}
	clientID := readHeader(&cur, flex)
	call := new(produceCall)
	var later bool
	if v.Batches, later = c.readProduce(env, &cur, call, f); cur.err != nil {
		return cur.err
	}
	if later {
		c.ready = call.produce.Partitions
		return errLater
	}
	c.ready = nil
	v.slot.silent = call.produce.Acks == 0
	c.fill(&call.request, f, clientID)
	call.request.Produce = &call.produce
	v.Request, v.Submit = &call.request, true
	return nil
}

func (c *Conn) decodeFetch(env *Env, f Frame, v *Verdict) error {
	flex := flexible(f.Key, f.Version)
	v.slot.tags = responseTags(f.Key, flex)
	cur := cursor{b: f.Data}
	clientID := readHeader(&cur, flex)
	call := new(fetchCall)
	decodeFetch(&cur, call, f.Version, &c.names)
	if cur.err != nil {
		return cur.err
	}
	c.fill(&call.request, f, clientID)
	call.request.Fetch = &call.fetch
	call.request.FromNode = c.info.Control || call.sender >= 0 && c.isBroker(env, call.sender)
	if env.Rules != nil && c.authorizeFetch(env, &call.fetch, call.request.FromNode, v) {
		return nil
	}
	v.Request, v.Submit = &call.request, true
	return nil
}

func (c *Conn) decodeApiVersions(env *Env, f Frame, v *Verdict) error {
	cur := cursor{b: f.Data}
	if own, _ := api.Lookup(api.ApiVersions); f.Version >= own.Min && f.Version <= own.Max {
		c.setClientID(readHeader(&cur, flexible(f.Key, f.Version)))
	}
	if cur.err != nil {
		return cur.err
	}
	resp, err := c.apiVersions(f.Version, cur.b, env)
	if err != nil {
		return err
	}
	if c.login.exchange != nil { // in the middle of a login
		resp = &kmsg.ApiVersionsResponse{Version: resp.Version, ErrorCode: int16(errcode.IllegalSaslState),
			FinalizedFeaturesEpoch: -1}
	}
	v.slot.version = resp.Version
	v.slot.done, v.slot.reply.Body = true, resp
	return nil
}

func (c *Conn) decodeCold(env *Env, f Frame, v *Verdict) error {
	flex := flexible(f.Key, f.Version)
	v.slot.tags = responseTags(f.Key, flex)
	cur := cursor{b: f.Data}
	clientID := readHeader(&cur, flex)
	if cur.err != nil {
		return cur.err
	}
	body, err := decodeBody(f.Key, f.Version, cur.b)
	if err != nil {
		return err
	}
	req := new(contract.Request)
	c.fill(req, f, clientID)
	req.Body = body
	err = c.take(env, req, v)
	if mirrored, ok := body.(*mirror.AppendRequest); ok && v.Submit { // its batches stay in the frame
		for i := range mirrored.Partitions {
			for j := range mirrored.Partitions[i].Batches {
				mirrored.Partitions[i].Batches[j].Frame = f.ID
				v.Batches++
			}
		}
	}
	return err
}

// take judges a request other than Produce and Fetch, and answers it if the image can.
func (c *Conn) take(env *Env, req *contract.Request, v *Verdict) error {
	req.FromNode = c.fromNode(env, req)
	if request.BarredFromTokens(req.Key, &req.Subject) {
		v.Request, v.slot.done, v.slot.reply.Body = req, true, request.Refuse(req.Body, errcode.TokenRequestNotAllowed)
		return nil
	}
	v.Request, v.Submit = req, true
	if env.Rules != nil {
		if done, err := c.authorize(env, req, v); done || err != nil {
			return err
		}
	}
	if env.Withdrawn && hasOneCoordinator(req.Key) {
		v.Submit, v.slot.done = false, true
		v.slot.reply.Body = request.CoordinatorError(req.Body, errcode.NotCoordinator)
		v.slot.applyAuthorization()
		return nil
	}
	if c.serveLocally(env, req, v) || env.Query == nil {
		return nil
	}
	if resp, ok := env.Query(req); ok {
		v.Submit, v.slot.done, v.slot.reply.Body = false, true, resp
		v.slot.applyAuthorization()
	}
	return nil
}

// Begin gives a decoded request its place in the order of answers. The caller has asked Admits, and submits the request, if so, afterwards.
func (c *Conn) Begin(v *Verdict) {
	if c.head == len(c.slots) {
		c.slots, c.head = c.slots[:0], 0
	} else if len(c.slots) == cap(c.slots) && c.head > 0 {
		n := copy(c.slots, c.slots[c.head:])
		clear(c.slots[n:])
		c.slots, c.head = c.slots[:n], 0
	}
	c.slots = append(c.slots, v.slot)
}

// Reply takes the core's answer to a request in flight. It is kept until everything before it is answered. A reply to nothing in flight is an
// error, which means that the core or its runtime is broken.
func (c *Conn) Reply(r *contract.Reply) error {
	if c.InFlight() == 0 {
		return fmt.Errorf("response to request %d, but no request is in flight", r.Correlation)
	}
	i := r.Correlation - c.slots[c.head].number // numbers wrap; their difference does not
	if i < 0 || int(i) >= c.InFlight() {
		return fmt.Errorf("got a response to request %d, but the %d requests in flight start at number %d",
			r.Correlation,
			c.InFlight(), c.slots[c.head].number)
	}
	s := &c.slots[c.head+int(i)]
	if s.done || s.key != r.Key {
		return fmt.Errorf("unexpected %v response to request %d (request type %v, already answered: %t)", r.Key,
			r.Correlation, s.key, s.done)
	}
	if r.Produce == nil && r.Fetch == nil && r.Body == nil && !s.silent {
		return fmt.Errorf("empty response to request %d (%v)", r.Correlation, s.key)
	}
	s.done, s.reply = true, *r
	s.applyAuthorization()
	// A fetch without a session does not affect the session that the connection has.
	if s.rules != nil && r.Fetch != nil && r.Fetch.SessionID != 0 {
		c.rights.session = r.Fetch.SessionID
		if c.rights.authorizedBy.Value() != s.rules {
			c.rights.authorizedBy = weak.Make(s.rules)
		}
	}
	return nil
}

// Outgoing is one response. What it names is valid until the next call of Next.
type Outgoing struct {
	Pieces []Piece      // none: there is only MuteMs, for a Produce with acks=0
	Audit  *request.Act // what is told of it to operators; nil: nothing
	MuteMs int32        // read nothing for so long, after sending (KIP-219)
	Close  bool         // nothing to send: close the connection, because of Reason
	Login  bool         // Close: of a login that was refused
	Reason string       // for Close
}

// Next returns the next response in the order of requests, if it is there. Answers to acks=0 are dropped; a failure of one closes the connection,
// because the client has no other way to learn of it.
func (c *Conn) Next() (Outgoing, bool) {
	c.releaseResponse()
	if c.ends != "" && !c.closed {
		c.closed = true
		return Outgoing{Close: true, Login: true, Reason: c.ends}, true
	}
	for c.HasNext() {
		s := c.slots[c.head]
		c.slots[c.head] = slot{} // its reply is not kept alive
		c.head++
		c.ends = s.ends
		if s.bill.table != nil {
			s.reply.ThrottleMs = s.charge()
		}
		if !s.silent {
			c.encode(&s)
			return Outgoing{Pieces: c.pieces, MuteMs: s.reply.ThrottleMs, Audit: s.audit}, true
		}
		if reason := failure(s.reply.Produce); reason != "" {
			c.closed = true
			return Outgoing{Close: true, Reason: reason}, true
		}
		if s.reply.ThrottleMs > 0 {
			return Outgoing{MuteMs: s.reply.ThrottleMs}, true
		}
	}
	return Outgoing{}, false
}

// HasNext reports whether Next may have something right after this.
func (c *Conn) HasNext() bool {
	return !c.closed && c.ends == "" && c.head < len(c.slots) && c.slots[c.head].done
}

// failure says what failed in the answer to a Produce with acks=0, "" if nothing did.
func failure(resp *api.ProduceResponse) string {
	if resp == nil {
		return ""
	}
	for i := range resp.Partitions {
		if p := &resp.Partitions[i]; p.Err != errcode.None {
			return fmt.Sprintf("a produce request with acks=0 to %s-%d failed: %v %s", p.Topic, p.Partition, p.Err,
				p.Message)
		}
	}
	return ""
}

// outKept is the largest response buffer that a connection keeps for the next one.
const outKept = 64 << 10

// encode writes the response of s into c.pieces.
func (c *Conn) encode(s *slot) {
	c.outLimit = outKept
	clear(c.pieces)
	clear(c.cuts)
	out := appendResponseHeader(c.out[:0], s.correlation, s.tags)
	cuts := c.cuts[:0]
	var beyond int64
	r := &s.reply
	switch {
	case r.Produce != nil:
		out = appendProduceResponse(out, r.Produce, s.version, r.ThrottleMs)
	case r.Fetch != nil:
		out = slices.Grow(out, 64*len(r.Fetch.Partitions))
		out, cuts, beyond = appendFetchResponse(out, cuts, r.Fetch, s.version, r.ThrottleMs)
	case len(r.Records) > 0:
		out, cuts, beyond = appendShareFetchResponse(out, cuts, r)
	case r.Body != nil:
		r.Body.SetVersion(s.version)
		if t, ok := r.Body.(kmsg.SetThrottleResponse); ok && r.ThrottleMs != 0 {
			t.SetThrottle(r.ThrottleMs)
		}
		if s.envelope != nil {
			r.Body = s.envelope.wrap(r.Body)
		}
		c.outLimit = scratchSize
		out = r.Body.AppendTo(slices.Grow(out, sizeHint(r.Body)))
	}
	c.out = sealSize(out, 0, beyond)
	c.cuts = cuts
	c.pieces = splice(slices.Grow(c.pieces[:0], 2*len(cuts)+1), c.out, cuts)
}

// Close ends the machine: nothing more is admitted or sent.
func (c *Conn) Close() { c.closed = true }
