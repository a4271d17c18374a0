import type { Container, ContainerUser, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { ContainerSize, PodSize } from './pod-size.ts'

/** What the runtime holds of one pod; times in milliseconds since the Unix epoch, 0 when not yet. */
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
  /** Restart count when it was made. */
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
  /** What its pod said when it was made; the runtime may know that image by another name. */
  askedImage?: string
  /** Absolute path of the log file. */
  logPath: string
  /** What it was made with; of containers of older builds it is not known. */
  size?: ContainerSize
  /** `lastRestartAllMs` as it was known when it was made. */
  afterMs?: number
  /** It was ended for another size or image: it begins anew, whatever its pod's restartPolicy says of its end. */
  isReplaced?: boolean
  /** See `readUsers`. */
  user?: ContainerUser
}

/** Why a container waits, as its status says. */
export interface Waiting {
  reason: string
  message?: string
}

/** `image`: as the pod named it. */
export type ImageState = { image?: string } & (
  | { state: 'pulling' }
  | { state: 'ready'; imageRef: string }
  /** `waiting` is ErrImagePull, later ImagePullBackOff, or what no retry mends at once, e.g. ErrImageNeverPull. */
  | { state: 'failed'; waiting: Waiting; retryAtMs: number; delayMs: number }
)

export interface ProbeResults {
  /** Absent: no such probe. */
  startup?: 'unknown' | 'success' | 'failure'
  readiness?: 'unknown' | 'success' | 'failure'
  liveness?: 'unknown' | 'success' | 'failure'
  /** Of the probe that failed, instead of the pod's. */
  terminationGracePeriodSeconds?: number
}

/** `reason` is a word, e.g. `Evicted`; `message` is for people. */
export interface PodFailure {
  reason: string
  message: string
  /** Not the pod's own fault: its owner need not count it as a failure. */
  isDisruption?: boolean
  /** Until then its containers may take to end, and it has not failed while they run. Absent: they end at once. */
  deadlineMs?: number
}

/** What the worker knows of a pod beyond its object and the runtime; lost at a restart, and rebuilt. */
export interface PodWorkerState {
  /** By container name. */
  backOffs: Map<string, BackOff>
  images: Map<string, ImageState>
  /** Failures to create or start, by container name: waits until `retryAtMs`. */
  failures: Map<string, { waiting: Waiting; retryAtMs: number; delayMs: number }>
  /** By container id. */
  kills: Map<string, { deadlineMs: number }>
  postStart: Map<string, 'running' | 'done' | { failed: string }>
  probes: Map<string, ProbeResults>
  volumes:
    | { state: 'none' }
    | { state: 'ready' }
    | { state: 'failed'; message: string; retryAtMs: number; delayMs: number }
  sandboxFailure?: { message: string; retryAtMs: number; delayMs: number; isForHardware?: boolean }
  /** Why the pod is ended for good, or never begins: for its status. */
  verdict?: PodFailure
  /** The node has found room for it. */
  isTaken?: boolean
  /** Volumes and cgroups are given back. */
  released: boolean
  /** It has ended, and the disk is short: containers and their logs go before the object does. */
  isGivenBack?: boolean
  resize: ResizeState
}

/** How far the node is with what a pod's object says of cpu and memory. */
export interface ResizeState {
  /** What the pod may have; undefined before it was looked at. */
  size?: PodSize
  /** There is no room yet for what the object says. */
  pending?: { message: string; generation: number | undefined; sinceMs: number; isInfeasible?: boolean }
  /** There is, and the containers are being given it. */
  progress?: { generation: number | undefined; error?: string; retryAtMs: number }
  /** What containers were given since they were made, by their id. */
  given: Map<string, ContainerSize>
  /** Ids of those that are ended for it. */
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

/** Images of volumes are pulled as those of containers are. No container can have such a name. */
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

/** A probe's result as it counts: success where there is no such probe, unknown before the first one has ended. */
export function probeResult(probe: unknown, result: ProbeResults['startup']): 'unknown' | 'success' | 'failure' {
  return probe === undefined ? 'success' : (result ?? 'unknown')
}
