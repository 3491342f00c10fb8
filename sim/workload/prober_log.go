package workload

// addLogProbers adds the probers for partition logs, producers and transactions.
func (c *Client) addLogProbers() {}
