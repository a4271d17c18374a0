/** Ember CSI with Kubernetes' current sidecars. Its controller runs on the server that has the volume group and the iSCSI target. */
import { emberImage } from './image.ts'

export const driverName = 'ember-csi.io'
export const className = 'iscsi'
export const volumeGroup = 'ember'
export const sidecars = ['csi-provisioner', 'csi-attacher', 'csi-resizer', 'csi-node-driver-registrar']

const namespace = 'ember'
const stateDirectory = '/var/lib/ember-csi'
const socket = (mode: string) => `${stateDirectory}/${mode}.sock`

/** The driver's mounts in these must reach the host. */
const mountDirectories = [stateDirectory, '/var/lib/kubelet']
/** iscsiadm and LVM talk to the host's daemons. */
const hostPaths = [...mountDirectories, '/dev', '/etc/iscsi', '/run/udev', '/run/lock', '/run/tgtd']
const nameOf = (path: string) => path.slice(1).replace(/[/_]/g, '-')
const mountOf = (path: string, mountPath = path) => ({ name: nameOf(path), mountPath })
const registry = '/var/lib/kubelet/plugins_registry'

function sidecar(image: string, mode: string, args: string[], mounts: object[] = []) {
  return {
    name: image.split(':')[0],
    image: `registry.k8s.io/sig-storage/${image}`,
    args: [`--csi-address=${socket(mode)}`, ...args],
    volumeMounts: [mountOf(stateDirectory), ...mounts],
  }
}

function workload(kind: string, mode: string, settings: Record<string, object>, others: object[], nodeName?: string) {
  const values = {
    CSI_MODE: mode,
    CSI_ENDPOINT: `unix://${socket(mode)}`,
    // Ember forks to run commands, and such a child has hung before its exec.
    GRPC_ENABLE_FORK_SUPPORT: '0',
    X_CSI_SPEC_VERSION: 'v1.1',
    X_CSI_PERSISTENCE_CONFIG: JSON.stringify({ storage: 'crd', namespace }),
    // The lab's kernel has no LVM snapshots.
    X_CSI_EMBER_CONFIG: JSON.stringify({ disabled: ['snapshot', 'clone'] }),
    ...Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, JSON.stringify(value)])),
  }
  const driver = {
    name: 'driver',
    image: emberImage,
    terminationMessagePath: '/tmp/termination-log',
    securityContext: { privileged: true },
    env: [
      ...Object.entries(values).map(([name, value]) => ({ name, value })),
      { name: 'X_CSI_NODE_ID', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
    ],
    volumeMounts: hostPaths.map((path) => ({
      ...mountOf(path),
      mountPropagation: mountDirectories.includes(path) ? 'Bidirectional' : 'HostToContainer',
    })),
  }
  const volumes = [...hostPaths, registry].map((path) => ({
    name: nameOf(path),
    hostPath: { path, type: 'DirectoryOrCreate' },
  }))
  const spec = { nodeName, hostNetwork: true, hostIPC: true, hostPID: true, containers: [driver, ...others], volumes }
  const labels = { app: mode }
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name: mode, namespace },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  }
}

/** Ember keeps its state in these kinds. */
export const crds = ['Volume', 'Snapshot', 'Connection', 'KeyValue'].map((kind) => {
  const plural = `${kind.toLowerCase()}s`
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${driverName}` },
    spec: { group: driverName, scope: 'Namespaced', names: { kind, plural }, versions },
  }
})

export function emberManifests(target: { name: string; address: string }): object[] {
  const backend = {
    name: 'lvm',
    driver: 'cinder.volume.drivers.lvm.LVMVolumeDriver',
    volume_group: volumeGroup,
    lvm_type: 'default',
    // In MiB. LVM refuses a new volume over the signature of an earlier file system.
    volume_clear_size: 1,
    target_helper: 'tgtadm',
    target_ip_address: target.address,
    volumes_dir: `${stateDirectory}/volumes`,
  }
  const controllers = ['csi-provisioner:v6.3.0', 'csi-attacher:v4.12.0', 'csi-resizer:v2.2.0'].map((image) =>
    sidecar(image, 'controller', ['--timeout=300s']),
  )
  const registrar = sidecar(
    'csi-node-driver-registrar:v2.17.0',
    'node',
    [`--kubelet-registration-path=${socket('node')}`, '--timeout=60s'],
    [mountOf(registry, '/registration')],
  )
  const rbac = 'rbac.authorization.k8s.io'
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name: namespace },
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'ServiceAccount', name: 'default', namespace }],
    },
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'CSIDriver',
      metadata: { name: driverName },
      spec: { attachRequired: true, podInfoOnMount: true },
    },
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: className },
      provisioner: driverName,
      parameters: { 'csi.storage.k8s.io/fstype': 'ext4' },
      allowVolumeExpansion: true,
    },
    workload('StatefulSet', 'controller', { X_CSI_BACKEND_CONFIG: backend }, controllers, target.name),
    workload('DaemonSet', 'node', {}, [registrar]),
  ]
}
