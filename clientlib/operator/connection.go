package main

import (
	"fmt"
	"os"
	"time"

	"odradek/clientlib"
	"odradek/internal/admin/kubernetes"
)

const (
	requestTimeout = 10 * time.Second
	// connectionAge is how long the operator uses a client before it reconnects. Reconnecting picks up renewed
	// credentials.
	connectionAge = 10 * time.Minute
)

// nodeAccess holds the settings with which the operator connects to the Odradek nodes.
type nodeAccess struct {
	connect  func() (*clientlib.Client, error)
	reserved []string // the super users and the user of the nodes
}

func newNodeAccess(flags options) (*nodeAccess, error) {
	config := clientlib.Config{ClientID: fieldManager, Timeout: requestTimeout, Bootstrap: flags.bootstrap}
	if flags.bootstrap != "" {
		return &nodeAccess{func() (*clientlib.Client, error) { return clientlib.New(config) }, []string{"node"}}, nil
	}
	node, err := kubernetes.ReadNode(os.Environ())
	if err != nil {
		return nil, fmt.Errorf("cannot read the configuration of the nodes from the environment: %w", err)
	}
	domain := flags.cluster + "." + flags.namespace + ".svc"
	return &nodeAccess{func() (*clientlib.Client, error) { return node.Connect(config, domain) },
		node.PrivilegedUsers()}, nil
}

// connection is the Kafka client of one loop.
type connection struct {
	access *nodeAccess
	client *clientlib.Client
	opened time.Time
}

func (c *connection) get() (_ *clientlib.Client, err error) {
	if time.Since(c.opened) > connectionAge {
		c.reset()
	}
	if c.client == nil {
		c.opened = time.Now()
		c.client, err = c.access.connect()
	}
	return c.client, err
}

// reset makes the next pass read the credentials again, and start from the bootstrap addresses.
func (c *connection) reset() {
	if c.client != nil {
		c.client.Close()
		c.client = nil
	}
}
