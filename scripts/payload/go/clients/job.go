// The program of a HelmChart's Job. It decides from the release's history which Helm commands to run.
// See agent/feature/applications/helm/DESIGN.md.

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/release/common"
	release "helm.sh/helm/v4/pkg/release/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// JobRequest in agent/feature/applications/helm/request.ts describes the fields.
type request struct {
	Release, Namespace, Driver, Owner, Hash, FailurePolicy, ServerSide, Timeout, Version string
	Uninstall, TakeOwnership, FollowsLatest                                              bool
	SharesClusterObjects                                                                 bool
	ForceConflicts                                                                       *bool
	PullArguments, PullEnvironment, UpgradeArguments                                     []string
}

const (
	// After this many attempts of one pod, it tries once an hour. Each attempt may download an index or store a release.
	quickAttempts   = 8
	maxMessageBytes = 2000
)

func runJob(inputs string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	err := attempt(ctx, inputs)
	if err == nil {
		return 0
	}
	message := err.Error()
	fmt.Fprintln(os.Stderr, "Failed:", message)
	// The log has the message too, in case this write fails.
	_ = os.WriteFile(os.Getenv("TERMINATION_LOG"), []byte(message[max(0, len(message)-maxMessageBytes):]), 0o600)
	return 1
}

func sleep(ctx context.Context, duration time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(duration):
		return nil
	}
}

// Counts attempts in the temporary directory, which outlives the container.
func pace(ctx context.Context) error {
	file := filepath.Join(os.TempDir(), "attempts")
	if marks, _ := os.ReadFile(file); len(marks) < quickAttempts {
		return os.WriteFile(file, append(marks, '.'), 0o600)
	}
	fmt.Println("The next attempt is in one hour. To try now, delete this Job. For the last error, use kubectl logs --previous.")
	return sleep(ctx, time.Hour)
}

func attempt(ctx context.Context, inputs string) error {
	if err := pace(ctx); err != nil {
		return err
	}
	var job request
	text, err := os.ReadFile(filepath.Join(inputs, "request.json"))
	if err = errors.Join(err, json.Unmarshal(text, &job), os.Chdir(inputs)); err != nil {
		return err
	}
	past, err := job.settledHistory(ctx)
	if job.Uninstall && (apierrors.IsForbidden(err) || err == nil && past.owner() != job.Owner) {
		fmt.Println("Nothing is uninstalled: this HelmChart has installed no release that it may access.")
		return nil
	}
	if err != nil {
		return err
	}
	if job.Uninstall {
		if err := job.releaseData(); err != nil {
			return err
		}
		return job.change(ctx, "uninstall", job.Release)
	}
	return job.install(ctx, past)
}

func (job request) install(ctx context.Context, past history) error {
	last := past.last()
	isAdopted := last != nil && past.owner() != job.Owner
	if isAdopted && past.owner() != "" && !job.TakeOwnership {
		return errors.New("another HelmChart manages this release: use another name, or set spec.takeOwnership")
	}
	if index := slices.IndexFunc(past, job.failedIn); index >= 0 && job.FailurePolicy == "abort" {
		return fmt.Errorf("failurePolicy is abort, so this is not tried again until the HelmChart changes: %s", past[index].Info.Description)
	}
	// Neither an adoption nor a repeated Job is a request for a newer version.
	if job.FollowsLatest && last != nil && (isAdopted || past.current().Labels[hashLabel] == job.Hash || job.keepsVersionOf(past.current())) {
		job.Version = past.current().Chart.Metadata.Version
	}
	file, err := job.download(ctx)
	if err != nil {
		return err
	}
	chart, err := loader.Load(file)
	if err != nil {
		return err
	}
	if isAdopted && chart.Name() != last.Chart.Name() && !job.TakeOwnership {
		return fmt.Errorf("a release with this name exists, of the chart %s: use another name, or set spec.takeOwnership", last.Chart.Name())
	}
	if last != nil && !isAdopted && job.needsReinstall(past) {
		if err := job.change(ctx, "uninstall", job.Release, "--wait"); err != nil {
			return err
		}
		last = nil
	}
	arguments := append([]string{
		"upgrade", job.Release, file, "--install", "--reset-values", "--hide-notes", "--server-side=" + job.ServerSide,
		fmt.Sprintf("--labels=%s=%s,%s=%s", ownerLabel, job.Owner, hashLabel, job.Hash),
	}, job.UpgradeArguments...)
	if job.forcesConflicts(last) {
		arguments = append(arguments, "--force-conflicts")
	}
	if job.SharesClusterObjects {
		flags, err := installSplitPlugin(job.Namespace)
		if err != nil {
			return err
		}
		arguments = append(arguments, flags...)
	}
	began := time.Now()
	err = job.change(ctx, arguments...)
	if message, _ := os.ReadFile(splitErrorFile()); err != nil && len(message) > 0 {
		return errors.New(string(message))
	}
	if ctx.Err() != nil {
		return errors.Join(err, job.unlockOwn(began))
	}
	return err
}

