package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"odradek/core/image"
)

// Entries returns what the image holds for a resource.
func Entries(img *image.Image, kind image.ResourceType, name string) []Entry {
	set := img.Config(kind, name)
	if len(set) == 0 {
		return nil
	}
	out := make([]Entry, len(set))
	for i, e := range set {
		out[i] = Entry{e.Name, e.Value}
	}
	return out
}

// MinInsync is the config that all brokers must agree on while eligible leader replicas are on.
const MinInsync = "min.insync.replicas"

// dynamic are the values that the metadata log gives to keys of the node, apart from its own configuration.
type dynamic struct {
	own      []image.ConfigEntry // for this broker
	cluster  []image.ConfigEntry // for every broker
	eligible bool                // eligible leader replicas are on: this broker has no MinInsync of its own, whatever an earlier version stored

	replaced []Entry // see replacedRetention
}

func dynamicOf(img *image.Image, n *Node) dynamic {
	return dynamic{own: img.Config(image.ResourceBroker, strconv.Itoa(int(n.NodeID))), cluster: img.Config(image.ResourceBroker, ""),
		eligible: img.Feature(image.EligibleLeaders) > 0, replaced: n.replacedRetention(img)}
}

func (d *dynamic) equal(other *dynamic) bool {
	return d.eligible == other.eligible && slices.Equal(d.own, other.own) && slices.Equal(d.cluster, other.cluster) &&
		slices.Equal(d.replaced, other.replaced)
}

// ofCluster returns the default for all brokers, if it can act.
func (d *dynamic) ofCluster(k *Key) (string, bool) {
	value, ok := acting(d.cluster, k)
	return value, ok && !IsListenerKey(k.Name)
}

// ofBroker returns the value that this broker alone has of a key, if it can act.
func (d *dynamic) ofBroker(k *Key) (string, bool) {
	if d.eligible && k.Name == MinInsync {
		return "", false
	}
	return acting(d.own, k)
}

// Dynamic reports whether the metadata log may set a key of the node: those that give topics their
// defaults, those that are read anew while it runs, those of listeners, and what Kafka changes so
// and has no effect here.
func (k *Key) Dynamic() bool {
	return k.Fixed == "" && (slices.Contains(liveKeys[:], k.Name) || slices.Contains(ineffectiveKeys[:], k.Name) ||
		isTopics(k.Name) || IsListenerKey(k.Name))
}

func isTopics(name string) bool {
	return slices.ContainsFunc(topicSynonyms[:], func(s [2]string) bool { return s[1] == name })
}

// At returns the node's configuration as the image changes it: n, if nothing changed since n. What is stored and cannot act is left out (see IgnoredBroker).
func (n *Node) At(img *image.Image) *Node {
	d := dynamicOf(img, n)
	if n.dynamic.equal(&d) {
		return n
	}
	return n.with(d)
}

// with returns the node's configuration as other values of the metadata log change it.
func (n *Node) with(d dynamic) *Node {
	next := *n
	next.dynamic = d
	next.reloadLive()
	next.reloadOtherSettings(&n.dynamic)
	var err error
	if next.topicDefaults, err = n.defaultsUnder(&d); err == nil {
		next.Topic, err = ParseTopic(&next, nil)
	}
	if err != nil {
		panic("invariant: a dynamic config was not checked: " + err.Error())
	}
	return &next
}

// defaultsUnder are what topics get while the metadata log says d. Only what it says is read, since the image changes often and this seldom.
func (n *Node) defaultsUnder(d *dynamic) (values, error) {
	if len(d.own)+len(d.cluster)+len(d.replaced) == 0 {
		return n.ownDefaults, nil
	}
	var said []Entry
	for _, s := range topicSynonyms {
		if !d.names(s[1]) {
			continue
		}
		k, _ := Find(NodeKeys, s[1])
		value, ok := d.ofBroker(k)
		if !ok {
			value, ok = acting(d.cluster, k)
		}
		if !ok {
			value, ok = lookup(d.replaced, k.Name)
		}
		if ok {
			said = append(said, topicDefaultOf(s[0], k.Read(value)))
		}
	}
	v := n.ownDefaults.clone(len(said))
	return v, v.take(said, (*Key).checkStored)
}

// names reports whether anything is stored for a key.
func (d *dynamic) names(key string) bool {
	of := func(e image.ConfigEntry) bool { return e.Name == key }
	_, isReplaced := lookup(d.replaced, key)
	return isReplaced || slices.ContainsFunc(d.own, of) || slices.ContainsFunc(d.cluster, of)
}

// acting returns the value that stored entries give to a key of the node, if it can act.
func acting(stored []image.ConfigEntry, k *Key) (string, bool) {
	for _, e := range stored {
		if e.Name == k.Name && k.Dynamic() && k.checkStored(e.Value) == nil {
			return e.Value, true
		}
	}
	return "", false
}

// IgnoredBroker counts what the image holds for brokers and does not act here.
func IgnoredBroker(n *Node, img *image.Image) int {
	d := dynamicOf(img, n)
	ignored := img.ConfigCount(image.ResourceBroker)
	for _, e := range d.own {
		if k, _ := Known(e.Name); k != nil {
			if _, acts := d.ofBroker(k); acts {
				ignored--
			}
		}
	}
	for _, e := range d.cluster {
		if k, _ := Known(e.Name); k != nil {
			if _, acts := d.ofCluster(k); acts {
				ignored--
			}
		}
	}
	return ignored
}

// CheckTopicChange reports what is wrong with the configs that a topic would have. What it has already and stays is not looked at by itself: a topic that
// another broker made may hold what does not act here, and its other configs can still be changed.
func CheckTopicChange(node *Node, before, after []Entry) error {
	var acting []Entry
	for _, e := range after {
		_, err := parse(TopicKeys, []Entry{e})
		if err != nil && !slices.Contains(before, e) {
			return err
		}
		if err == nil {
			acting = append(acting, e)
		}
	}
	return cmp.Or(CheckTopic(node, acting), checkTieringChange(before, after))
}

// CheckBrokerChange is CheckTopicChange for what the metadata log says of a broker, or of all.
func CheckBrokerChange(before, after []Entry) error {
	for _, e := range after {
		if slices.Contains(before, e) {
			continue
		}
		k, _ := Known(e.Key)
		if of, topics := synonymOf(e.Key); topics && k == nil {
			return fmt.Errorf("Cannot update these configs dynamically: [%s]. This is a topic property; the broker "+
				"property is %s", e.Key, of)
		}
		if slices.Contains(storeKeys, e.Key) {
			//lint:ignore ST1005 this is Kafka's text
			return fmt.Errorf("These security configs can be dynamically updated only per-listener using the "+
				"listener prefix: [%s]", e.Key)
		}
		if k == nil || !k.Dynamic() {
			return fmt.Errorf("Cannot update these configs dynamically: [%s]", e.Key)
		}
		if err := cmp.Or(k.Check(e.Value), checkListenerValue(e)); err != nil {
			return err
		}
	}
	return nil
}
