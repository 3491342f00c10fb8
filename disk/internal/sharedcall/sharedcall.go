// Package sharedcall lets concurrent callers share one sync, like a group commit. Start reading at Call.Do.
package sharedcall

import "sync"

// Call runs one function at a time on behalf of all waiting callers. The zero value is ready to use.
type Call struct {
	mu           sync.Mutex
	changed      sync.Cond
	begun, ended uint64
	err          error
}

// Do returns after a run that began after Do was called. All callers must pass equivalent functions. After a failure,
// Do always returns that error, because a sync that succeeds after a failed one proves nothing.
func (c *Call) Do(run func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changed.L == nil {
		c.changed.L = &c.mu
	}
	for needed := c.begun + 1; c.ended < needed && c.err == nil; {
		if c.begun > c.ended {
			c.changed.Wait()
			continue
		}
		c.begun++
		c.err = c.unlocked(run)
		c.ended++
		c.changed.Broadcast()
	}
	return c.err
}

func (c *Call) unlocked(run func() error) error {
	c.mu.Unlock()
	defer c.mu.Lock()
	return run()
}
