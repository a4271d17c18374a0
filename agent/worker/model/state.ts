import type { Container, ContainerUser, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Hold } from '../../framework/state/pod-gates.ts'
import type { ContainerSize, PodSize } from './pod-size.ts'

/** The runtime's state of one pod. Times are milliseconds since the Unix epoch, or 0 if not yet reached. */
export interface PodRuntimeState {
  /** Newest (highest attempt) first. */
  sandboxes: SandboxState[]
  /** Every instance of every container, in no order. */
  containers: ContainerState[]
}

export interface SandboxState {
  id: string
  attempt: number
  ready: boolean
  createdAtMs: number
  /** Empty for pods in the host's network, and while not ready. */
  ips: string[]
}

export interface ContainerState {
  id: string
  name: string
  /** The restart count at creation. */
  attempt: number
  sandboxId: string
  state: 'created' | 'running' | 'exited' | 'unknown'
  createdAtMs: number
  startedAtMs: number
  finishedAtMs: number
  exitCode: number
  reason: string
  message: string
  image: string
  imageRef: string
  /** The image in the pod spec at creation; the runtime may report another name for it. */
  askedImage?: string
  /** Absolute path of the log file. */
  logPath: string
  /** The resources at creation; unknown for containers created by older releases. */
  size?: ContainerSize
  /** The value of `lastRestartAllMs` when the container was created. */
  afterMs?: number
  /** It was stopped for a resize or an image change, so it restarts regardless of the pod's restartPolicy. */
  isReplaced?: boolean
  /** The node stopped it, so the exit code 0 does not mean that its work is done. */
  wasStopped?: boolean
  /** How many of its processes were reported as killed for memory while it kept running. */
  oomKills?: number
  /** See `readUsers`. */
  user?: ContainerUser
}

/** Why a container waits, as its status says. */
export interface Waiting {
  reason: string
  message?: string
}

/** The pull state of a container's image. `image` is the name in the pod spec. */
export type ImageState = { image?: string } & (
  | { state: 'pulling' }
  | { state: 'ready'; imageRef: string }
  /**
   * `waiting` is ErrImagePull, later ImagePullBackOff, or an error that an immediate retry cannot fix, e.g.
   * ErrImageNeverPull.
   */
  | { state: 'failed'; waiting: Waiting; retryAtMs: number; delayMs: number }
)

export interface ProbeResults {
  /** Absent: no such probe. */
  startup?: 'unknown' | 'success' | 'failure'
  readiness?: 'unknown' | 'success' | 'failure'
  liveness?: 'unknown' | 'success' | 'failure'
  /** The failed probe's grace period, which overrides the pod's. */
  terminationGracePeriodSeconds?: number
}

/** Why the node fails a pod. `reason` is one word, e.g. `Evicted`; `message` is for people. */
export interface PodFailure {
  reason: string
  message: string
  /** Not the pod's own fault: its owner need not count it as a failure. */
  isDisruption?: boolean
  /** The containers' termination deadline. If absent, they get the shortest grace period. */
  deadlineMs?: number
}

/**
 * The worker's in-memory state of a pod, besides the Pod object and the runtime's state. It is rebuilt after a restart.
 */
