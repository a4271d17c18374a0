import { join } from 'node:path'

/** Where a node keeps what, below its data directory. One place, so that backup, uninstall and tests agree. */
export interface DataDirectory {
  root: string
  nodeKey: string
  keyring: string
  /** The node's place in its cluster. */
  assignment: string
  /** A join token for the first start, left by `skein install`. */
  joinToken: string
  /** Members and where they were last reached. */
  peers: string
  /** What `skein notify` has told whom. */
  notified: string
  servingCertificate: string
  /** Where the page is served; there while it is. */
  page: string
  pageCertificate: string
  operationsLog: string
  view: string
  /** There from `skein recover` until the start that does it. */
  recoveryOrder: string
  /** Sealed snapshots of the cluster, which stay when the node is removed. */
  snapshots: string
  /** There from a restore or recovery until a snapshot of the new state is taken. */
  snapshotDue: string
  /** The unpacked runtime payload. */
  payload: string
  /** containerd, pods, volumes, container logs. */
  worker: string
  /** Folders of volumes of class local-path: people's own data, which outlives the node's. */
  volumes: string
  /** How containerd reaches registries: people's own certificates and mirrors, beside our `_default`. */
  registries: string
  network: string
  /** Who asked what of this node's API. */
  audit: string
  /** Image archives loaded at start. */
  images: string
  /** Pods that this node runs by itself: people's own files, which stay when the node is removed. */
  manifests: string
  /** Sockets and locks; short, since a unix socket's path has at most 107 bytes. */
  run: string
  statusSocket: string
  /** The Unix socket for admin calls, see admin-rpc.ts. */
  adminSocket: string
}

export const defaultDataDirectory = '/var/lib/skein'

export function dataDirectoryAt(root: string): DataDirectory {
  const below = (...names: string[]) => join(root, ...names)
  return {
    root,
    nodeKey: below('identity', 'node.json'),
    keyring: below('identity', 'keyring.json'),
    assignment: below('identity', 'place.json'),
    joinToken: below('identity', 'join-token'),
    peers: below('identity', 'peers.json'),
    notified: below('identity', 'notified.json'),
    servingCertificate: below('identity', 'serving.json'),
    page: below('identity', 'page.json'),
    pageCertificate: below('identity', 'page-serving.json'),
    operationsLog: below('operations'),
    view: below('view', 'view.sqlite'),
    recoveryOrder: below('view', 'recover.json'),
    snapshots: below('snapshots'),
    snapshotDue: below('identity', 'snapshot-due'),
    payload: below('payload'),
    worker: below('worker'),
    volumes: below('worker', 'storage'),
    registries: below('worker', 'certs.d'),
    network: below('network'),
    audit: below('audit'),
    images: below('images'),
    manifests: below('manifests'),
    run: below('run'),
    statusSocket: below('run', 'status.sock'),
    adminSocket: below('run', 'admin.sock'),
  }
}
