package join

import (
	"odradek/core/config"
	"odradek/node/doctor"
)

// adviseRollback recommends the setting with which Kafka can open the log directories even after a crash.
func (n *Node) adviseRollback() []doctor.Finding {
	if !n.Config.Broker || !n.Config.WriteBehind {
		return nil
	}
	return []doctor.Finding{passed("rollback", "set %s=false for as long as you may roll back to Apache Kafka; "+
		"otherwise, Kafka starts after a crash of this node only once you have run odradek recover",
		config.WriteBehindKey)}
}
