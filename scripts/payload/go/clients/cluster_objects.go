// A Helm post-renderer for SiteStacks. It takes the cluster-scoped objects out of a site's release, and hands them to the leader
// in a ConfigMap. agent/feature/sites/site-deployment/cluster-objects is the other side.

package main

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	helmcli "helm.sh/helm/v4/pkg/cli"
	authorization "k8s.io/api/authorization/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/kubernetes"
)

const (
	proposalName        = "skein-cluster-objects"
	installedAnnotation = "skein.local/installed"
	installWait         = 30 * time.Second
)

func pluginsDirectory() string { return filepath.Join(os.TempDir(), "plugins") }

// Helm discards what a post-renderer writes to standard error.
func splitErrorFile() string { return filepath.Join(os.TempDir(), "split-error") }

// Returns the flags with which Helm runs this program as its post-renderer.
func installSplitPlugin(namespace string) ([]string, error) {
	directory := filepath.Join(pluginsDirectory(), splitCommand)
	plugin := fmt.Sprintf(`{apiVersion: v1, name: %s, version: 1.0.0, type: postrenderer/v1, runtime: subprocess,
  runtimeConfig: {platformCommand: [{command: /proc/self/exe, args: [%[1]s]}]}}`, splitCommand)
	err := errors.Join(os.RemoveAll(splitErrorFile()), os.MkdirAll(directory, 0o700),
		os.WriteFile(filepath.Join(directory, "plugin.yaml"), []byte(plugin), 0o600))
	return []string{"--post-renderer=" + splitCommand, "--post-renderer-args=" + namespace}, err
}

func runSplit(namespace string) int {
	if err := split(context.Background(), namespace); err != nil {
		// Without the file, the Job reports Helm's own message.
		_ = os.WriteFile(splitErrorFile(), []byte(err.Error()), 0o600)
		return 1
	}
	return 0
}

type document struct {
	text   []byte
	object unstructured.Unstructured
}

func readDocuments(input io.Reader) ([]document, error) {
	var documents []document
	for reader := yaml.NewYAMLReader(bufio.NewReader(input)); ; {
		text, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return documents, nil
		} else if err != nil {
			return nil, err
		}
		one := document{text: text}
		// A document that is no object stays in the release, where Helm reports it.
		_ = yaml.Unmarshal(text, &one.object.Object)
		documents = append(documents, one)
	}
}

// The cluster-scoped kinds of the CRDs among the documents, which the API may not serve yet.
func definedClusterKinds(documents []document) map[schema.GroupKind]bool {
	kinds := map[schema.GroupKind]bool{}
	for _, one := range documents {
		field := func(path ...string) string {
			value, _, _ := unstructured.NestedString(one.object.Object, path...)
			return value
		}
		if one.object.GetKind() == "CustomResourceDefinition" && field("spec", "scope") == "Cluster" {
			kinds[schema.GroupKind{Group: field("spec", "group"), Kind: field("spec", "names", "kind")}] = true
		}
	}
	return kinds
}

// An administrator may have given Helm a cluster-wide role. Helm would delete such objects if they left its release.
func mayPatch(ctx context.Context, client kubernetes.Interface, resource schema.GroupVersionResource, name string) (bool, error) {
	attributes := &authorization.ResourceAttributes{Verb: "patch", Group: resource.Group, Resource: resource.Resource, Name: name}
	review := &authorization.SelfSubjectAccessReview{Spec: authorization.SelfSubjectAccessReviewSpec{ResourceAttributes: attributes}}
	review, err := client.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
	return err == nil && review.Status.Allowed, err
}

func split(ctx context.Context, namespace string) error {
	getter := helmcli.New().RESTClientGetter()
	config, configErr := getter.ToRESTConfig()
	mapper, mapperErr := getter.ToRESTMapper()
	documents, err := readDocuments(os.Stdin)
	if err = errors.Join(err, configErr, mapperErr); err != nil {
		return err
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	defined := definedClusterKinds(documents)
	var shared []map[string]any
	for _, one := range documents {
		kind := one.object.GroupVersionKind()
		isShared := defined[kind.GroupKind()]
		if mapping, err := mapper.RESTMapping(kind.GroupKind(), kind.Version); err == nil && mapping.Scope.Name() == meta.RESTScopeNameRoot {
			isAllowed, err := mayPatch(ctx, client, mapping.Resource, one.object.GetName())
			if err != nil {
				return err
			}
			isShared = !isAllowed
		}
		if isShared {
			shared = append(shared, one.object.Object)
		} else {
			fmt.Printf("%s\n---\n", bytes.TrimSuffix(one.text, []byte("\n")))
		}
	}
	// Helm refuses an empty output.
	fmt.Println("---")
	return propose(ctx, client, namespace, shared)
}

// Returns once the leader has installed the objects.
func propose(ctx context.Context, client kubernetes.Interface, namespace string, objects []map[string]any) error {
	configMaps := client.CoreV1().ConfigMaps(namespace)
	if err := configMaps.Delete(ctx, proposalName, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	if len(objects) == 0 {
		return nil
	}
	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	if err := errors.Join(json.NewEncoder(writer).Encode(objects), writer.Close()); err != nil {
		return err
	}
	proposal := &core.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: proposalName}, BinaryData: map[string][]byte{"objects.json.gz": packed.Bytes()}}
	proposal, err := configMaps.Create(ctx, proposal, metav1.CreateOptions{})
	for began := time.Now(); err == nil && proposal.Annotations[installedAnnotation] == ""; {
		if time.Since(began) > installWait {
			return errors.New("the cluster-scoped objects are not installed yet: see skein rollouts")
		}
		time.Sleep(time.Second)
		proposal, err = configMaps.Get(ctx, proposalName, metav1.GetOptions{})
	}
	return err
}
