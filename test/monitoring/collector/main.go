// OpenTelemetry's receiver of log files, set up as its chart does for Kubernetes: collector PATTERN prints
// "POD CONTAINER RESTARTS TEXT" for each line that it finds.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"sync"

	"github.com/open-telemetry/opentelemetry-collector-contrib/receiver/filelogreceiver"
	"go.opentelemetry.io/collector/component/componenttest"
	"go.opentelemetry.io/collector/confmap"
	"go.opentelemetry.io/collector/consumer"
	"go.opentelemetry.io/collector/pdata/plog"
	"go.opentelemetry.io/collector/receiver/receivertest"
)

var out = bufio.NewWriter(os.Stdout)
var printing sync.Mutex

func printLogs(_ context.Context, logs plog.Logs) error {
	printing.Lock()
	defer printing.Unlock()
	for _, resource := range logs.ResourceLogs().All() {
		of := resource.Resource().Attributes().AsRaw()
		for _, scope := range resource.ScopeLogs().All() {
			for _, record := range scope.LogRecords().All() {
				fmt.Fprintln(out, of["k8s.pod.name"], of["k8s.container.name"], of["k8s.container.restart_count"], record.Body().AsString())
			}
		}
	}
	return out.Flush()
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	factory := filelogreceiver.NewFactory()
	config := factory.CreateDefaultConfig()
	must(confmap.NewFromStringMap(map[string]any{
		"include":           []any{os.Args[1]},
		"start_at":          "beginning",
		"include_file_path": true,
		"operators":         []any{map[string]any{"type": "container"}},
	}).Unmarshal(config))
	printer, err := consumer.NewLogs(printLogs)
	must(err)
	receiver, err := factory.CreateLogs(context.Background(), receivertest.NewNopSettings(factory.Type()), config, printer)
	must(err)
	must(receiver.Start(context.Background(), componenttest.NewNopHost()))
	select {}
}
