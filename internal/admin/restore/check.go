package restore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/tier/tiermsg"
)

// maxConcurrentRequests is the number of requests to the object store or the cluster that a restore has in flight.
const maxConcurrentRequests = 8

// checkBucket checks that the brokers can read the backup. They access it through their own tier.url.
func (r *restoreRun) checkBucket(brokers []clientlib.TierStatus) error {
	if len(brokers) == 0 {
		return errors.New("the cluster has no active broker")
	}
	for _, b := range brokers {
		own, err := config.ParseTierURL(b.URL)
		if err != nil {
			return fmt.Errorf("this release cannot read the tier.url of broker %d: %w", b.Broker, err)
		}
		if !r.SecurityOnly && !own.SameBucket(&r.backup.url) {
			return errorOf(ErrOptions, "--from must be in the bucket of the cluster's tier.url, but broker %d uses "+
				"%s: copy the backup into that bucket, or change tier.url", b.Broker, b.URL)
		}
	}
	return nil
}

func inParallel(n int, do func(i int) error) error {
	errs := make([]error, n)
	var running sync.WaitGroup
	for first := range min(n, maxConcurrentRequests) {
		running.Go(func() {
			for i := first; i < n; i += maxConcurrentRequests {
				if errs[i] = do(i); errs[i] != nil {
					return
				}
			}
		})
	}
	running.Wait()
	return errors.Join(errs...)
}

// check asks the controller to validate every request of the plan, and checks that the groups have no members.
func (r *restoreRun) check(ctx context.Context) error {
	var rejected []error
	for _, req := range r.plan.Requests() {
		req.ValidateOnly = true
		resp, err := r.send(ctx, req)
		if resp == nil {
			return err
		}
		r.noteSettings(req.Settings, resp.Settings)
		before := len(rejected)
		for i := range resp.Topics {
			if t := &resp.Topics[i]; t.ErrorCode != errcode.None {
				rejected = append(rejected, &proto.Error{Op: "cannot restore topic", Topic: t.Name, Partition: -1,
					Code: t.ErrorCode, Message: t.Message, Hint: r.hintFor(t)})
			}
		}
		if err != nil && len(rejected) == before {
			return err
		}
	}
	if len(rejected) > 0 {
		return errors.Join(rejected...)
	}
	return r.checkGroups(ctx)
}

func (r *restoreRun) hintFor(t *tiermsg.RestoreResult) string {
	if t.ErrorCode == errcode.InvalidConfig && strings.HasPrefix(t.Message, "Tiered Storage functionality") {
		return "to restore it to local disks instead, use -c remote.storage.enable=false"
	}
	if t.ErrorCode != errcode.TopicAlreadyExists {
		return ""
	}
	for _, other := range r.inProgress {
		if other.Name == t.Name {
			return fmt.Sprintf("it is being restored from point %d of store %s: repeat that restore, or delete the "+
				"topic", other.Source.Point, other.Source.Store)
		}
	}
	return "a restore never overwrites: delete the topic, or choose another name with --topic NAME=NEW"
}

// noteSettings reports the settings whose value in the target cluster will differ from the value in the backup.
func (r *restoreRun) noteSettings(settings []image.Record, results []tiermsg.SettingResult) {
	for i := range min(len(settings), len(results)) {
		switch results[i].Outcome {
		case tiermsg.SettingDifferent:
			r.warn("%s already exists with another value, and keeps that value", describeSetting(settings[i]))
		case tiermsg.SettingInvalid:
			r.warn("%s cannot be restored: %s", describeSetting(settings[i]), results[i].Message)
		}
	}
}

func describeSetting(setting image.Record) string {
	switch s := setting.(type) {
	case *image.UserScramCredentialRecord:
		return "the password of user " + s.Name
	case *image.AccessControlEntryRecord:
		return fmt.Sprintf("an ACL of %s on %s", s.Principal, s.ResourceName)
	case *image.ClientQuotaRecord:
		text := "the quota " + s.Key + " of"
		for _, e := range s.Entity {
			if e.Name == nil {
				text += " the default " + e.Type
			} else {
				text += " " + e.Type + " " + *e.Name
			}
		}
		return text
	case *image.ConfigRecord:
		if s.ResourceType == image.ResourceGroup {
			return fmt.Sprintf("the property %s of group %s", s.Name, s.ResourceName)
		}
		return "the cluster default " + s.Name
	}
	return setting.Type().String()
}

// checkGroups rejects groups that have members, because only the members of such a group can commit its offsets.
func (r *restoreRun) checkGroups(ctx context.Context) error {
	if len(r.plan.Groups) == 0 {
		return nil
	}
	listed, err := r.client.Admin().Groups(ctx)
	if err != nil {
		return err
	}
	wanted := map[string]bool{}
	for _, g := range r.plan.Groups {
		wanted[g.ID] = true
	}
	var problems []error
	for _, g := range listed {
		switch {
		case !wanted[g.ID]:
		case g.Type == clientlib.ShareGroupType:
			problems = append(problems, fmt.Errorf("cannot restore the offsets of group %s, because a share group "+
				"has that ID: delete the share group", g.ID))
		case g.State != "Empty" && g.State != "Dead":
			problems = append(problems, fmt.Errorf("cannot restore the offsets of group %s, because it has active "+
				"members: stop them, and run the command again", g.ID))
		}
	}
	if len(problems) > 0 || r.DryRun {
		return errors.Join(problems...)
	}
	// This creates __consumer_offsets if it does not exist, which a dry run must not do.
	_, err = r.client.Admin().GroupOffsets(ctx, r.plan.Groups[0].ID)
	if clientlib.Code(err) == errcode.CoordinatorNotAvailable {
		return fmt.Errorf("the cluster cannot store committed offsets; check that it has at least "+
			"offsets.topic.replication.factor brokers: %w", err)
	}
	return err
}
