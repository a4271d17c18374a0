import type { RegistryDirectories } from '../oci/registry.ts'
import type { RuntimeHandler } from './flags.ts'
import type { HostCapabilities } from './host-capabilities.ts'

export interface ContainerdPaths {
  /** Images, snapshots and metadata: kept over reboots. */
  root: string
  /** Running tasks: must be gone after a reboot, so on a tmpfs. */
  state: string
  socket: string
  /** runc's own state. */
  runcRoot: string
  registries: RegistryDirectories
  cniConfiguration: string
  cniPlugins: string
  runc: string
  handlers: readonly RuntimeHandler[]
  /** Packed layers are kept, so that other nodes can fetch them, and a repair can unpack them again. */
  sharesImages?: boolean
  /** Pulls follow every redirect. Otherwise containerd's destination policy refuses some. */
  allowsAllRedirects?: boolean
}

export const allRedirectsSetting = 'enforce_local_pull_destination_policy = false'

/**
 * A pull for this runtime handler fetches the manifests and then fails. containerd prepares a layer's snapshot before
 * it downloads the layer, and nothing listens on the socket of this handler's snapshotter.
 */
export const metadataOnlyHandler = 'skein_metadata_only'

/** containerd runs the sandboxes that have the same value in one shim. */
export const shimGroupAnnotation = 'io.containerd.runc.v2.group'
/** Sandboxes and containers of one shim. This limits what its failure takes, and how long it can delay containerd's start. */
export const maxTasksOfShim = 32

const quote = (value: string) => JSON.stringify(value)

const disabledPlugins = [
  'io.containerd.snapshotter.v1.blockfile',
  'io.containerd.snapshotter.v1.erofs',
  'io.containerd.differ.v1.erofs',
]

/**
 * Generates containerd's config.toml. `revision` is included so that another build of the runtime changes the text.
 *
 * - `imports` defaults to /etc/containerd/conf.d, which belongs to the host's own containerd.
 * - At its start, containerd kills the containers of a shim that does not respond in time. A busy node can exceed the
 *   default of 5 s.
 * - Pulled images are synced to disk, because a power failure would otherwise leave images with empty files.
 * - Pulls bypass the transfer service, which cannot discard unpacked layers.
 * - containerd would sample every container's CPU usage each second. With a period that never ends, it computes rates
 *   between requests instead, and an idle node stays idle.
 * - `slow_chown` keeps user namespaces working on file systems without ID-mapped mounts.
 */
export function containerdConfiguration(
  paths: ContainerdPaths,
  facts: HostCapabilities,
  pauseImage: string,
  revision: string,
): string {
  const handlers = [{ name: 'runc', program: paths.runc }, ...paths.handlers]
  return `version = 3
# ${revision}
imports = []
root = ${quote(paths.root)}
state = ${quote(paths.state)}
oom_score = ${facts.mayLowerOomScore ? -999 : 0}
disabled_plugins = ${JSON.stringify(disabledPlugins)}

[timeouts]
  "io.containerd.timeout.shim.load" = "30s"
[grpc]
  address = ${quote(paths.socket)}
[ttrpc]
  address = ${quote(`${paths.socket}.ttrpc`)}
[debug]
  level = "warn"
[proxy_plugins.${metadataOnlyHandler}]
  type = "snapshot"
  address = "/dev/null/none"

[plugins."io.containerd.internal.v1.opt"]
  path = ${quote(`${paths.root}/opt`)}
[plugins."io.containerd.nri.v1.nri"]
  disable = true
[plugins."io.containerd.snapshotter.v1.overlayfs"]
  slow_chown = true
[plugins."io.containerd.grpc.v1.cri"]
  disable_tcp_service = true
  stream_server_address = "127.0.0.1"
  stream_server_port = "0"

[plugins."io.containerd.cri.v1.images"]
  snapshotter = ${quote(facts.snapshotter)}
  discard_unpacked_layers = ${!paths.sharesImages}
  image_pull_with_sync_fs = true
  use_local_image_pull = true${paths.allowsAllRedirects ? `\n  ${allRedirectsSetting}` : ''}
[plugins."io.containerd.cri.v1.images".runtime_platforms.${metadataOnlyHandler}]
  snapshotter = ${quote(metadataOnlyHandler)}
[plugins."io.containerd.cri.v1.images".pinned_images]
  sandbox = ${quote(pauseImage)}
[plugins."io.containerd.cri.v1.images".registry]
  config_path = ${quote([paths.registries.imports, paths.registries.generated, paths.registries.configuration].join(':'))}

[plugins."io.containerd.cri.v1.runtime"]
  restrict_oom_score_adj = ${!facts.mayLowerOomScore}
  enable_unprivileged_ports = true
  enable_unprivileged_icmp = true
  tolerate_missing_hugetlb_controller = true
  disable_hugetlb_controller = false
  device_ownership_from_security_context = true
  drain_exec_sync_io_timeout = "10s"
  stats_collect_period = "876000h"
  enable_criu = false
[plugins."io.containerd.cri.v1.runtime".cni]
  bin_dirs = [${quote(paths.cniPlugins)}, "/opt/cni/bin"]
  conf_dir = ${quote(paths.cniConfiguration)}
  max_conf_num = 1
  ip_pref = "cni"
  use_internal_loopback = true
[plugins."io.containerd.cri.v1.runtime".containerd]
  default_runtime_name = "runc"
${handlers.map((handler) => handlerSection(handler, paths.runcRoot, facts)).join('')}`
}

function handlerSection(
  { name, program, shimType }: RuntimeHandler,
  runcRoot: string,
  facts: HostCapabilities,
): string {
  const table = `plugins."io.containerd.cri.v1.runtime".containerd.runtimes.${name}`
  if (shimType) return `[${table}]\n  runtime_type = ${quote(shimType)}\n  runtime_path = ${quote(program)}\n`
  return `[${table}]
  runtime_type = "io.containerd.runc.v2"
  pod_annotations = [${quote(shimGroupAnnotation)}]
  container_annotations = ["org.systemd.property.TimeoutStopUSec"]
[${table}.options]
  BinaryName = ${quote(program)}
  Root = ${quote(name === 'runc' ? runcRoot : `${runcRoot}-${name}`)}
  SystemdCgroup = ${facts.cgroupDriver === 'systemd'}
`
}
