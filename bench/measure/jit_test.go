package measure

import (
	"os"
	"runtime"
	"testing"
	"time"
)

func TestJITThreads(t *testing.T) {
	self := []int{os.Getpid()}
	if found := ReadJITThreads(self); len(found) > 0 {
		t.Fatalf("a Go process has the compiler threads %v", found)
	}
	runtime.LockOSThread() // never unlocked, so the renamed thread ends with the test
	if err := os.WriteFile("/proc/thread-self/comm", []byte("C2 CompilerThread0"), 0); err != nil {
		t.Fatal(err)
	}
	if found := ReadJITThreads(self); len(found) != 1 {
		t.Errorf("found %v, want one compiler thread", found)
	}
	before := JITThreads{"stays": time.Second, "ends": time.Minute}
	if got := (JITThreads{"stays": 3 * time.Second, "starts": time.Second}).Since(before); got != 3*time.Second {
		t.Errorf("the threads used %v, want 3s", got)
	}
}
