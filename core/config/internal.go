package config

// GroupsTopic is where coordinators keep groups and committed offsets.
const GroupsTopic = "__consumer_offsets"

// TransactionsTopic is where coordinators keep transactional ids.
const TransactionsTopic = "__transaction_state"

// ShareStateTopic is where share coordinators keep the delivery state of share groups.
const ShareStateTopic = "__share_group_state"

// InternalTopic reports whether a topic is one that only coordinators write to. Clients read it.
func InternalTopic(name string) bool {
	_, served := CoordinatorOfTopic(name)
	return served
}
