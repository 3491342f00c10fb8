package config

// GroupsTopic stores the group metadata and the committed offsets.
const GroupsTopic = "__consumer_offsets"

// TransactionsTopic stores the state of transactional IDs.
const TransactionsTopic = "__transaction_state"

// ShareStateTopic is where share coordinators keep the delivery state of share groups.
const ShareStateTopic = "__share_group_state"

// InternalTopic reports whether only coordinators may write to a topic. Clients may read it.
func InternalTopic(name string) bool {
	_, served := CoordinatorOfTopic(name)
	return served
}
