/**
 * The kinds of objects that Rook's operator creates for a CephCluster with `network.provider: host` and a
 * `storageClassDeviceSet`: the same volumes, init containers, privileges and probes. Rook prepares an OSD through
 * ceph-volume, which scans all disks of a machine. The lab's servers share this machine's, so the Job calls Ceph directly.
 */
import type { Container, Node, PodSpec, Volume } from '../../../api/schema/generated/types/core-v1.ts'
import { claim, claimed } from '../../lab/script-pod.ts'
import { cephImage } from './programs.ts'

export interface CephServer {
  name: string
  /** The ID of its OSD. */
  index: number
  /** Rook's `dataDirHostPath`. */
  directory: string
  /** A link to its disk, like those in /dev/disk/by-id. */
  device: string
}

export interface CephSettings {
  fsid: string
  monitors: string[]
  keys: Record<'admin' | 'mon' | 'mgr' | 'osd', string>
}

/** Rook's rule. */
export const monitorAddress = ({ metadata, status }: Node): string =>
  metadata?.annotations?.['network.rook.io/mon-ip'] ??
  status!.addresses!.find(({ type }) => type === 'InternalIP')!.address

const monitorId = (index: number) => 'abc'[index]!

export function configuration({ fsid, monitors, keys }: CephSettings): object[] {
  const config = `[global]
fsid = ${fsid}
mon_host = ${monitors.join(',')}
mon_initial_members = ${monitors.map((_, index) => monitorId(index)).join(',')}
run_dir = /run/ceph
log_to_file = false
log_to_stderr = true
mon_cluster_log_to_file = false
mon_allow_pool_size_one = true
mon_data_avail_crit = 0
osd_memory_target = 939524096
osd_pool_default_pg_autoscale_mode = off
# The default scheduler begins with a benchmark of the disk.
osd_op_queue = wpq
`
  const entry = (name: string, key: string, daemons: string[]) =>
    `[${name}]\nkey = ${key}\n${daemons.map((daemon) => `caps ${daemon} = "allow *"\n`).join('')}`
  const keyring = [
    entry('mon.', keys.mon, ['mon']),
    entry('client.admin', keys.admin, ['mon', 'mgr', 'osd', 'mds']),
    entry('mgr.a', keys.mgr, ['mon', 'osd', 'mds']),
  ].join('')
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'config' }, data: { 'ceph.conf': config } },
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys' }, stringData: { keyring, osd: keys.osd } },
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'disks' },
      provisioner: 'kubernetes.io/no-provisioner',
      volumeBindingMode: 'WaitForFirstConsumer',
    },
  ]
}

const keyringFlag = '--keyring=/etc/keys/keyring'
const asCeph = '--setuser=ceph --setgroup=ceph'
const privileged = { securityContext: { privileged: true, runAsUser: 0 } }

function container(name: string, script: string, { volumeMounts = [], ...more }: Partial<Container> = {}): Container {
  return {
    name,
    image: cephImage,
    command: ['bash', '-ec', script],
    env: [{ name: 'POD_MEMORY_LIMIT', valueFrom: { resourceFieldRef: { resource: 'limits.memory', divisor: '0' } } }],
    volumeMounts: [
      { name: 'config', mountPath: '/etc/ceph', readOnly: true },
      { name: 'keys', mountPath: '/etc/keys', readOnly: true },
      { name: 'sockets', mountPath: '/run/ceph' },
      ...volumeMounts,
    ],
    ...more,
  }
}

function probes(daemon: string, request: string): Partial<Container> {
  const exec = { command: ['env', '-i', 'sh', '-c', `ceph --admin-daemon /run/ceph/ceph-${daemon}.asok ${request}`] }
  // Rook allows 5 s, which is too short for Python on a real host.
  const probe = { exec, initialDelaySeconds: 10, timeoutSeconds: 60 }
  return { startupProbe: { ...probe, failureThreshold: 90 }, livenessProbe: { ...probe, periodSeconds: 60 } }
}

const hostFolder = (name: string, path: string): Volume => ({ name, hostPath: { path, type: 'DirectoryOrCreate' } })

function podSpec({ name, directory }: CephServer, { volumes = [], ...spec }: PodSpec): PodSpec {
  return {
    hostNetwork: true,
    dnsPolicy: 'ClusterFirstWithHostNet',
    priorityClassName: 'system-node-critical',
    nodeSelector: { 'kubernetes.io/hostname': name },
    volumes: [
      { name: 'config', projected: { sources: [{ configMap: { name: 'config' } }] } },
      { name: 'keys', secret: { secretName: 'keys' } },
      hostFolder('sockets', `${directory}/exporter`),
      ...volumes,
    ],
    ...spec,
  }
}

function deployment(name: string, server: CephServer, spec: PodSpec): object {
  const template = { metadata: { labels: { app: name } }, spec: podSpec(server, spec) }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { selector: { matchLabels: { app: name } }, strategy: { type: 'Recreate' }, template },
  }
}

