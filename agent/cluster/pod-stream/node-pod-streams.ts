import { ApiError } from '../../../api/object/api-error.ts'
import type {
  AttachOptions,
  ByteStream,
  ExecOptions,
  ExecSession,
  LogOptions,
  PodRef,
  PodStreams,
} from '../../../api/server/pod/pod-streams.ts'
import { OwnerCounts } from '../../../mesh/concurrency/owner-counts.ts'
import type { PeerKey } from '../../../mesh/link/links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Tunnels } from '../../../mesh/tunnel/tunnels.ts'
import { readHostLog } from './node-files.ts'
import { RemotePodStreams } from './remote-pod-streams.ts'
import { servePodStreams } from './serve-pod-streams.ts'

/** Produces one of this node's kubelet endpoints. `ofWorker` returns the worker's response for the same path. */
type Page = (ofWorker: () => Promise<string>) => string | Promise<string>

/** Routes pod streams to the worker of the pod's node. The API starts before the local worker, hence `connect`. */
export class NodePodStreams implements PodStreams {
  /** Set once the pod network runs. */
  isUnreachable?: (nodeName: string) => boolean
  readonly #nodeName: string
  readonly #configuration: object
  readonly #remoteStreams = new OwnerCounts()
  #local: PodStreams | undefined
  #pages = new Map<string, Page>()
  #others: { tunnels: Tunnels; peerOf: (nodeName: string) => PeerKey | undefined } | undefined

  /** `configuration` is served at `configz`, like a kubelet's. */
  constructor(nodeName: string, configuration: object = {}) {
    this.#nodeName = nodeName
    this.#configuration = configuration
  }

  /** Called when this node's worker is ready. */
  connect(local: PodStreams): void {
    this.#local = local
  }

  /** Sets the endpoints, by path, that replace or extend the worker's. */
  offer(pages: Record<string, Page>): void {
    this.#pages = new Map(Object.entries(pages))
  }

  /**
   * Enables pod streams from and to other nodes. Call it before any link is established. `peerOf` returns the key of
   * the member with this node name.
   */
  join(tunnels: Tunnels, peerOf: (nodeName: string) => PeerKey | undefined, log: Logger): void {
    this.#others = { tunnels, peerOf }
    const ownPods: PodStreams = {
      logs: async (pod, options) => this.#own().logs(pod, options),
      exec: async (pod, options) => this.#own().exec(pod, options),
      attach: async (pod, options) => this.#own().attach(pod, options),
      portForward: async (pod, port, byAddress) => this.#own().portForward(pod, port, byAddress),
      nodePage: (_, path) => this.#ownPage(path),
      nodeFile: async (_, path) => this.#ownFile(path),
    }
    servePodStreams(tunnels, ownPods, log)
  }

  async logs(pod: PodRef, options: LogOptions): Promise<ReadableStream<Uint8Array>> {
    return this.#of(pod).logs(pod, options)
  }

  async exec(pod: PodRef, options: ExecOptions): Promise<ExecSession> {
    return this.#of(pod).exec(pod, options)
  }

  async attach(pod: PodRef, options: AttachOptions): Promise<ExecSession> {
    return this.#of(pod).attach(pod, options)
  }

  async portForward(pod: PodRef, port: number, byAddress?: boolean): Promise<ByteStream> {
    return this.#of(pod).portForward(pod, port, byAddress)
  }

  async nodePage(nodeName: string, path: string): Promise<ReadableStream<Uint8Array>> {
    return nodeName === this.#nodeName ? this.#ownPage(path) : this.#peerOf(nodeName).nodePage(nodeName, path)
  }

  async #ownPage(path: string): Promise<ReadableStream<Uint8Array>> {
    const ofWorker = () => this.#own().nodePage(this.#nodeName, path)
    const page = this.#pages.get(path)
    if (page === undefined) return await ofWorker()
    return new Blob([await page(async () => new Response(await ofWorker()).text())]).stream()
  }

  async nodeFile(nodeName: string, path: string): Promise<ReadableStream<Uint8Array>> {
    if (nodeName === this.#nodeName) return this.#ownFile(path)
    return this.#peerOf(nodeName).nodeFile(nodeName, path)
  }

  /** Serves `configz` and host logs, which need no container runtime. */
  #ownFile(path: string): ReadableStream<Uint8Array> {
    if (path !== 'configz') return readHostLog(path.replace(/^logs\//, ''))
    return new Blob([JSON.stringify({ kubeletconfig: this.#configuration })]).stream()
  }

  #of({ nodeName }: Pick<PodRef, 'nodeName'>): PodStreams {
    return nodeName === this.#nodeName ? this.#own() : this.#peerOf(nodeName)
  }

  #peerOf(nodeName: string): RemotePodStreams {
    const peer = this.#others?.peerOf(nodeName)
    if (peer === undefined) {
      throw new ApiError(
        503,
        'ServiceUnavailable',
        `node "${nodeName}" is not a cluster member known to node "${this.#nodeName}"`,
      )
    }
    return new RemotePodStreams(this.#others!.tunnels, peer, this.#remoteStreams)
  }

  #own(): PodStreams {
    if (this.#local !== undefined) return this.#local
    const message = `the container runtime of node "${this.#nodeName}" is starting or has failed: see skein status`
    throw new ApiError(503, 'ServiceUnavailable', message)
  }
}
