package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"
)

type volume struct {
	bytes                         int64
	isBlock, isInline, isAttached bool
	// While a block volume is staged.
	device            string
	staged, published map[string]bool
}

type driver struct {
	csi.UnimplementedIdentityServer
	csi.UnimplementedControllerServer
	csi.UnimplementedNodeServer
	volumes map[string]*volume
}

var errUnknown = status.Error(codes.NotFound, "no such volume")

func outOfOrder(what string) error {
	return status.Error(codes.FailedPrecondition, "out of order: the volume is "+what)
}

func pathOf(id string) string { return filepath.Join(*stateDir, filepath.Base(id)) }

func topology() *csi.Topology {
	return &csi.Topology{Segments: map[string]string{"topology.hostpath.csi/node": *nodeID}}
}

func run(command ...string) (string, error) {
	said, err := exec.Command("/bin/busybox", command...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%v: %w: %s", command, err, said)
	}
	return strings.TrimSpace(string(said)), nil
}

// Empty, or a copy of a volume or snapshot.
func (d *driver) create(id, from string, v *volume) (err error) {
	switch {
	case d.volumes[id] != nil:
		return nil
	case from != "":
		_, err = run("cp", "-aT", pathOf(from), pathOf(id))
	case v.isBlock:
		err = os.WriteFile(pathOf(id), nil, 0o600)
	default:
		_, err = run("mkdir", "-p", "-m", "777", pathOf(id))
	}
	if err == nil && v.isBlock {
		err = os.Truncate(pathOf(id), v.bytes)
	}
	if err == nil {
		v.staged, v.published = map[string]bool{}, map[string]bool{}
		d.volumes[id] = v
	}
	return err
}

func (d *driver) GetPluginInfo(_ context.Context, _ *csi.GetPluginInfoRequest) (*csi.GetPluginInfoResponse, error) {
	return &csi.GetPluginInfoResponse{Name: *name, VendorVersion: "1"}, nil
}

func (d *driver) Probe(_ context.Context, _ *csi.ProbeRequest) (*csi.ProbeResponse, error) {
	return &csi.ProbeResponse{}, nil
}

func (d *driver) GetPluginCapabilities(_ context.Context, _ *csi.GetPluginCapabilitiesRequest) (*csi.GetPluginCapabilitiesResponse, error) {
	all := &csi.GetPluginCapabilitiesResponse{}
	for _, kind := range []csi.PluginCapability_Service_Type{
		csi.PluginCapability_Service_CONTROLLER_SERVICE, csi.PluginCapability_Service_VOLUME_ACCESSIBILITY_CONSTRAINTS,
	} {
		service := &csi.PluginCapability_Service_{Service: &csi.PluginCapability_Service{Type: kind}}
		all.Capabilities = append(all.Capabilities, &csi.PluginCapability{Type: service})
	}
	return all, nil
}

func (d *driver) ControllerGetCapabilities(_ context.Context, _ *csi.ControllerGetCapabilitiesRequest) (*csi.ControllerGetCapabilitiesResponse, error) {
	names := "CREATE_DELETE_VOLUME CREATE_DELETE_SNAPSHOT CLONE_VOLUME EXPAND_VOLUME MODIFY_VOLUME SINGLE_NODE_MULTI_WRITER"
	if *attaches {
		names += " PUBLISH_UNPUBLISH_VOLUME"
	}
	all := &csi.ControllerGetCapabilitiesResponse{}
	for _, name := range strings.Fields(names) {
		kind := csi.ControllerServiceCapability_RPC_Type(csi.ControllerServiceCapability_RPC_Type_value[name])
		rpc := &csi.ControllerServiceCapability_Rpc{Rpc: &csi.ControllerServiceCapability_RPC{Type: kind}}
		all.Capabilities = append(all.Capabilities, &csi.ControllerServiceCapability{Type: rpc})
	}
	return all, nil
}

