package mirror

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// RequestForKey returns an empty MirrorAppend, AlterMirror or DescribeMirrors request. It returns nil for any other
// key.
func RequestForKey(key api.Key) kmsg.Request {
	switch key {
	case api.MirrorAppend:
		return &AppendRequest{}
	case api.AlterMirror:
		return &AlterRequest{}
	case api.DescribeMirrors:
		return &DescribeRequest{}
	}
	return nil
}

// The following methods implement kmsg.Request and kmsg.Response.

func (*AppendRequest) Key() int16                    { return int16(api.MirrorAppend) }
func (*AppendRequest) MaxVersion() int16             { return 0 }
func (*AppendRequest) IsFlexible() bool              { return true }
func (m *AppendRequest) SetVersion(v int16)          { m.Version = v }
func (m *AppendRequest) GetVersion() int16           { return m.Version }
func (m *AppendRequest) ResponseKind() kmsg.Response { return &AppendResponse{Version: m.Version} }

func (*AppendResponse) Key() int16                  { return int16(api.MirrorAppend) }
func (*AppendResponse) MaxVersion() int16           { return 0 }
func (*AppendResponse) IsFlexible() bool            { return true }
func (m *AppendResponse) SetVersion(v int16)        { m.Version = v }
func (m *AppendResponse) GetVersion() int16         { return m.Version }
func (m *AppendResponse) AppendTo(b []byte) []byte  { return write(b, m) }
func (m *AppendResponse) ReadFrom(b []byte) error   { return read(b, m) }
func (m *AppendResponse) RequestKind() kmsg.Request { return &AppendRequest{Version: m.Version} }

func (*AlterRequest) Key() int16                    { return int16(api.AlterMirror) }
func (*AlterRequest) MaxVersion() int16             { return 0 }
func (*AlterRequest) IsFlexible() bool              { return true }
func (m *AlterRequest) SetVersion(v int16)          { m.Version = v }
func (m *AlterRequest) GetVersion() int16           { return m.Version }
func (m *AlterRequest) AppendTo(b []byte) []byte    { return write(b, m) }
func (m *AlterRequest) ReadFrom(b []byte) error     { return read(b, m) }
func (m *AlterRequest) ResponseKind() kmsg.Response { return &AlterResponse{Version: m.Version} }

func (*AlterResponse) Key() int16                  { return int16(api.AlterMirror) }
func (*AlterResponse) MaxVersion() int16           { return 0 }
func (*AlterResponse) IsFlexible() bool            { return true }
func (m *AlterResponse) SetVersion(v int16)        { m.Version = v }
func (m *AlterResponse) GetVersion() int16         { return m.Version }
func (m *AlterResponse) AppendTo(b []byte) []byte  { return write(b, m) }
func (m *AlterResponse) ReadFrom(b []byte) error   { return read(b, m) }
func (m *AlterResponse) RequestKind() kmsg.Request { return &AlterRequest{Version: m.Version} }

func (*DescribeRequest) Key() int16                    { return int16(api.DescribeMirrors) }
func (*DescribeRequest) MaxVersion() int16             { return 0 }
func (*DescribeRequest) IsFlexible() bool              { return true }
func (m *DescribeRequest) SetVersion(v int16)          { m.Version = v }
func (m *DescribeRequest) GetVersion() int16           { return m.Version }
func (m *DescribeRequest) AppendTo(b []byte) []byte    { return write(b, m) }
func (m *DescribeRequest) ReadFrom(b []byte) error     { return read(b, m) }
func (m *DescribeRequest) ResponseKind() kmsg.Response { return &DescribeResponse{Version: m.Version} }

func (*DescribeResponse) Key() int16                  { return int16(api.DescribeMirrors) }
func (*DescribeResponse) MaxVersion() int16           { return 0 }
func (*DescribeResponse) IsFlexible() bool            { return true }
func (m *DescribeResponse) SetVersion(v int16)        { m.Version = v }
func (m *DescribeResponse) GetVersion() int16         { return m.Version }
func (m *DescribeResponse) AppendTo(b []byte) []byte  { return write(b, m) }
func (m *DescribeResponse) ReadFrom(b []byte) error   { return read(b, m) }
func (m *DescribeResponse) RequestKind() kmsg.Request { return &DescribeRequest{Version: m.Version} }
