package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/security"
	"odradek/net/sasl"
	"odradek/net/secure"
	"odradek/net/tcp"
)

// connectAsNode connects to the inter-broker listener with the certificate and credentials of a node.
func connectAsNode(cfg *config.Node, entries []config.Entry, domain string, timeout time.Duration) (
	*clientlib.Client, error) {
	listeners, err := security.Read(cfg, entries)
	if err != nil {
		return nil, err
	}
	registered := cfg.Registered()
	at := slices.IndexFunc(registered, func(l config.Listener) bool { return l.Name == cfg.InterBroker })
	own := slices.IndexFunc(listeners, func(l *security.Listener) bool { return l.Name == cfg.InterBroker })
	if at < 0 || own < 0 {
		return nil, fmt.Errorf("the inter-broker listener %s is not advertised", cfg.InterBroker)
	}
	l, port := listeners[own], strconv.Itoa(int(registered[at].Port))
	client := clientlib.Config{ClientID: "odradek-preflight", Timeout: timeout, Login: l.Own,
		Bootstrap: net.JoinHostPort(registered[at].Host, port) + "," + net.JoinHostPort(domain, port)}
	if err := sasl.Equip(l.Own); err != nil {
		return nil, err
	}
	if l.Protocol.TLS() {
		certificates, err := secure.Read(&l.TLS)
		if err != nil {
			return nil, err
		}
		client.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return certificates.Dial(ctx, address, tcp.Dial)
		}
	}
	return clientlib.New(client)
}

// readDuties asks the cluster about all nodes. It reads the cordons first: a broker that is cordoned by then cannot
// receive a replica that the later requests miss.
func readDuties(ctx context.Context, admin *clientlib.Admin, replicas int32) (map[int32]duties, error) {
	nodes := map[int32]duties{}
	update := func(id int32, change func(*duties)) {
		d := nodes[id]
		change(&d)
		nodes[id] = d
	}
	cluster, err := admin.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	for _, b := range cluster.Brokers {
		if b.ID < replicas {
			continue
		}
		dirs, err := admin.LogDirs(ctx, b.ID)
		if err != nil {
			return nil, err
		}
		open := slices.ContainsFunc(dirs, func(d clientlib.LogDir) bool { return d.Err == nil && !d.Cordoned })
		update(b.ID, func(d *duties) { d.uncordoned = open })
	}
	if restricted, err := admin.Restricted(ctx); err != nil {
		return nil, err
	} else if restricted {
		return nil, errors.New("the principal of the nodes cannot describe all topics; add it to super.users")
	}
	topics, err := admin.Topics(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range topics {
		for _, p := range t.Partitions {
			for _, id := range p.Replicas {
				update(id, func(d *duties) { d.replicas++ })
			}
		}
	}
	quorum, err := admin.Quorum(ctx)
	for _, v := range quorum.Voters {
		update(v.ID, func(d *duties) { d.voter = true })
	}
	return nodes, err
}

// dynamicDefault returns the cluster-wide dynamic value of a broker property, or "" if it has none.
func dynamicDefault(ctx context.Context, admin *clientlib.Admin, key string) (string, error) {
	entries, err := admin.Configs(ctx, clientlib.Resource{Broker: true})
	for _, e := range entries {
		if e.Name == key && e.Value != nil {
			return *e.Value, err
		}
	}
	return "", err
}
