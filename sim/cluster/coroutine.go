package cluster

import "iter"

// Coroutine runs sequential code that the event loop resumes.
type Coroutine struct {
	resume func() (struct{}, bool)
	cancel func()
	yield  func(struct{}) bool
}

// coroutineExit is the panic value that unwinds a coroutine.
type coroutineExit struct{}

// NewCoroutine returns a coroutine that starts at the first call of Resume.
func NewCoroutine(body func()) *Coroutine {
	c := &Coroutine{}
	c.resume, c.cancel = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if cause := recover(); cause != nil && cause != (coroutineExit{}) {
				panic(cause)
			}
		}()
		c.yield = yield
		body()
	})
	return c
}

// Resume runs the body until it suspends itself or ends.
func (c *Coroutine) Resume() (suspended bool) {
	_, suspended = c.resume()
	return suspended
}

// Cancel unwinds a suspended coroutine.
func (c *Coroutine) Cancel() { c.cancel() }

// Suspend waits for the next call of Resume. Only the body may call it.
func (c *Coroutine) Suspend() {
	if !c.yield(struct{}{}) {
		c.Exit()
	}
}

// Exit ends the coroutine. Only the body may call it.
func (c *Coroutine) Exit() { panic(coroutineExit{}) }