const chown = (data: string, more: Partial<Container>) =>
  container('chown-container-data-dir', `chown --recursive ceph:ceph /run/ceph ${data}`, more)

export function monitor(server: CephServer, address: string): object {
  const id = monitorId(server.index)
  const data = `/var/lib/ceph/mon/ceph-${id}`
  const volumeMounts = [{ name: 'data', mountPath: data }]
  const command = `exec ceph-mon --id=${id} --public-addr=${address} ${keyringFlag} ${asCeph}`
  const ports = [3300, 6789].map((containerPort) => ({ containerPort }))
  return deployment(`mon-${id}`, server, {
    volumes: [hostFolder('data', `${server.directory}/mon-${id}/data`)],
    initContainers: [chown(data, { volumeMounts }), container('init-mon-fs', `${command} --mkfs`, { volumeMounts })],
    containers: [
      container('mon', `${command} --foreground`, { volumeMounts, ports, ...probes(`mon.${id}`, 'mon_status') }),
    ],
  })
}

export function manager(server: CephServer): object {
  const data = '/var/lib/ceph/mgr/ceph-a'
  const volumeMounts = [{ name: 'data', mountPath: data }]
  const command = `exec ceph-mgr --id=a --foreground ${keyringFlag} ${asCeph}`
  return deployment('mgr-a', server, {
    volumes: [{ name: 'data', emptyDir: {} }],
    initContainers: [chown(data, { volumeMounts })],
    containers: [container('mgr', command, { volumeMounts, ...probes('mgr.a', 'status') })],
  })
}

const claimOf = ({ index }: CephServer) => `set1-data-${index}`

/** Copies the PVC's device file into a volume, where the later containers find it. */
function deviceMapper(server: CephServer, target: string, volumeMounts: Container['volumeMounts']): Container {
  const name = claimOf(server)
  return container('blkdevmapper', `cp --archive --dereference --remove-destination /${name} ${target}`, {
    volumeDevices: [{ name, devicePath: `/${name}` }],
    volumeMounts,
    securityContext: { capabilities: { add: ['MKNOD'] } },
  })
}

/** A local PV, its PVC, and the Job that formats it. */
export function osdPreparation(server: CephServer): object[] {
  const { name, index, device } = server
  const onServer = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }] }
  const block = { storageClassName: 'disks', volumeMode: 'Block' }
  const volumeMounts = [{ name: 'bridge', mountPath: '/mnt' }]
  const uuid = crypto.randomUUID()
  const script = `printf '{"cephx_secret": "%s"}' "$(cat /etc/keys/osd)" | ceph ${keyringFlag} osd new ${uuid} ${index} -i -
    mkdir -p /tmp/osd
    ln -sf /mnt/disk /tmp/osd/block
    chown ceph:ceph /tmp/osd /mnt/disk
    ceph-osd --mkfs --id=${index} --osd-uuid=${uuid} --osd-data=/tmp/osd --keyfile=/etc/keys/osd --no-mon-config ${asCeph}`
  const spec = podSpec(server, {
    restartPolicy: 'Never',
    volumes: [claimed(claimOf(server)), { name: 'bridge', emptyDir: { medium: 'Memory' } }],
    initContainers: [deviceMapper(server, '/mnt/disk', volumeMounts)],
    containers: [container('provision', script, { volumeMounts, ...privileged })],
  })
  return [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: `disk-${name}` },
      spec: {
        ...block,
        accessModes: ['ReadWriteOnce'],
        capacity: { storage: '2Gi' },
        local: { path: device },
        nodeAffinity: { required: { nodeSelectorTerms: [onServer] } },
      },
    },
    claim(claimOf(server), block),
    {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name: `osd-prepare-${index}` },
      spec: { backoffLimit: 0, template: { spec } },
    },
  ]
}

export function osd(server: CephServer): object {
  const { name, index, directory } = server
  const data = `/var/lib/ceph/osd/ceph-${index}`
  const volumeMounts = [{ name: 'bridge', mountPath: data, subPath: `ceph-${index}` }]
  const common = { volumeMounts, ...privileged }
  const location = `--crush-location='root=default host=${name}'`
  return deployment(`osd-${index}`, server, {
    volumes: [claimed(claimOf(server)), hostFolder('bridge', `${directory}/${claimOf(server)}`)],
    initContainers: [
      deviceMapper(server, `${data}/block`, volumeMounts),
      container('activate', `ceph-bluestore-tool prime-osd-dir --dev ${data}/block --path ${data} --no-mon-config`, {
        ...common,
        volumeDevices: [{ name: claimOf(server), devicePath: `${data}/block` }],
      }),
      container('expand-bluefs', `ceph-bluestore-tool bluefs-bdev-expand --path ${data}`, common),
      chown(data, common),
    ],
    containers: [
      container('osd', `exec ceph-osd --id=${index} --foreground ${location} ${asCeph}`, {
        ...common,
        ...probes(`osd.${index}`, 'status'),
      }),
    ],
  })
}
