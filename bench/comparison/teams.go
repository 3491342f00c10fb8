package comparison

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"odradek/bench/clouddisk"
	"odradek/bench/target"
	"odradek/internal/base/freeport"
	"odradek/internal/testkit/testcluster"
)

// team identifies a cluster that cells share.
type team struct {
	side  Side
	nodes int
	cloud bool // its data is on the emulated cloud disk
}

func (c *Cell) team(e Entrant) team { return team{e.Side, c.Nodes, c.Cloud} }

// cellsOf returns the cells that run on a cluster of this size and disk.
func (a *Arena) cellsOf(which team) []*Cell {
	return slices.DeleteFunc(slices.Clone(a.Cells), func(c *Cell) bool {
		return c.Alone || c.team(Entrant{Side: which.side}) != which
	})
}

// newTeam creates a cluster. A Kafka cluster replaces the previous one in the shared JVM.
func (a *Arena) newTeam(which team) (*standing, error) {
	if which.side == Bare {
		return a.newMinimalServer(which)
	}
	if which.cloud {
		if err := a.mountCloudDisk(); err != nil {
			return nil, err
		}
	}
	s := new(standing)
	brokers, err := a.newBrokers(which, s)
	switch {
	case err != nil:
	case which.side == Kafka:
		s.broker, err = &a.kafka, a.hostKafka(brokers)
	case len(brokers) == 1:
		s.broker = brokers[0]
	default:
		s.broker = &target.Several{Brokers: brokers}
	}
	return s, err
}

func (a *Arena) newMinimalServer(which team) (_ *standing, err error) {
	server := target.NewBare(a.Dir)
	if a.needsTLS(which) {
		server.Keystore = a.keystore()
		server.TLSAddress, _, err = a.tlsListener(Bare, testcluster.Place{})
	}
	return &standing{broker: server, tlsAddress: server.TLSAddress}, err
}

func (a *Arena) needsTLS(which team) bool {
	return slices.ContainsFunc(a.cellsOf(which), func(c *Cell) bool { return c.Client != nil && c.Client.TLS })
}

func (a *Arena) newBrokers(which team, s *standing) (brokers []target.Broker, err error) {
	places, err := testcluster.Places(max(1, which.nodes))
	if err != nil {
		return nil, err
	}
	set, voters := []string{forHeld}, places
	if len(places) == 1 {
		voters = nil
	}
	if a.needsTLS(which) {
		var listener []string
		if s.tlsAddress, listener, err = a.tlsListener(which.side, places[0]); err != nil {
			return nil, err
		}
		set = append(set, listener...)
	}
	for _, place := range places {
		b, err := a.broker(which, set, place, voters)
		if err != nil {
			return nil, err
		}
		brokers = append(brokers, b)
	}
	return brokers, nil
}

func (a *Arena) hostKafka(brokers []target.Broker) error {
	maps.DeleteFunc(a.teams, func(t team, _ *standing) bool { return t.side == Kafka })
	var servers []*target.Kafka
	for _, b := range brokers {
		servers = append(servers, b.(*target.Kafka))
	}
	a.kafka.Classpath, a.kafka.Dir = a.Classpath, a.Dir
	return a.kafka.Run(servers)
}

func (a *Arena) keystore() string { return filepath.Join(a.Dir, "keystore.pem") }

func (a *Arena) certificate() string { return filepath.Join(a.Dir, "certificate.pem") }

// tlsListener returns the address and the settings of an additional listener for a single broker.
func (a *Arena) tlsListener(side Side, at testcluster.Place) (address string, set []string, err error) {
	keystore := a.keystore()
	if _, err := os.Stat(a.certificate()); err != nil {
		certificate, err := target.WriteKeystore(keystore)
		if err == nil {
			err = os.WriteFile(a.certificate(), certificate, 0o644)
		}
		if err != nil {
			return "", nil, err
		}
	}
	free, err := freeport.Addresses(1)
	if err != nil {
		return "", nil, err
	}
	listeners := "listeners=PLAINTEXT://" + at.Clients + ",SSL://" + free[0]
	protocols := "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT"
	if side == Kafka {
		listeners += ",CONTROLLER://" + at.Controllers
	}
	return free[0], []string{listeners, protocols, "ssl.keystore.type=PEM", "ssl.keystore.location=" + keystore}, nil
}

func (a *Arena) mountCloudDisk() (err error) {
	if a.cloud != nil {
		return nil
	}
	if a.cloud, err = clouddisk.Mount(a.Dir); err != nil {
		return Unable{err.Error()}
	}
	speed, err := a.cloud.Calibrate()
	if err == nil {
		a.cloudSpeed = &speed
		fmt.Fprintln(a.Says, "the emulated cloud disk measured", speed)
	}
	return err
}

// disk returns a directory on the disk of a cluster.
func (a *Arena) disk(which team) string {
	if which.cloud {
		return a.cloud.Dir
	}
	return a.Dir
}
