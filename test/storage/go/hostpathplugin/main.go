// A storage driver for Kubernetes' own tests, with the flags that they give to the image "hostpathplugin". Volumes are
// folders and loop devices. It refuses calls that come in the wrong order. With --proxy-endpoint it only passes bytes
// on, to the mock driver that runs inside those tests.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strings"
	"sync"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
)

var (
	endpoint    = flag.String("endpoint", "", "where it serves")
	proxy       = flag.String("proxy-endpoint", "", "where the driver that answers instead connects")
	name        = flag.String("drivername", "", "")
	nodeID      = flag.String("nodeid", "", "")
	stateDir    = flag.String("statedir", "/csi-data-dir", "holds the volumes")
	attaches    = flag.Bool("enable-attach", false, "")
	nodeExpands = flag.Bool("node-expand-required", true, "")
	mutable     = flag.String("accepted-mutable-parameter-names", "", "")
	limit       = flag.Int64("attach-limit", 0, "volumes of a node")
)

func main() {
	flag.Int64Var(limit, "maxvolumespernode", 0, "the same")
	flag.Int("v", 0, "every call is logged")
	for _, always := range []string{"enable-topology", "check-volume-lifecycle", "enable-controller-modify-volume"} {
		flag.Bool(always, true, "always so")
	}
	flag.Parse()
	listener := listen(*endpoint)
	if *proxy != "" {
		pair(listener, listen(*proxy))
	}
	must(0, os.MkdirAll(*stateDir, 0o750))
	server := grpc.NewServer(grpc.UnaryInterceptor(logged))
	d := &driver{volumes: map[string]*volume{}}
	csi.RegisterIdentityServer(server, d)
	csi.RegisterControllerServer(server, d)
	csi.RegisterNodeServer(server, d)
	log.Fatal(server.Serve(listener))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func listen(address string) net.Listener {
	if port, isTCP := strings.CutPrefix(address, "tcp://"); isTCP {
		return must(net.Listen("tcp", port))
	}
	path := strings.TrimPrefix(address, "unix://")
	os.Remove(path)
	return must(net.Listen("unix", path))
}

func pair(callers, drivers net.Listener) {
	pass := func(to, from net.Conn) {
		io.Copy(to, from)
		to.Close()
	}
	for {
		caller := must(callers.Accept())
		driver := must(drivers.Accept())
		go pass(caller, driver)
		go pass(driver, caller)
	}
}

var oneAtATime sync.Mutex

// The tests read the calls from the log.
func logged(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if strings.HasSuffix(info.FullMethod, "/Probe") {
		return handle(ctx, request)
	}
	oneAtATime.Lock()
	defer oneAtATime.Unlock()
	response, err := handle(ctx, request)
	call := map[string]any{"Method": info.FullMethod, "Request": request}
	if err != nil {
		call["Error"], call["FullError"] = err.Error(), status.Convert(err).Proto()
	}
	fmt.Printf("gRPCCall: %s\n", must(json.Marshal(call)))
	return response, err
}