// The version of another chart means nothing, and a version that was never deployed may be the cause of the failure.
func (job request) keepsVersionOf(installed *release.Release) bool {
	return installed.Info.Status == common.StatusDeployed && len(job.PullArguments) > 0 &&
		filepath.Base(job.PullArguments[len(job.PullArguments)-1]) == installed.Chart.Name()
}

// By default only an upgrade forces. A first install would overwrite existing CRDs with those in the chart's crds/ folder.
func (job request) forcesConflicts(last *release.Release) bool {
	isWanted := last != nil
	if job.ForceConflicts != nil {
		isWanted = *job.ForceConflicts
	}
	// Helm refuses the flag with client-side apply, which releases of Helm 3 keep using.
	return isWanted && (job.ServerSide == "true" || job.ServerSide == "auto" && (last == nil || last.ApplyMethod == "ssa"))
}

func (job request) needsReinstall(past history) bool {
	if past.last().Info.Status == common.StatusUninstalling {
		return true
	}
	if job.FailurePolicy != "reinstall" || !job.failedIn(past.last()) {
		return false
	}
	kind := past.kindWithData()
	if kind != "" {
		fmt.Printf("Upgrading instead of reinstalling, because the release has a %s, which may hold data.\n", kind)
	}
	return kind == ""
}

// Returns the chart's archive. A pod downloads it only once.
func (job request) download(ctx context.Context) (string, error) {
	if len(job.PullArguments) == 0 {
		return "./chart.tgz", nil
	}
	file := filepath.Join(os.TempDir(), "chart.tgz")
	if _, err := loader.Load(file); err == nil {
		return file, nil
	}
	directory, err := os.MkdirTemp("", "download")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(directory)
	arguments := append([]string{"pull", "--destination=" + directory, "--version=" + job.Version}, job.PullArguments...)
	if err := callHelm(ctx, arguments, job.PullEnvironment); err != nil {
		return "", err
	}
	found, err := os.ReadDir(directory)
	if len(found) != 1 {
		return "", errors.Join(err, errors.New("helm pull did not save one archive"))
	}
	return file, os.Rename(filepath.Join(directory, found[0].Name()), file)
}

func (job request) change(ctx context.Context, arguments ...string) error {
	arguments = append(arguments, "--namespace="+job.Namespace, "--timeout="+job.Timeout)
	return callHelm(ctx, arguments, []string{"HELM_DRIVER=" + job.Driver, "HELM_PLUGINS=" + pluginsDirectory()})
}

// The arguments go through standard input, because all users of a node can read command lines.
func callHelm(ctx context.Context, arguments, environment []string) error {
	fmt.Println("Running helm", arguments[0])
	input, _ := json.Marshal(append([]string{"helm"}, arguments...))
	var errorOutput strings.Builder
	command := exec.CommandContext(ctx, "/proc/self/exe", stepCommand)
	command.Env = append(os.Environ(), environment...)
	command.Stdin, command.Stdout, command.Stderr = bytes.NewReader(input), os.Stdout, io.MultiWriter(os.Stderr, &errorOutput)
	err := command.Run()
	if _, message, found := strings.Cut("\n"+errorOutput.String(), "\nError: "); err != nil && found {
		return errors.New(strings.TrimSpace(message))
	}
	return err
}

func runStep() int {
	err := json.NewDecoder(os.Stdin).Decode(&os.Args)
	if err == nil {
		os.Args, err = withChartAddress(os.Args)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		return 1
	}
	return runHelm()
}
