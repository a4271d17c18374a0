// The vault behind the Secrets Store driver. A volume gets what the node has told the driver, as two files.
package main

import (
	"context"
	"log"
	"net"
	"os"

	"google.golang.org/grpc"
	api "sigs.k8s.io/secrets-store-csi-driver/provider/v1alpha1"
)

type provider struct {
	api.UnimplementedCSIDriverProviderServer
}

func (provider) Mount(_ context.Context, r *api.MountRequest) (*api.MountResponse, error) {
	files := []*api.File{
		{Path: "attributes", Mode: 0o644, Contents: []byte(r.Attributes)},
		{Path: "secrets", Mode: 0o644, Contents: []byte(r.Secrets)},
	}
	return &api.MountResponse{Files: files, ObjectVersion: []*api.ObjectVersion{{Id: "all", Version: "1"}}}, nil
}

func main() {
	listener, err := net.Listen("unix", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	api.RegisterCSIDriverProviderServer(server, &provider{})
	log.Fatal(server.Serve(listener))
}
