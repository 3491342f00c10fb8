package workload

// addGroupProbers adds the probers for consumer, share and streams groups.
func (c *Client) addGroupProbers() {}
