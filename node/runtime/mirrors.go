package runtime

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/mirror"
	"odradek/core/request"
)

// AnnotateMirrors adds the progress and errors of a broker's mirroring tasks to a DescribeMirrors response. It must not
// block.
type AnnotateMirrors func(*mirror.DescribeRequest, *mirror.DescribeResponse)

// SetMirrorAnnotator sets the function that completes each DescribeMirrors response.
func (n *Node) SetMirrorAnnotator(annotate AnnotateMirrors) { n.annotateMirrors.Store(&annotate) }

func (n *Node) describeMirrors(req *mirror.DescribeRequest) request.After {
	return func(resp kmsg.Response) {
		if annotate := n.annotateMirrors.Load(); annotate != nil {
			(*annotate)(req, resp.(*mirror.DescribeResponse))
		}
	}
}
