package runtime

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/icebergmsg"
	"odradek/core/replica"
	"odradek/core/request"
	"odradek/core/request/tableguard"
	"odradek/internal/base/membudget"
	"odradek/internal/base/trouble"
)

// Tables is the service that writes a broker's Iceberg tables. Only Complete may block.
type Tables interface {
	Manage(*icebergmsg.Request) *icebergmsg.Response
	Troubles() []trouble.Trouble
	// Complete pauses the writes to topics, and waits a few seconds until their tables have all records. It returns a
	// message for each topic whose table does not.
	Complete(topics []string) (rejections map[string]string)
	// ResumeWrites ends that pause for a topic that was not deleted.
	ResumeWrites(topic string)
}

// SetTables connects the service with requests and health checks.
func (n *Node) SetTables(t Tables) { n.tables.Store(&t) }

// HoldForTable reports a table's offsets to the core, which then owns h.
func (n *Node) HoldForTable(h *contract.TableHold) {
	n.mailbox.submit([]contract.Event{{Kind: contract.EvTableHold, TableHold: h}})
}

// EndsTableHold reports whether a directory is too full to keep records for Iceberg tables.
func (s Space) EndsTableHold() bool { return replica.EndsHold(s.Free, s.Total) }

// MemoryBudget returns the shares of the node's memory limit.
func (n *Node) MemoryBudget() membudget.Budget { return n.budget }

// Schemas returns Options.Schemas.
func (n *Node) Schemas() Schemas { return n.schemas }

func (n *Node) manageIceberg(req *icebergmsg.Request) *icebergmsg.Response {
	if t := n.tables.Load(); t != nil {
		return (*t).Manage(req)
	}
	return &icebergmsg.Response{ErrorCode: errcode.LeaderNotAvailable,
		Message: "the broker has not started its Iceberg writer"}
}

// tableTroubles also covers a broker that was started without iceberg.url although a topic has a table.
func (n *Node) tableTroubles() (list []trouble.Trouble) {
	if t := n.tables.Load(); t != nil {
		return (*t).Troubles()
	}
	img := n.Image()
	if img == nil || !n.cfg.Broker || n.cfg.Iceberg.URL != "" {
		return nil
	}
	for t := range img.Topics() {
		if tableguard.HasTable(img, t.Name) {
			problem := trouble.TableFailing(int32(n.cfg.NodeID), t.Name, "the broker has no "+config.IcebergURLKey)
			problem.Next = "restart the broker with iceberg.url, or set odradek.iceberg.mode=off on the topic"
			list = append(list, problem)
		}
	}
	return list
}

// completeTables precedes a deletion of topics.
func (n *Node) completeTables(req *kmsg.DeleteTopicsRequest) request.After {
	img := n.Image()
	if img == nil {
		return nil
	}
	tables := n.tables.Load()
	if tables == nil {
		return tableguard.Filter(req, img, tableguard.WithoutWriter(img, n.cfg.NodeID))
	}
	var completed []string
	addRejections := tableguard.Filter(req, img, func(topics []string) map[string]string {
		completed = topics
		return (*tables).Complete(topics)
	})
	return func(resp kmsg.Response) {
		if addRejections != nil {
			addRejections(resp)
		}
		for _, topic := range tableguard.Kept(resp.(*kmsg.DeleteTopicsResponse), completed) {
			(*tables).ResumeWrites(topic)
		}
	}
}
