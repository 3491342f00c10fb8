package proto

import (
	"errors"
	"io"
	"testing"
)

// An old connection failure is not reported as the obstacle while another connection to the broker works.
func TestReachableBrokerIsNoObstacle(t *testing.T) {
	c := &Client{peers: []*peer{{broker: 1, cause: io.EOF}}}
	c.meta.brokers = map[int32]broker{1: {}}
	c.meta.topics = map[string]*topic{"a": {partitions: []leader{{broker: 1}}}}
	if e := c.obstacle("Produce", "a", 0); e == nil || !errors.Is(e, ErrUnreachable) {
		t.Fatalf("without a connection: %v", e)
	}
	c.peers = append(c.peers, &peer{broker: 1, link: &Link{versions: map[int16][2]int16{}}})
	if e := c.obstacle("Produce", "a", 0); e != nil {
		t.Errorf("with a connection: %v", e)
	}
}
