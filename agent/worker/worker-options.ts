import type { Client } from '../../api/client/client.ts'
import type { BranchState } from '../../api/client/site-switch.ts'
import type { Node, Pod, PodStatus } from '../../api/schema/generated/types/core-v1.ts'
import type { PodStreams } from '../../api/server/pod/pod-streams.ts'
import type { Clock } from '../../mesh/clock/clock.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import type { BulkTransfers } from '../framework/bulk/bulk-transfers.ts'
import type { HealthFailure } from '../framework/health.ts'
import type { PodGates } from '../framework/state/pod-gates.ts'
import type { RunTransfer } from '../framework/traffic-attribution.ts'
import type { Warning } from '../framework/warning.ts'
import type { Payload } from '../payload/payload.ts'
import type { ClusterDns } from './container-config/dns.ts'
import type { HardwareSettings } from './hardware/allocation/settings.ts'
import type { Credentials } from './image/credentials.ts'
import type { Images, PullStatus } from './image/images.ts'
import type { ListedImage } from './image/listing.ts'
import type { PullRecords } from './image/pull-records.ts'
import type { ImageSharing } from './image/sharing/image-sharing.ts'
import type { ImagePeers } from './image/sharing/peers.ts'
import type { ListLogFiles } from './log/log-file.ts'
import type { Threshold } from './model/eviction-thresholds.ts'
import type { ContainerState } from './model/state.ts'
import type { NodeLimits } from './node/flags.ts'
import type { LabelsAndTaints } from './node/labels-and-taints.ts'
import type { RegistryDirectories } from './oci/registry.ts'
import type { ReplicatedUsers } from './replicated-users.ts'
import type { Containerd } from './runtime/containerd.ts'
import type { RuntimeHandler } from './runtime/flags.ts'
import type { ShutdownGrace } from './shutdown/graceful-shutdown.ts'
import type { Departure } from './shutdown/leave.ts'
import type { VolumeFolder } from './volume/local-path/folder-report.ts'
import type { NodeTrash } from './volume/local-path/node-trash.ts'
import type { VolumeUsers } from './volume-users.ts'

