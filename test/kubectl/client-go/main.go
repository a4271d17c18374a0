// Opens watches as operators do, by Kubernetes' own client: `client-go KUBECONFIG`. Each says a line once it is open,
// before there is any event, and another with its first event.
package main

import (
	"context"
	"fmt"
	"os"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/applyconfigurations/core/v1"
	corev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/clientcmd"
)

func main() {
	for _, protocol := range []string{"h2", "http/1.1"} {
		for _, encoding := range []string{"", "application/json", "application/vnd.kubernetes.protobuf"} {
			if err := watch(os.Args[1], protocol, encoding); err != nil {
				fmt.Println(err)
				os.Exit(1)
			}
		}
	}
}

func watch(kubeconfig, protocol, encoding string) error {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	config.NextProtos = []string{protocol}
	config.ContentType = encoding
	client, err := corev1.NewForConfig(config)
	if err != nil {
		return err
	}
	maps := client.ConfigMaps("default")
	ctx := context.Background()
	list, err := maps.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	watching, err := maps.Watch(ctx, metav1.ListOptions{ResourceVersion: list.ResourceVersion})
	if err != nil {
		return err
	}
	defer watching.Stop()
	fmt.Printf("%s %q open\n", protocol, encoding)
	change := v1.ConfigMap("watched", "default").WithData(map[string]string{"by": protocol + encoding})
	if _, err = maps.Apply(ctx, change, metav1.ApplyOptions{FieldManager: "watch"}); err != nil {
		return err
	}
	event := <-watching.ResultChan()
	fmt.Printf("%s %q %s\n", protocol, encoding, event.Type)
	return nil
}
