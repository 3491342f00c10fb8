package group

import "encoding/binary"

// topicLists holds the distinct subscriptions of a group. Even a large group has few, so its members share them. The
// group's memory and the cost of a heartbeat then do not grow with members × topics. The zero value is empty.
type topicLists struct {
	byKey  map[string]*topicList
	topics map[string]int // the number of lists that contain each topic
}

// topicList is a sorted list of topic names. Do not modify it.
type topicList struct {
	names   []string
	members int
}

func topicListKey(names []string) string {
	var key []byte
	for _, name := range names {
		key = append(binary.AppendUvarint(key, uint64(len(name))), name...)
	}
	return string(key)
}

// acquire returns the list with these names, for one more member.
func (t *topicLists) acquire(names []string) *topicList {
	if t.byKey == nil {
		t.byKey, t.topics = map[string]*topicList{}, map[string]int{}
	}
	key := topicListKey(names)
	list := t.byKey[key]
	if list == nil {
		list = &topicList{names: names}
		t.byKey[key] = list
		for _, name := range names {
			t.topics[name]++
		}
	}
	list.members++
	return list
}

// release reverts acquire. It ignores nil.
func (t *topicLists) release(list *topicList) {
	if list == nil {
		return
	}
	list.members--
	if list.members > 0 {
		return
	}
	delete(t.byKey, topicListKey(list.names))
	for _, name := range list.names {
		t.topics[name]--
		if t.topics[name] == 0 {
			delete(t.topics, name)
		}
	}
}
