package workload

// addAdminProbers adds the probers for requests that change the metadata.
func (c *Client) addAdminProbers() {}
