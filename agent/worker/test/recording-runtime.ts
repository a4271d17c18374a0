/** For tests: a container runtime that runs nothing and notes what it is asked for. Init containers end at once, all others run. */
import { createServer, type ServerHttp2Session } from 'node:http2'
import { create, type JsonObject, toJson } from '@bufbuild/protobuf'
import { Code, ConnectError, type ConnectRouter, type ServiceImpl } from '@connectrpc/connect'
import { connectNodeAdapter } from '@connectrpc/connect-node'
import {
  CgroupDriver,
  type ContainerConfig,
  ContainerConfigSchema,
  type ContainerEventResponse,
  ContainerEventResponseSchema,
  ContainerState,
  type ContainerStatus,
  ContainerStatusSchema,
  ImageService,
  type PodSandboxConfig,
  PodSandboxConfigSchema,
  PodSandboxState,
  RuntimeService,
} from '../runtime/generated/cri/api_pb.ts'

const imageId = `sha256:${'0123456789abcdef'.repeat(4)}`
const asText = { useProtoFieldName: true, enumAsInteger: true }

interface Sandbox {
  id: string
  config: PodSandboxConfig
  state: PodSandboxState
  createdAt: bigint
}

/** What was asked for, by pod; the configurations of containers by their names, the newest run's. */
export interface RecordedCall {
  sandbox?: JsonObject
  containers: Map<string, JsonObject>
}

export class RecordingRuntime {
  readonly noted = new Map<string, RecordedCall>()
  readonly #sandboxes = new Map<string, Sandbox>()
  readonly #containers = new Map<string, { sandbox: Sandbox; status: ContainerStatus }>()
  readonly #listeners = new Set<(event: ContainerEventResponse) => void>()
  readonly #sessions = new Set<ServerHttp2Session>()
  readonly #server = createServer(connectNodeAdapter({ routes: (router) => this.#routes(router) }))
  #ids = 0

  constructor(readonly socketPath: string) {}

  async start(): Promise<void> {
    this.#server.on('session', (session) => this.#sessions.add(session))
    await new Promise<void>((resolve) => this.#server.listen(this.socketPath, resolve))
  }

  async stop(): Promise<void> {
    for (const session of this.#sessions) session.destroy()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  #of({ metadata }: PodSandboxConfig): RecordedCall {
    const name = metadata!.name
    const noted = this.noted.get(name) ?? { containers: new Map() }
    this.noted.set(name, noted)
    return noted
  }

  #container(id: string) {
    const found = this.#containers.get(id)
    if (found === undefined) throw new ConnectError(`no container ${id}`, Code.NotFound)
    return found
  }

  #create(sandbox: Sandbox, config: ContainerConfig): string {
    const containerId = `c${++this.#ids}`
    const { metadata, image, labels, annotations, logPath } = config
    const status = create(ContainerStatusSchema, {
      id: containerId,
      metadata,
      image,
      labels,
      annotations,
      imageRef: imageId,
      state: ContainerState.CONTAINER_CREATED,
      createdAt: now(),
      logPath,
    })
    this.#containers.set(containerId, { sandbox, status })
    this.#of(sandbox.config).containers.set(metadata!.name, toJson(ContainerConfigSchema, config, asText) as JsonObject)
    return containerId
  }

  #end(id: string): void {
    const { status, sandbox } = this.#container(id)
    if (status.state !== ContainerState.CONTAINER_RUNNING) return
    Object.assign(status, { state: ContainerState.CONTAINER_EXITED, finishedAt: now() })
    const { metadata } = sandbox.config
    const event = create(ContainerEventResponseSchema, { containerId: id, podSandboxStatus: { metadata } })
    for (const listener of this.#listeners) listener(event)
  }

