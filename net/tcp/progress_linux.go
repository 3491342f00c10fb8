//go:build linux && !portable

package tcp

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// lastProgress returns the time since the kernel last received data or an acknowledgement of new data. Read and Write
// calls do not reveal this: a reader sleeps until its low-water mark is reached, and a write returns as soon as the
// bytes are in the socket buffer.
func (w *progressConn) lastProgress() (ago time.Duration, ok bool) {
	conn, ok := w.Conn.(*net.TCPConn)
	if !ok {
		return 0, false
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0, false
	}
	var info *unix.TCPInfo
	if raw.Control(func(fd uintptr) {
		info, err = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	}) != nil || err != nil || info.Bytes_acked == 0 { // emulated kernels leave the fields empty
		return 0, false
	}
	ms := int64(info.Last_data_recv)
	if info.Bytes_acked > w.acked {
		acked := int64(info.Last_ack_recv)
		if info.Unacked == 0 { // later acknowledgements are those of keep-alive probes
			acked = max(acked, int64(info.Last_data_sent)-int64(info.Rto)/1000)
		}
		w.acked, ms = info.Bytes_acked, min(ms, acked)
	}
	return time.Duration(ms) * time.Millisecond, true
}
