package runtime

import (
	"cmp"
	"net"
	"strconv"

	"odradek/core/image"
	"odradek/core/record"
)

// warnOverrides logs a warning for each static setting that a dynamic one, or the cluster's retention, overrides.
func (n *Node) warnOverrides() {
	img := n.Image()
	bootstrap, secured := adminAddress(img, n.cfg.NodeID)
	hint := "run the command to apply the static value, or remove the key from the node's configuration"
	if secured {
		hint += "; add --config with a client.properties to authenticate"
	}
	for _, o := range n.cfg.At(img).Overrides() {
		n.log.Warn("a static setting has no effect: a dynamic one in the cluster metadata overrides it",
			"key", o.StaticKey, "dynamic", o.Key+"="+o.Dynamic, "static", o.Key+"="+o.Static,
			"broker", cmp.Or(o.Broker, "all"), "command", o.Command(bootstrap), "hint", hint)
	}
	for _, r := range n.cfg.At(img).ReplacedRetention() {
		n.log.Warn("retention-default-replaced", "key", r.Key, "static", r.Own, "applied", r.Applied)
	}
}

// adminAddress picks the address to show in a suggested command. In order of priority, it prefers a listener of an
// unfenced broker, a listener without authentication, and a listener of this node. The address is empty if no broker is
// registered.
func adminAddress(img *image.Image, self record.NodeID) (address string, secured bool) {
	best := -1
	for b := range img.Brokers() {
		for _, e := range b.Endpoints {
			rank := 0
			for _, preferred := range []bool{!b.Fenced, e.SecurityProtocol == 0, b.ID == self} {
				if rank *= 2; preferred {
					rank++
				}
			}
			if rank > best {
				best, secured = rank, e.SecurityProtocol != 0
				address = net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
			}
		}
	}
	return address, secured
}