  #routes(router: ConnectRouter): void {
    router.service(ImageService, {
      imageStatus: ({ image }) => ({ image: { id: imageId, repoTags: [image!.image], size: 1000n } }),
      pullImage: () => ({ imageRef: imageId }),
      listImages: () => ({ images: [] }),
    })
    router.service(RuntimeService, {
      version: () => ({ runtimeName: 'noting', runtimeVersion: '1' }),
      status: () => ({ status: { conditions: [] } }),
      runtimeConfig: () => ({ linux: { cgroupDriver: CgroupDriver.CGROUPFS } }),
      getContainerEvents: (_, { signal }) => this.#events(signal),
      listContainerStats: () => ({ stats: [] }),
      listPodSandboxStats: () => ({ stats: [] }),
      ...this.#sandboxCalls(),
      ...this.#containerCalls(),
    })
  }

  async *#events(signal: AbortSignal): AsyncGenerator<ContainerEventResponse> {
    const waiting: ContainerEventResponse[] = []
    let wake = () => {}
    const listener = (event: ContainerEventResponse) => {
      waiting.push(event)
      wake()
    }
    this.#listeners.add(listener)
    signal.addEventListener('abort', () => wake())
    while (!signal.aborted) {
      const event = waiting.shift()
      if (event) yield event
      else {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
    }
    this.#listeners.delete(listener)
  }

  #sandboxCalls(): Partial<ServiceImpl<typeof RuntimeService>> {
    return {
      runPodSandbox: ({ config }) => {
        const id = `s${++this.#ids}`
        this.#sandboxes.set(id, { id, config: config!, state: PodSandboxState.SANDBOX_READY, createdAt: now() })
        this.#of(config!).sandbox = toJson(PodSandboxConfigSchema, config!, asText) as JsonObject
        return { podSandboxId: id }
      },
      stopPodSandbox: ({ podSandboxId }) => {
        const sandbox = this.#sandboxes.get(podSandboxId)
        if (sandbox) sandbox.state = PodSandboxState.SANDBOX_NOTREADY
        for (const [id, container] of this.#containers) if (container.sandbox === sandbox) this.#end(id)
        return {}
      },
      removePodSandbox: ({ podSandboxId }) => {
        this.#sandboxes.delete(podSandboxId)
        for (const [id, { sandbox }] of this.#containers) if (sandbox.id === podSandboxId) this.#containers.delete(id)
        return {}
      },
      listPodSandbox: ({ filter }) => ({
        items: [...this.#sandboxes.values()]
          .filter(({ config }) => fits(config.labels, filter?.labelSelector))
          .map(({ id, config: { metadata, labels }, state, createdAt }) => ({
            id,
            metadata,
            labels,
            state,
            createdAt,
          })),
      }),
      podSandboxStatus: ({ podSandboxId: id }) => {
        const sandbox = this.#sandboxes.get(id)
        if (!sandbox) throw new ConnectError(`no sandbox ${id}`, Code.NotFound)
        const { config, state, createdAt } = sandbox
        return { status: { id, metadata: config.metadata, state, createdAt, network: { ip: '10.142.7.2' } } }
      },
    }
  }

  #containerCalls(): Partial<ServiceImpl<typeof RuntimeService>> {
    return {
      createContainer: ({ podSandboxId, config }) => {
        return { containerId: this.#create(this.#sandboxes.get(podSandboxId)!, config!) }
      },
      startContainer: ({ containerId }) => {
        const { status } = this.#container(containerId)
        Object.assign(status, { state: ContainerState.CONTAINER_RUNNING, startedAt: now() })
        if (status.metadata!.name.startsWith('init')) this.#end(containerId)
        return {}
      },
      stopContainer: ({ containerId }) => {
        this.#end(containerId)
        return {}
      },
      removeContainer: ({ containerId }) => {
        this.#containers.delete(containerId)
        return {}
      },
      listContainers: ({ filter }) => ({
        containers: [...this.#containers.values()]
          .filter(({ status }) => fits(status.labels, filter?.labelSelector))
          .map(({ sandbox, status: { id, metadata, labels, state, createdAt } }) => {
            return { id, podSandboxId: sandbox.id, metadata, labels, state, createdAt }
          }),
      }),
      containerStatus: ({ containerId }) => ({ status: this.#container(containerId).status }),
    }
  }
}

const now = () => BigInt(Date.now()) * 1_000_000n

function fits(labels: Record<string, string>, wanted: Record<string, string> = {}): boolean {
  return Object.entries(wanted).every(([key, value]) => labels[key] === value)
}
