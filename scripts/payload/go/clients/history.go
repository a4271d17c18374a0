// Reads a release's revisions for job.go, keeps data out of an uninstall, and unlocks a release whose Helm run was interrupted.

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"helm.sh/helm/v4/pkg/action"
	helmcli "helm.sh/helm/v4/pkg/cli"
	"helm.sh/helm/v4/pkg/release/common"
	release "helm.sh/helm/v4/pkg/release/v1"
	"helm.sh/helm/v4/pkg/storage"
	"helm.sh/helm/v4/pkg/storage/driver"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

const (
	ownerLabel  = "skein.local/helm-chart"
	hashLabel   = "skein.local/helm-inputs"
	interrupted = "Interrupted before it finished"
)

// Objects of these kinds can be deleted and created again without a loss. A Secret may hold a generated password.
var statelessKinds = strings.Fields(`ClusterRole ClusterRoleBinding ConfigMap CronJob DaemonSet Deployment
	HorizontalPodAutoscaler HTTPRoute Ingress IngressClass Job MutatingWebhookConfiguration NetworkPolicy Pod
	PodDisruptionBudget PodMonitor Role RoleBinding Service ServiceAccount ServiceMonitor ValidatingWebhookConfiguration`)

// Deleting an object of these kinds deletes data, also that of other releases.
var keptKinds = strings.Fields("CustomResourceDefinition Namespace PersistentVolume PersistentVolumeClaim")

// The oldest revision is first.
type history []*release.Release

// Nil if the release is not installed.
func (past history) last() *release.Release {
	if len(past) == 0 || past[len(past)-1].Info.Status == common.StatusUninstalled {
		return nil
	}
	return past[len(past)-1]
}

// The deployed revision, or else the last one.
func (past history) current() *release.Release {
	for _, revision := range slices.Backward(past) {
		if revision.Info.Status == common.StatusDeployed && past.last() != nil {
			return revision
		}
	}
	return past.last()
}

// A failed adoption does not change the owner, so it can never lead to an uninstall.
func (past history) owner() string {
	if past.current() == nil {
		return ""
	}
	return past.current().Labels[ownerLabel]
}

// Empty if no revision has such an object.
func (past history) kindWithData() string {
	for _, revision := range past {
		manifests := []string{revision.Manifest}
		for _, hook := range revision.Hooks {
			manifests = append(manifests, hook.Manifest)
		}
		decoder := yaml.NewYAMLToJSONDecoder(strings.NewReader(strings.Join(manifests, "\n---\n")))
		for {
			var object struct{ Kind string }
			if err := decoder.Decode(&object); errors.Is(err, io.EOF) {
				break
			} else if err != nil || object.Kind != "" && !slices.Contains(statelessKinds, object.Kind) {
				return cmp.Or(object.Kind, "damaged manifest")
			}
		}
	}
	return ""
}

// Whether Helm has tried the current inputs in this revision, and reported an error.
func (job request) failedIn(revision *release.Release) bool {
	info := revision.Info
	return info.Status == common.StatusFailed && info.Description != interrupted && revision.Labels[hashLabel] == job.Hash
}

func (job request) readHistory() (history, *storage.Storage, error) {
	configuration := action.NewConfiguration()
	if err := configuration.Init(helmcli.New().RESTClientGetter(), job.Namespace, job.Driver); err != nil {
		return nil, nil, err
	}
	revisions, err := configuration.Releases.History(job.Release)
	if err != nil && !errors.Is(err, driver.ErrReleaseNotFound) {
		return nil, nil, err
	}
	var past history
	for _, revision := range revisions {
		past = append(past, revision.(*release.Release))
	}
	slices.SortFunc(past, func(a, b *release.Release) int { return a.Version - b.Version })
	return past, configuration.Releases, nil
}

// Takes the objects of keptKinds out of the last revision, so that an uninstall leaves them. A later release of the same name adopts them.
func (job request) releaseData() error {
	past, store, err := job.readHistory()
	last := past.last()
	if last == nil {
		return err
	}
	documents, err := readDocuments(strings.NewReader(last.Manifest))
	if err != nil {
		return err
	}
	var remaining []string
	for _, one := range documents {
		objects := []unstructured.Unstructured{one.object}
		if list, err := one.object.ToList(); one.object.IsList() && err == nil {
			objects = list.Items
		}
		for _, object := range objects {
			if slices.Contains(keptKinds, object.GetKind()) {
				fmt.Printf("Keeping %s %s. To delete its data, use kubectl delete.\n", object.GetKind(), object.GetName())
			} else if object.GetKind() != "" {
				text, err := object.MarshalJSON()
				if err != nil {
					return err
				}
				remaining = append(remaining, "# A comment makes Helm read this as YAML.\n"+string(text))
			}
		}
	}
	last.Manifest = strings.Join(remaining, "\n---\n")
	return store.Update(last)
}

func unlock(revision *release.Release, store *storage.Storage) error {
	revision.SetStatus(common.StatusFailed, interrupted)
	return store.Update(revision)
}

// Unlocks the revision of the Helm process that this Job has just stopped, so that the next Job need not wait.
func (job request) unlockOwn(began time.Time) error {
	past, store, err := job.readHistory()
	if last := past.last(); last != nil && last.Info.Status.IsPending() && !last.Info.LastDeployed.Before(began) {
		return unlock(last, store)
	}
	return err
}

// A pending revision is Helm's lock. Its holder may be alive, so it is broken only after the timeout.
func (job request) settledHistory(ctx context.Context) (history, error) {
	timeout, err := time.ParseDuration(job.Timeout)
	if err != nil {
		return nil, err
	}
	for began := time.Now(); ; {
		past, store, err := job.readHistory()
		last := past.last()
		if last == nil || !last.Info.Status.IsPending() || job.Uninstall {
			return past, err
		}
		// The other node's clock may be ahead.
		remaining := timeout - max(time.Since(last.Info.LastDeployed), time.Since(began))
		if remaining <= 0 {
			return past, unlock(last, store)
		}
		fmt.Printf("Revision %d is %s. Waiting up to %s for it.\n", last.Version, last.Info.Status, remaining.Round(time.Second))
		if err := sleep(ctx, min(remaining, 20*time.Second)); err != nil {
			return nil, err
		}
	}
}
