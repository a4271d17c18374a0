import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Code } from '@connectrpc/connect'
import { podLabels } from '../../../agent/worker/runtime/pod-state.ts'
import { pods } from '../../../api/schema/generated/resources.ts'
import type { ContainerStatus, Event, Pod, PodSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { until } from '../../lab/until.ts'
import { containersOf, type Facts, factsOf } from './facts.ts'
import { nodeName, type SceneNode } from './scene-node.ts'
import { shellLibrary } from './scripts.ts'

export type Scene = (stage: Stage) => Promise<void>
type Condition = (pod: Pod) => unknown

/** An observation ends when its facts are as expected, and have not changed for `quietMs`. */
export interface Patience {
  expected?: Facts
  quietMs?: number
}

/** Concurrent scenes compete for the CPU, so a condition may take longer than in other tests. */
const conditionTimeoutMs = 200_000

/** The namespace, directory and HTTP servers of one scene, and the facts that it has collected. */
export class Stage implements Disposable {
  readonly facts: Facts = {}
  /** Every version of each pod, by name. */
  readonly history = new Map<string, Pod[]>()
  readonly gone = new Set<string>()
  readonly events: Event[] = []
  /** Containers see it at /j. */
  readonly directory: string
  readonly #servers: Bun.Server<undefined>[] = []

  constructor(
    readonly node: SceneNode,
    readonly namespace: string,
    readonly patience: Patience,
  ) {
    this.directory = join(node.directory, namespace)
    mkdirSync(this.directory)
    writeFileSync(join(this.directory, 'library'), shellLibrary)
    this.write('journal')
    for (const name of ['.', 'journal']) chmodSync(join(this.directory, name), 0o777)
  }

  get pods() {
    return this.node.client.resource(pods, this.namespace)
  }

  /** The pod uses the node's network by default, which costs less and lets the scene respond to its probes. */
  async create(spec: PodSpec, name = 'pod', metadata: Pod['metadata'] = {}): Promise<void> {
    const volumes = [{ name: 'j', hostPath: { path: this.directory } }, ...(spec.volumes ?? [])]
    const defaults = { nodeName, hostNetwork: true, enableServiceLinks: false, terminationGracePeriodSeconds: 600 }
    await this.pods.create({ metadata: { name, ...metadata }, spec: { ...defaults, ...spec, volumes } })
  }

  async patch(patch: object): Promise<void> {
    await this.pods.patch('pod', patch, { type: 'strategic' })
  }

  write(file: string): void {
    writeFileSync(join(this.directory, file), '')
  }

  get journal(): string[] {
    return readFileSync(join(this.directory, 'journal'), 'utf8').split('\n').slice(0, -1)
  }

  said(line: string): boolean {
    return this.journal.includes(line)
  }

  /** How often an event of that reason was recorded. */
  count(reason: string): number {
    return Math.max(0, ...this.events.filter((event) => event.reason === reason).map(({ count = 1 }) => count))
  }

  status(container = 'main'): ContainerStatus | undefined {
    return containersOf(this.history.get('pod')?.at(-1) ?? {}).find(({ name }) => name === container)
  }

  /** Serves probes and hooks. A number is a status. */
  serve(respond: (count: number) => number | Response | Promise<number>): { port: number; count: () => number } {
    let count = 0
    const fetch = async (): Promise<Response> => {
      const response = await respond(++count)
      return typeof response === 'number' ? new Response('', { status: response }) : response
    }
    const server = Bun.serve({ port: 0, idleTimeout: 0, fetch })
    this.#servers.push(server)
    return { port: server.port!, count: () => count }
  }

  /** The first `failures` calls fail, and later calls hang until `heal` is called. */
  break(method: string, failures: number, code = Code.Unknown): { heal(): void; count(): number } {
    const healed = Promise.withResolvers<undefined>()
    let count = 0
    let isHealed = false
    this.node.proxy.inject(method, this.namespace, () => (++count <= failures && !isHealed ? code : healed.promise))
    const heal = (): void => {
      isHealed = true
      healed.resolve(undefined)
    }
    return { heal, count: () => count }
  }

  async killSandbox(): Promise<void> {
    const { runtime, tasks } = this.node.connection
    const { items } = await runtime.listPodSandbox({
      filter: { labelSelector: { [podLabels.namespace]: this.namespace } },
    })
    await tasks.kill({ containerId: items[0]!.id, signal: 9 }, { headers: { 'containerd-namespace': 'k8s.io' } })
  }

  async until(condition: Condition, name = 'pod'): Promise<void> {
    const holds = (): boolean => this.history.has(name) && Boolean(condition(this.history.get(name)!.at(-1)!))
    await until(`${condition}`, holds, conditionTimeoutMs)
  }

  /** Notes the first reason for which a container waited, other than its ordinary start. */
  async observeWaiting(container = 'main'): Promise<void> {
    const reason = (): string | undefined =>
      this.history
        .get('pod')!
        .map((pod) => containersOf(pod).find(({ name }) => name === container)?.state?.waiting?.reason)
        .find((one) => one && one !== 'ContainerCreating' && one !== 'PodInitializing')
    await this.until(() => reason())
    this.facts[`${container} waited for`] = reason()!
  }

  /** Notes a pod's facts. The condition must describe a state that lasts until the scene acts again. */
  async observe(condition: Condition, step = '', name = 'pod'): Promise<void> {
    await this.until(condition, name).catch(() => {
      this.facts[`${step} condition`.trim()] = 'never met'
    })
    const { expected = {}, quietMs = 0 } = this.patience
    let last: Facts = {}
    let sinceMs = 0
    const isFinal = (): boolean => {
      const events = this.events.filter(({ involvedObject }) => involvedObject.name === name)
      const facts = Object.entries(factsOf(this.history.get(name)!, events, this.journal))
      const now = Object.fromEntries(facts.map(([key, value]) => [`${step} ${key}`.trim(), value]))
      if (!Bun.deepEquals(now, last)) sinceMs = performance.now()
      last = now
      if (performance.now() - sinceMs < quietMs) return false
      return Object.entries(now).every(([key, value]) => (expected[key] ?? value) === value)
    }
    // The comparison of the facts reports a timeout.
    await until('the facts are final', isFinal).catch(() => {})
    Object.assign(this.facts, last)
  }

  async observeDeletion(gracePeriodSeconds?: number): Promise<void> {
    await this.pods.delete('pod', { gracePeriodSeconds })
    await this.observe(() => this.gone.has('pod'))
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) void server.stop(true)
  }
}
