package clientlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/internal/base/poll"
)

// ErrEmptyStore is wrapped by the error of a claim that found no data of this cluster in the object store, or could not
// read the store.
var ErrEmptyStore = errors.New("nothing was claimed")

// ClaimOptions are the options of ClaimTierWith.
type ClaimOptions struct {
	DryRun     bool // only compare the store with the metadata
	AllowEmpty bool // accept a store that has no data of this cluster
	KeepLogEnd bool // do not adopt records beyond the ends of the local logs
}

// ClaimReport describes how the object store differed from the cluster metadata.
type ClaimReport struct {
	StoreID string
	// FirstLaterPoint and LastLaterPoint are the first and last restore points that are in the store but not in the
	// metadata. They are 0 if there are none.
	FirstLaterPoint, LastLaterPoint int64
	// UnknownTopics are the IDs of topics that have objects, but that the metadata does not know.
	UnknownTopics []string
	// UnknownPartitions lists, as TOPIC-N, the partitions that have objects although they do not exist or do not use
	// the store.
	UnknownPartitions []string
	Empty             bool // a dry run found no data of this cluster in the store
	Partitions        []TierPartition
}

// ClaimTier is ClaimTierWith without options.
func (a *Admin) ClaimTier(ctx context.Context, progress func(string)) error {
	_, err := a.ClaimTierWith(ctx, ClaimOptions{}, progress)
	return err
}

// ClaimTierWith declares this cluster the owner of its store ID. This resolves a conflict with a clone of the cluster,
// or with objects that the cluster wrote but no longer has in its metadata. Stop any other cluster that uses the store
// ID first. Each partition then adopts the objects that continue its log, leaves other unknown objects in the store,
// and uploads the data that the store lacks.
func (a *Admin) ClaimTierWith(ctx context.Context, o ClaimOptions, progress func(string)) (*ClaimReport, error) {
	resp, err := a.manageTier(ctx, proto.Any(), tiermsg.ManageTierRequest{})
	if err != nil {
		return nil, err
	}
	if resp.Store == (record.UUID{}) {
		return nil, errors.New("there is nothing to claim: the cluster has not used its object store yet")
	}
	before, err := a.requireOptionSupport(ctx)
	if err != nil {
		return nil, err
	}
	options := tiermsg.Options{AllowEmpty: o.AllowEmpty, KeepLogEnd: o.KeepLogEnd, Compared: o.DryRun}
	first := tiermsg.ManageTierRequest{Action: tiermsg.Claim, Options: options}
	then := tiermsg.ManageTierRequest{Action: tiermsg.Verify, AllTopics: true}
	if o.DryRun {
		first.Action, then.Action, then.Options = tiermsg.Compare, tiermsg.Compare, options
	}
	survey, err := a.surveyStore(ctx, int32(resp.Coordinator), first, progress)
	if err != nil {
		return nil, err
	}
	report := &ClaimReport{StoreID: resp.Store.String(), FirstLaterPoint: survey.LaterPoints.First,
		LastLaterPoint: survey.LaterPoints.Last, UnknownPartitions: survey.UnknownPartitions, Empty: survey.Empty}
	for _, id := range survey.UnknownTopics {
		report.UnknownTopics = append(report.UnknownTopics, id.String())
	}
	if !survey.Empty {
		report.Partitions, _, err = a.auditTier(ctx, then, TierPartitions(before), progress)
	}
	return report, err
}

// requireOptionSupport returns the status of all brokers, or an error if a broker would ignore the options of a
// request.
func (a *Admin) requireOptionSupport(ctx context.Context) ([]TierStatus, error) {
	brokers, err := a.TierStatus(ctx)
	for i := range brokers {
		if !brokers[i].Reviews {
			return nil, fmt.Errorf("broker %d runs an earlier release, which reads no content and deletes the objects "+
				"that the metadata does not know: upgrade all nodes first", brokers[i].Broker)
		}
	}
	return brokers, err
}

// surveyStore sends a Claim or Compare request to one broker, and waits until that broker has finished processing it.
func (a *Admin) surveyStore(ctx context.Context, broker int32, req tiermsg.ManageTierRequest,
	progress func(string)) (survey tiermsg.Survey, err error) {
	claims, wait := req.Action == tiermsg.Claim, a.newStallTimer()
	err = poll.Until(ctx, progress, func() (string, error) {
		resp, err := a.manageTier(ctx, proto.Broker(broker), req)
		if req.Action = tiermsg.Status; err != nil {
			return "", err
		}
		switch survey = resp.Survey; {
		case resp.Claiming:
			cause := cmp.Or(failureOf(resp.Failures, "owner"), resp.Stalled)
			return wait.check(poll.Because(fmt.Sprintf("broker %d is checking the store and its owner", broker), cause),
				cause != "", 0)
		case survey.Error != "":
			return "", fmt.Errorf("%w, because of an error on broker %d: %s", ErrEmptyStore, broker, survey.Error)
		case survey.Empty && !req.AllowEmpty:
			return "", fmt.Errorf("%w, because %s has no object of this cluster (store ID %s): check the URL, and "+
				"that the store is mounted", ErrEmptyStore, resp.URL, resp.Store)
		case claims && resp.Conflict:
			return "", fmt.Errorf("broker %d reports a conflict again, so another cluster still uses the store: "+
				"stop it, and claim the store again", broker)
		}
		return "", nil
	})
	return survey, err
}
