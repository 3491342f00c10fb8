// Package registry simulates schema registry nodes. They run the production state machine and write protocol, and their
// combined history must be linearizable. Start reading at New.
package registry

import (
	"fmt"
	"strconv"

	"odradek/core/base/prng"
	"odradek/internal/services/registry/state"
	model "odradek/linearizability/registry"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
	"odradek/sim/workload"
)

// New returns the workload.
func New(w *workload.Driver) workload.Workload { return &registryWorkload{driver: w} }

type registryWorkload struct {
	workload.Defaults
	driver  *workload.Driver
	nodes   []*node
	legacy  []state.Record // records written by an earlier registry, which formats its keys differently
	history []model.Operation
	clock   int64 // a logical clock that orders the starts and ends of requests
	maxID   int   // the highest ID in any response
}

var subjects = []string{"a", "b", "c"}

func (r *registryWorkload) Start() {
	if r.driver.Opt.Registry.Nodes == 0 {
		return
	}
	for i, subject := range subjects {
		v := model.Version{Subject: subject, Number: 1, ID: i + 1, Schema: i + 1}
		r.legacy = append(r.legacy, state.Record{
			Key:   fmt.Appendf(nil, `{"subject":%q,"version":1,"magic":0,"keytype":"SCHEMA"}`, subject),
			Value: fmt.Appendf(nil, `{"subject":%q,"version":1,"id":%d,"schema":"%d"}`, subject, v.ID, v.Schema)})
		r.record(model.Operation{Node: "legacy", Begin: r.tick(), Offset: int64(i), NextOffset: int64(i + 1),
			Request:  model.Request{Kind: model.Register, Subject: subject, Schema: v.Schema},
			Response: model.Response{Versions: []model.Version{v}, Wrote: true}})
	}
	r.nodes = make([]*node, r.driver.Opt.Registry.Nodes)
	for i := range r.nodes {
		r.startNode(i, scenario.Source(r.driver.Opt.Seed, scenario.ForRegistry+1+scenario.Purpose(i)))
	}
}

func (r *registryWorkload) Pending() string {
	for _, n := range r.nodes {
		if !n.finished {
			return n.name + " has not completed its final requests"
		}
	}
	return ""
}

func (r *registryWorkload) Stop() {
	if len(r.nodes) == 0 {
		return
	}
	for _, n := range r.nodes {
		n.stop()
	}
	if err := model.Check(r.history); err != nil {
		r.driver.Fail(cluster.Correctness, "registry", err.Error())
	}
}

func (r *registryWorkload) tick() int64 {
	r.clock++
	return r.clock
}

func (r *registryWorkload) record(op model.Operation) {
	op.End = r.tick()
	r.history = append(r.history, op)
	for _, v := range op.Response.Versions {
		r.maxID = max(r.maxID, v.ID)
	}
	r.driver.Note(op.Node, fmt.Sprintf("registry request %+v: %+v in-doubt=%t", op.Request, op.Response, op.InDoubt))
}

// randomRequest returns a random request. After a soft delete, it usually deletes permanently.
func (r *registryWorkload) randomRequest(rng *prng.Source, previous model.Request) model.Request {
	deleted := previous.Kind == model.DeleteSubject || previous.Kind == model.DeleteVersion
	if deleted && !previous.Permanent && rng.IntN(4) > 0 {
		previous.Permanent = true
		return previous
	}
	subject := scenario.Pick(rng, subjects...)
	register := model.Request{Kind: model.Register, Subject: subject, Schema: scenario.Between(rng, 1, 12)}
	return scenario.Pick(rng, register, register, register, register, model.Request{Kind: model.List},
		model.Request{Kind: model.GetLatest, Subject: subject},
		model.Request{Kind: model.GetByID, ID: r.maxID},
		model.Request{Kind: model.GetByID, ID: scenario.Between(rng, 1, r.maxID+1)},
		model.Request{Kind: model.DeleteSubject, Subject: subject},
		model.Request{Kind: model.DeleteVersion, Subject: subject, Number: scenario.Between(rng, 1, 3)})
}

var stateKinds = map[model.Kind]state.Kind{model.Register: state.Register, model.GetLatest: state.GetVersion,
	model.GetByID: state.GetByID, model.List: state.ListSchemas, model.DeleteVersion: state.DeleteVersion,
	model.DeleteSubject: state.DeleteSubject}

func stateRequest(r model.Request) state.Request {
	if r.Kind == model.GetLatest {
		r.Number = state.Latest
	}
	return state.Request{Kind: stateKinds[r.Kind], Subject: r.Subject, Version: int32(r.Number), ID: int32(r.ID),
		Schema: state.Schema{Text: strconv.Itoa(r.Schema)}, Permanent: r.Permanent, Deleted: r.Kind == model.List}
}

func modelResponse(kind model.Kind, r state.Response) model.Response {
	if r.Err != nil {
		return model.Response{Code: r.Err.Code}
	}
	if r.Version != nil && kind != model.DeleteVersion {
		r.Versions = []*state.Version{r.Version}
	}
	out := model.Response{Wrote: r.Changed}
	for _, v := range r.Versions {
		schema, _ := strconv.Atoi(v.Text)
		out.Versions = append(out.Versions, model.Version{Subject: v.Subject, Number: int(v.Number), ID: int(v.ID),
			Schema: schema, Deleted: v.Deleted})
	}
	return out
}

// numberSchema is the simulator's schema format. It implements state.Formats and state.Parsed.
type numberSchema int

func (numberSchema) Parse(_ *state.View, _ string, s *state.Schema, _ bool) (state.Parsed, error) {
	n, err := strconv.Atoi(s.Text)
	return numberSchema(n), err
}

func (s numberSchema) Canonical() string { return strconv.Itoa(int(s)) }

func (s numberSchema) Normalized() string { return s.Canonical() }

func (s numberSchema) Differences(writer state.Parsed, _ string) ([]string, error) {
	if model.Compatible(int(s), int(writer.(numberSchema))) {
		return nil, nil
	}
	return []string{"the reader's number is too low"}, nil
}