export interface WorkerOptions extends LabelsAndTaints {
  /** Default: as without flags. */
  limits?: NodeLimits
  /** Listed in the Node before the detected external addresses. */
  externalIps?: readonly string[]
  /** Replaces the host's resolver file. */
  resolvConf?: string
  omitsLocalPathClass?: boolean
  /** Called before each pull, and returns more credentials to try. An external runtime has no `directories` and no `containerd`. */
  preparePull?: (
    image: string,
    directories: RegistryDirectories | undefined,
    containerd: Pick<Containerd, 'allowAllRedirects'> | undefined,
  ) => Promise<Credentials[]>
  /** Whether the registry settings have a rewrite. Asked before containerd starts. */
  hasRewrites?: () => boolean
  /** Wraps each pull from a registry, so that its traffic is attributed. */
  runPull?: RunTransfer
  /** The site's rate limit and hours for pulls. */
  bulk?: BulkTransfers
  /** Absent: images are not shared with other nodes. */
  imagePeers?: ImagePeers
  /** Called once this node can respond to other nodes' requests for images. */
  offerImages?: (sharing: ImageSharing) => void
  /** The client is an edge node's, which sees only what this node's own pods need. */
  isEdge?: boolean
  /** The scheduler's rules, which limit the images to prefetch. Absent: any pod may run on any node. */
  isEligibleNode?: (pod: Pod, node: Node) => boolean
  /** Acts as this node, e.g. user `system:node:NAME`. */
  client: Client
  /** Whether `client` follows the site's branch. Absent: it always follows main. */
  branch?: BranchState
  podGates?: PodGates
  nodeName: string
  /** Distinguishes this server from an earlier one of the same name. */
  nodeKey?: string
  /** Kept over reboots: images, volumes, container logs. */
  dataDirectory: string
  /** Sockets and the state of running containers; must be empty after a reboot. Default /run/skein-HASH. */
  stateDirectory?: string
  /** The runtime inside the executable; not needed with `runtimeEndpoint`. */
  payload?: Payload
  /** Socket of a CRI runtime that is there already, with or without `unix://`. */
  runtimeEndpoint?: string
  /** Folder with the CNI configuration, written by agent/network before pods are started. */
  cniConfiguration: string
  /** In addition to runc. Only for the embedded runtime. */
  runtimeHandlers?: readonly RuntimeHandler[]
  /** A CredentialProviderConfig file, and the directory with the programs that it names. */
  credentialProviderConfig?: string
  credentialProviderDirectory?: string
  /** Where the CNI plugins keep which pod has which address. */
  podAddresses?: string
  clusterDns: ClusterDns
  /** Pod addresses of this node, e.g. 10.42.3.0/24. */
  podCidr: string
  /** The node's InternalIP, which pods see as status.hostIP. */
  nodeAddress: string
  /** The node's range and address of the other family, while its pods get both. */
  secondary?: () => { podCidr: string; nodeAddress: string } | undefined
  /** If it returns an address, that is status.hostIP instead, and the Node's first address. */
  lanAddress?: () => string | undefined
  /** The Node's first address, if it has no other ExternalIP of that family. It does not change status.hostIP. */
  fallbackExternalIp?: () => string | undefined
  externalAddresses?: () => readonly string[]
  /** Image archives loaded at start (air-gapped sites). */
  imageDirectory?: string
  /** Folder or file with pods of this node's own, which run without the cluster. Absolute; need not be there. */
  podManifestPath?: string
  /** Above `kubepods`; '' unless several nodes run on one machine. */
  cgroupRoot?: string
  /** What pods may set beside the safe ones, e.g. `net.core.somaxconn` or `net.ipv4.*`. */
  unsafeSysctls?: readonly string[]
  /** What has to be left of memory, disk and processes; default upstream's. */
  evictionThresholds?: readonly Threshold[]
  /** Default: as without flags. */
  hardware?: HardwareSettings
  /** Absent: pods are stopped before a shutdown without failing, and start again with the server. */
  shutdownGrace?: ShutdownGrace
  /** Loaded when the server shuts down. */
  departure?: () => Promise<Departure>
  /** Shows the logs of containers in `pods` and `containers`; default /var/log. */
  hostLogDirectory?: string
  clock: Clock
  /** How far the machine's clock is ahead of cluster time; undefined where it is not known. */
  clockSkewMs?: () => number | undefined
  /** See NodeRegistration: called every few seconds while this worker works. */
  live?: () => void
  /** Whether the leader counts this node as alive, but has paused the renewal of Leases. */
  isRenewalPaused?: () => boolean
  /** Health checks that fail on this node, for its Node's condition. */
  failures?: () => readonly HealthFailure[]
  /** Told what this node knows of a pod before the API is, which may have no majority; undefined once the pod is gone. */
  podStatus?: (pod: Pod, status: PodStatus | undefined) => void
  /** Called while the container's log still exists, and again after a restart of the agent. */
  containerCrashed?: (pod: Pod, container: ContainerState) => void
  /** Resolves once the network holds a pod to its policies, after its address was told: no container starts before. */
  policiesStand?: (pod: Pod) => Promise<void>
  /** Asks the worker of another node. */
  pageOfNode?: PodStreams['nodePage']
  /** Ends the start; once the worker is there, only `stop` does. */
  signal?: AbortSignal
  log: Logger
}

export interface Worker {
  /** For the pods of this node. */
  podStreams: PodStreams
  /** For commands: waits while the container runtime restarts, and repeats `work` if a restart interrupts it. */
  withRuntime<Result>(work: () => Promise<Result>): Promise<Result>
  /** Loads an OCI or docker archive; resolves to the names of its images. Rejects with ArchiveError. */
  importImages(file: string): Promise<string[]>
  readonly imageParts: { images: Images; pullRecords: PullRecords }
  listImages(): Promise<ListedImage[]>
  /** By names or IDs, and with `untagged` all unused ones without a tag. Rejects with ImageRefusal. */
  removeImages(names: readonly string[], untagged: boolean): Promise<ListedImage[]>
  /** Since the start, automatically or by command. */
  readonly removedImageCount: number
  readonly prefetcher: { readonly missingCount: number }
  readonly volumeUsers: VolumeUsers
  readonly replicatedUsers: ReplicatedUsers
  /** Of the class local-path. */
  volumeFolders(): VolumeFolder[]
  readonly trash: NodeTrash
  readonly listLogFiles: ListLogFiles
  /** What `skein status` says of it. */
  status(): WorkerStatus
  /** Of static pods, graceful shutdown, images and volumes. */
  readonly warnings: Warning[]
  /** Image pulls under way, for `skein status`. */
  pulls(): Promise<PullStatus[]>
  /** Ends the worker; containers, and the runtime, run on. */
  stop(): Promise<void>
  /** Also ends the runtime inside the executable; containers still run on. For uninstalling and tests. */
  terminateRuntime(): Promise<void>
}

export interface WorkerStatus {
  pods: number
  runningContainers: number
  runtime: 'embedded' | 'external'
  runtimePid?: number
}
