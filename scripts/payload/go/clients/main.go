// kubectl and Helm as one program, which acts as the one that it is called by. They share most of their libraries, so
// this is about half the size of the two. Their code is unchanged.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	helm "helm.sh/helm/v4/pkg/cmd"
	helmkube "helm.sh/helm/v4/pkg/kube"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // for auth-provider in kubeconfigs
	"k8s.io/component-base/cli"
	"k8s.io/component-base/logs"
	kubectl "k8s.io/kubectl/pkg/cmd"
	kubectlutil "k8s.io/kubectl/pkg/cmd/util"
)

const (
	jobCommand   = "skein-helm-job"
	stepCommand  = "skein-helm-step"
	splitCommand = "skein-helm-split"
)

func runKubectl() {
	// Plugins and kuberc are handled before the flags are parsed, and -v applies to them too.
	_, _ = logs.GlogSetter(kubectl.GetLogVerbosity(os.Args))
	kubectlutil.CheckErr(cli.RunNoErrOutput(kubectl.NewDefaultKubectlCommand()))
}

func runHelm() int {
	helmkube.ManagedFieldsManager = "helm"
	root, err := helm.NewRootCmd(os.Stdout, os.Args[1:], helm.SetupLogging)
	if err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		return 1
	}
	if err = root.Execute(); err == nil {
		return 0
	}
	if failure, ok := errors.AsType[helm.CommandError](err); ok {
		return failure.ExitCode
	}
	return 1
}

func main() {
	switch {
	case filepath.Base(os.Args[0]) == "helm":
		os.Exit(runHelm())
	case len(os.Args) == 3 && os.Args[1] == jobCommand:
		os.Exit(runJob(os.Args[2]))
	case len(os.Args) == 2 && os.Args[1] == stepCommand:
		os.Exit(runStep())
	case len(os.Args) == 3 && os.Args[1] == splitCommand:
		os.Exit(runSplit(os.Args[2]))
	default:
		runKubectl()
	}
}