func (d *driver) CreateVolume(_ context.Context, r *csi.CreateVolumeRequest) (*csi.CreateVolumeResponse, error) {
	source := r.VolumeContentSource
	v := &volume{bytes: r.CapacityRange.GetRequiredBytes(), isBlock: r.VolumeCapabilities[0].GetBlock() != nil}
	made := &csi.Volume{VolumeId: r.Name, CapacityBytes: v.bytes, ContentSource: source, AccessibleTopology: []*csi.Topology{topology()}}
	return &csi.CreateVolumeResponse{Volume: made}, d.create(r.Name, source.GetSnapshot().GetSnapshotId()+source.GetVolume().GetVolumeId(), v)
}

func (d *driver) DeleteVolume(_ context.Context, r *csi.DeleteVolumeRequest) (*csi.DeleteVolumeResponse, error) {
	if v := d.volumes[r.VolumeId]; v != nil && (v.isAttached || len(v.staged) > 0) {
		return nil, outOfOrder("in use")
	}
	delete(d.volumes, r.VolumeId)
	return &csi.DeleteVolumeResponse{}, os.RemoveAll(pathOf(r.VolumeId))
}

func (d *driver) ControllerPublishVolume(_ context.Context, r *csi.ControllerPublishVolumeRequest) (*csi.ControllerPublishVolumeResponse, error) {
	v := d.volumes[r.VolumeId]
	if v == nil {
		return nil, errUnknown
	}
	v.isAttached = true
	return &csi.ControllerPublishVolumeResponse{PublishContext: map[string]string{"node": r.NodeId}}, nil
}

func (d *driver) ControllerUnpublishVolume(_ context.Context, r *csi.ControllerUnpublishVolumeRequest) (*csi.ControllerUnpublishVolumeResponse, error) {
	if v := d.volumes[r.VolumeId]; v != nil {
		if len(v.staged) > 0 {
			return nil, outOfOrder("staged")
		}
		v.isAttached = false
	}
	return &csi.ControllerUnpublishVolumeResponse{}, nil
}

func (d *driver) ControllerExpandVolume(_ context.Context, r *csi.ControllerExpandVolumeRequest) (*csi.ControllerExpandVolumeResponse, error) {
	v := d.volumes[r.VolumeId]
	if v == nil {
		return nil, errUnknown
	}
	if r.CapacityRange.RequiredBytes > 1<<40 {
		return nil, status.Error(codes.OutOfRange, "a volume has 1 TiB at most")
	}
	v.bytes = r.CapacityRange.RequiredBytes
	return &csi.ControllerExpandVolumeResponse{CapacityBytes: v.bytes, NodeExpansionRequired: *nodeExpands}, nil
}

func (d *driver) ControllerModifyVolume(_ context.Context, r *csi.ControllerModifyVolumeRequest) (*csi.ControllerModifyVolumeResponse, error) {
	for key := range r.MutableParameters {
		if key != *mutable {
			return nil, status.Error(codes.InvalidArgument, "no such parameter: "+key)
		}
	}
	return &csi.ControllerModifyVolumeResponse{}, nil
}

func (d *driver) CreateSnapshot(_ context.Context, r *csi.CreateSnapshotRequest) (*csi.CreateSnapshotResponse, error) {
	v := d.volumes[r.SourceVolumeId]
	if v == nil {
		return nil, errUnknown
	}
	made := &csi.Snapshot{SnapshotId: r.Name, SourceVolumeId: r.SourceVolumeId, SizeBytes: v.bytes, CreationTime: timestamppb.Now(), ReadyToUse: true}
	return &csi.CreateSnapshotResponse{Snapshot: made}, d.create(r.Name, r.SourceVolumeId, &volume{})
}

func (d *driver) DeleteSnapshot(_ context.Context, r *csi.DeleteSnapshotRequest) (*csi.DeleteSnapshotResponse, error) {
	delete(d.volumes, r.SnapshotId)
	return &csi.DeleteSnapshotResponse{}, os.RemoveAll(pathOf(r.SnapshotId))
}
