/** What the scenes of a round share. */
import { connect } from 'node:net'
import type { Pod, Service } from '../../api/schema/generated/types/core-v1.ts'
import { Api, type Watch } from './api.ts'
import { type BenchHost, type Installation, read } from './bench-host.ts'
import type { RoundOptions, RoundReply } from './round.ts'
import type { Row } from './rows.ts'

export const registryHost = 'registry.test'
export const [core, apps, batch] = ['/api/v1', '/apis/apps/v1', '/apis/batch/v1'].map(
  (group) => `${group}/namespaces/bench`,
)
export const webName = 'web.bench.svc.cluster.local'
/** Identifies the process of the pod `tool`. */
export const toolMarker = '86399'

type WithConditions = { status?: { conditions?: { type: string; status: string }[] } }

export const holds = (object: WithConditions | undefined, condition: string): boolean =>
  object?.status?.conditions?.some(({ type, status }) => type === condition && status === 'True') === true
export const isRunning = (pod: Pod | undefined): boolean => pod?.status?.phase === 'Running'
export const isReady = (pod: Pod | undefined): boolean => holds(pod, 'Ready')

/** Keeps a scene out of step with the loops that tick each second. */
export const pause = (): Promise<void> => Bun.sleep(300 + 1000 * Math.random())

/** An nginx pod. Probes have the default period of 10 s. */
export function web(name: string, { isProbed = false, version = 1, delaySeconds = 0 } = {}): Pod {
  const probe = isProbed ? { httpGet: { path: '/healthz', port: 80 } } : undefined
  const command = delaySeconds ? ['sh', '-c', `sleep ${delaySeconds}; exec nginx -g 'daemon off;'`] : undefined
  const container = {
    name: 'web',
    image: `${registryHost}/nginx:${version}`,
    command,
    readinessProbe: probe,
    livenessProbe: probe,
  }
  return { metadata: { name, labels: { app: name } }, spec: { containers: [container] } }
}

/** Returns the name of the pod that answers on a new connection. */
export function ask(address: string, connectTimeoutMs: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    let response = ''
    let timer = setTimeout(() => socket.destroy(), connectTimeoutMs)
    const socket = connect(80, address, () => {
      clearTimeout(timer)
      timer = setTimeout(() => socket.destroy(), 1000)
      socket.write('GET /hostname HTTP/1.0\r\n\r\n')
    })
    socket.on('data', (bytes) => {
      response += bytes
    })
    socket.on('error', () => {})
    socket.on('close', () => {
      clearTimeout(timer)
      resolve(/^\S+ 200 .*\r\n\r\n(\S+)/s.exec(response)?.[1])
    })
  })
}

export class Stage {
  readonly values: RoundReply = {}
  readonly api: Api
  pods!: Watch<Pod>
  /** The cluster IP of the Deployment's Service. */
  webAddress = ''

  constructor(
    readonly host: BenchHost,
    readonly installation: Installation,
    readonly options: RoundOptions,
  ) {
    this.api = new Api(installation.kubeconfig)
  }

  note(row: Row, value: number): void {
    this.values[row] = [...(this.values[row] ?? []), value]
  }

  /** Starts a stopwatch. The returned function notes the seconds until the time that `end` resolves to. */
  stopwatch(): (row: Row, end: Promise<number>) => Promise<void> {
    const startMs = performance.now()
    return async (row, end) => this.note(row, ((await end) - startMs) / 1000)
  }

  async createService(name: string, port = 80): Promise<string> {
    const service = { metadata: { name }, spec: { selector: { app: name }, ports: [{ port }] } }
    return (await this.api.call<Service>('POST', `${core}/services`, service)).spec!.clusterIP!
  }

  async createPod(pod: Pod): Promise<void> {
    await this.api.call('POST', `${core}/pods`, pod)
  }

  async removePods(...names: string[]): Promise<number> {
    for (const name of names) await this.api.call('DELETE', `${core}/pods/${name}`)
    return this.pods.until('pods to go', (pods) => !names.some((name) => pods.has(name)))
  }

  /** Waits until the number of the Deployment's pods that pass `test` is enough. */
  untilWebPods(test: (pod: Pod) => boolean, isEnough: (count: number) => boolean): Promise<number> {
    const count = () => [...this.pods.objects].filter(([name, pod]) => name.startsWith('web-') && test(pod)).length
    return this.pods.until("the Deployment's pods", () => isEnough(count()))
  }

  toolFile(path: string): string {
    return `/proc/${this.host.podProcess(toolMarker)}/root${path}`
  }

  get nameServer(): string {
    return /nameserver (\S+)/.exec(read(this.toolFile('/etc/resolv.conf')))![1]!
  }

  /** The command that runs a program of this machine in the network of the pod whose command line has `marker`. */
  inPod(marker: string, ...command: string[]): string[] {
    const { tools } = this.options
    const libraries = `${tools}/usr/lib/${process.arch === 'x64' ? 'x86_64' : 'aarch64'}-linux-gnu`
    const env = [`PATH=${tools}/usr/bin:${process.env.PATH}`, `LD_LIBRARY_PATH=${libraries}`]
    return ['nsenter', '--net', '--target', this.host.podProcess(marker), 'env', ...env, ...command]
  }
}
