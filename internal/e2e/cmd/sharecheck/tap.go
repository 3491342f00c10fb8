package sharecheck

import (
	"encoding/binary"
	"io"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/net/wire"
)

// newClient returns a client for brokers behind a tap. The tap of a killed broker accepts connections and closes them.
// By default, franz-go takes that for a wrong TLS setting, and fails its buffered records.
func newClient(brokers []string, options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.SeedBrokers(brokers...), kgo.AlwaysRetryEOF())...)
}

// tap is a TCP proxy in front of a broker that records share requests and responses in a ledger. Clients prefetch
// records, so only the network traffic shows whether a delivery came after a committed acknowledgement.
func tap(listener net.Listener, broker string, l *ledger) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		go tapConnection(client, broker, l)
	}
}

func tapConnection(client net.Conn, address string, l *ledger) {
	defer client.Close()
	broker, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	var pending sync.Map // values are *pendingRequest, keyed by correlation ID
	go forward(client, broker, func(frame []byte) {
		if key := api.Key(binary.BigEndian.Uint16(frame)); key != api.ShareFetch && key != api.ShareAcknowledge {
			return
		}
		correlation, clientID, req, err := wire.DecodeRequest(frame)
		if l.fail(err); err == nil {
			pending.Store(uint32(correlation), l.onRequest(clientID, req))
		}
	})
	forward(broker, client, func(frame []byte) {
		if x, ok := pending.LoadAndDelete(binary.BigEndian.Uint32(frame)); ok {
			var resp kmsg.Response
			_, resp, err = wire.DecodeResponse(x.(*pendingRequest).request, frame)
			if l.fail(err); err == nil {
				l.onResponse(x.(*pendingRequest), resp)
			}
		}
	})
}

// forward copies frames until a connection ends. It calls observe with each frame before it forwards the frame.
func forward(from, to net.Conn, observe func(frame []byte)) {
	defer to.Close()
	for {
		frame := make([]byte, 4)
		if _, err := io.ReadFull(from, frame); err != nil {
			return
		}
		size := binary.BigEndian.Uint32(frame)
		if size < 4 || size > wire.DefaultFrameMax {
			return
		}
		frame = append(frame, make([]byte, size)...)
		if _, err := io.ReadFull(from, frame[4:]); err != nil {
			return
		}
		observe(frame[4:])
		if _, err := to.Write(frame); err != nil {
			return
		}
	}
}
