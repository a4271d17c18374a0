package main

import (
	"context"
	"os"
	"syscall"

	"github.com/container-storage-interface/spec/lib/go/csi"
)

func (d *driver) NodeGetInfo(_ context.Context, _ *csi.NodeGetInfoRequest) (*csi.NodeGetInfoResponse, error) {
	return &csi.NodeGetInfoResponse{NodeId: *nodeID, MaxVolumesPerNode: *limit, AccessibleTopology: topology()}, nil
}

func (d *driver) NodeGetCapabilities(_ context.Context, _ *csi.NodeGetCapabilitiesRequest) (*csi.NodeGetCapabilitiesResponse, error) {
	all := &csi.NodeGetCapabilitiesResponse{}
	for _, kind := range []csi.NodeServiceCapability_RPC_Type{
		csi.NodeServiceCapability_RPC_STAGE_UNSTAGE_VOLUME, csi.NodeServiceCapability_RPC_EXPAND_VOLUME,
		csi.NodeServiceCapability_RPC_SINGLE_NODE_MULTI_WRITER,
	} {
		rpc := &csi.NodeServiceCapability_Rpc{Rpc: &csi.NodeServiceCapability_RPC{Type: kind}}
		all.Capabilities = append(all.Capabilities, &csi.NodeServiceCapability{Type: rpc})
	}
	return all, nil
}

func (d *driver) NodeStageVolume(_ context.Context, r *csi.NodeStageVolumeRequest) (*csi.NodeStageVolumeResponse, error) {
	v := d.volumes[r.VolumeId]
	if v == nil {
		return nil, errUnknown
	}
	if *attaches && (!v.isAttached || r.PublishContext["node"] != *nodeID) {
		return nil, outOfOrder("not attached")
	}
	if _, err := os.Stat(r.StagingTargetPath); err != nil {
		return nil, err
	}
	if v.isBlock && v.device == "" {
		device, _ := run("losetup", "-f")
		if _, err := run("losetup", device, pathOf(r.VolumeId)); err != nil {
			return nil, err
		}
		v.device = device
	}
	v.staged[r.StagingTargetPath] = true
	return &csi.NodeStageVolumeResponse{}, nil
}

func (d *driver) NodeUnstageVolume(_ context.Context, r *csi.NodeUnstageVolumeRequest) (*csi.NodeUnstageVolumeResponse, error) {
	v := d.volumes[r.VolumeId]
	if v == nil {
		return nil, errUnknown
	}
	if len(v.published) > 0 {
		return nil, outOfOrder("published")
	}
	delete(v.staged, r.StagingTargetPath)
	var err error
	if v.device != "" {
		_, err = run("losetup", "-d", v.device)
		v.device = ""
	}
	return &csi.NodeUnstageVolumeResponse{}, err
}

func (d *driver) NodePublishVolume(_ context.Context, r *csi.NodePublishVolumeRequest) (*csi.NodePublishVolumeResponse, error) {
	if r.StagingTargetPath == "" {
		if err := d.create(r.VolumeId, "", &volume{isInline: true}); err != nil {
			return nil, err
		}
	}
	v := d.volumes[r.VolumeId]
	if v == nil {
		return nil, errUnknown
	}
	if !v.isInline && !v.staged[r.StagingTargetPath] {
		return nil, outOfOrder("not staged")
	}
	if v.published[r.TargetPath] {
		return &csi.NodePublishVolumeResponse{}, nil
	}
	source := pathOf(r.VolumeId)
	// Where the target cannot be made, the mount says so.
	if v.isBlock {
		source = v.device
		os.WriteFile(r.TargetPath, nil, 0o600)
	} else {
		os.Mkdir(r.TargetPath, 0o750)
	}
	err := syscall.Mount(source, r.TargetPath, "", syscall.MS_BIND, "")
	if err == nil {
		v.published[r.TargetPath] = true
	}
	return &csi.NodePublishVolumeResponse{}, err
}

func (d *driver) NodeUnpublishVolume(_ context.Context, r *csi.NodeUnpublishVolumeRequest) (*csi.NodeUnpublishVolumeResponse, error) {
	v := d.volumes[r.VolumeId]
	if v == nil || !v.published[r.TargetPath] {
		return &csi.NodeUnpublishVolumeResponse{}, nil
	}
	if err := syscall.Unmount(r.TargetPath, 0); err != nil {
		return nil, err
	}
	delete(v.published, r.TargetPath)
	if v.isInline {
		delete(d.volumes, r.VolumeId)
		os.RemoveAll(pathOf(r.VolumeId))
	}
	return &csi.NodeUnpublishVolumeResponse{}, os.RemoveAll(r.TargetPath)
}

func (d *driver) NodeExpandVolume(_ context.Context, r *csi.NodeExpandVolumeRequest) (*csi.NodeExpandVolumeResponse, error) {
	v := d.volumes[r.VolumeId]
	if v == nil {
		return nil, errUnknown
	}
	if !v.published[r.VolumePath] || r.CapacityRange.GetRequiredBytes() != v.bytes {
		return nil, outOfOrder("not published there, or of another size")
	}
	var err error
	if v.isBlock {
		if err = os.Truncate(pathOf(r.VolumeId), v.bytes); err == nil {
			_, err = run("losetup", "-c", v.device)
		}
	}
	return &csi.NodeExpandVolumeResponse{CapacityBytes: v.bytes}, err
}