export interface PodWorkerState {
  /** By container name. */
  backOffs: Map<string, BackOff>
  images: Map<string, ImageState>
  /** Failures to create or start, by container name: waits until `retryAtMs`. */
  failures: Map<string, { waiting: Waiting; retryAtMs: number; delayMs: number }>
  /** By container id. */
  kills: Map<string, { deadlineMs: number }>
  /** The containers whose stop has begun, each with the time of that and the end of its preStop hook. */
  stops: Map<string, { beganAtMs: number; hook: Promise<void> }>
  postStart: Map<string, 'running' | 'done' | { failed: string }>
  probes: Map<string, ProbeResults>
  volumes:
    | { state: 'none' }
    | { state: 'ready' }
    | { state: 'failed'; message: string; retryAtMs: number; delayMs: number }
  sandboxFailure?: {
    message: string
    retryAtMs: number
    delayMs: number
    isForHardware?: boolean
    isOfRuntime?: boolean
  }
  /** Why the pod is terminated permanently or was rejected, for its status. */
  podFailure?: PodFailure
  /** The steps before a shutdown's `suspension`. In both, the containers keep running even if the pod is deleted. */
  departure?: 'serving' | 'unready'
  /** The containers must stop by this time for a shutdown, but the pod does not fail. */
  suspension?: { deadlineMs: number }
  /** Why a gate keeps the pod from starting. */
  hold?: Hold
  /** The node has admitted the pod's resource requests. */
  isTaken?: boolean
  /** Volumes and cgroups have been released. */
  released: boolean
  /**
   * The pod has terminated under disk pressure, so its containers and logs are removed before the object is deleted.
   */
  isReclaimed?: boolean
  resize: ResizeState
}

/** The progress of an in-place resize. */
export interface ResizeState {
  /** The allocated resources; undefined before the first sync. */
  size?: PodSize
  /** The desired resources do not fit on the node yet. */
  pending?: { message: string; generation: number | undefined; sinceMs: number; isInfeasible?: boolean }
  /** The resize is admitted and is being applied to the containers. */
  progress?: { generation: number | undefined; error?: string; retryAtMs: number }
  /** The resources applied to containers after their creation, by container ID. */
  given: Map<string, ContainerSize>
  /** IDs of the containers that are being restarted for the resize. */
  restarting: Set<string>
}

export interface BackOff {
  delayMs: number
  /** When the delay was last raised. */
  sinceMs: number
}

export function newPodWorkerState(): PodWorkerState {
  return {
    backOffs: new Map(),
    images: new Map(),
    failures: new Map(),
    kills: new Map(),
    stops: new Map(),
    postStart: new Map(),
    probes: new Map(),
    volumes: { state: 'none' },
    released: false,
    resize: { given: new Map(), restarting: new Set() },
  }
}

/** The newest instance of a container. */
export function latest(containers: readonly ContainerState[], name: string): ContainerState | undefined {
  let found: ContainerState | undefined
  for (const container of containers) {
    if (container.name === name && (!found || container.attempt > found.attempt)) found = container
  }
  return found
}

export function isAlive(container: ContainerState): boolean {
  return container.state === 'running' || container.state === 'unknown'
}

export function isSidecar(container: Container): boolean {
  return container.restartPolicy === 'Always'
}

/** Every container of the spec; ephemeral ones have the same shape. */
export function allContainers(pod: Pod): Container[] {
  const spec = pod.spec!
  return [...(spec.initContainers ?? []), ...spec.containers, ...((spec.ephemeralContainers ?? []) as Container[])]
}

/**
 * Prefix of the pseudo-container names under which volume images are pulled. No real container can have such a name.
 */
export const imageVolumePrefix = 'volume/'

export function imageVolumes(pod: Pod): Container[] {
  return (pod.spec!.volumes ?? []).flatMap(({ name, image }) =>
    image ? [{ name: imageVolumePrefix + name, image: image.reference, imagePullPolicy: image.pullPolicy }] : [],
  )
}

/** `name_namespace(uid)`, as upstream's messages call a pod. */
export function formatPod(pod: Pod): string {
  const { name, namespace, uid } = pod.metadata!
  return `${name}_${namespace}(${uid})`
}

/** A probe's effective result: success if there is no such probe, unknown until its first run has finished. */
export function probeResult(probe: unknown, result: ProbeResults['startup']): 'unknown' | 'success' | 'failure' {
  return probe === undefined ? 'success' : (result ?? 'unknown')
}

/** Whether a container's postStart hook has succeeded. Also true without a hook, and after a restart of the agent. */
export function isPastPostStart({ postStart }: PodWorkerState, containerId: string): boolean {
  return (postStart.get(containerId) ?? 'done') === 'done'
}
