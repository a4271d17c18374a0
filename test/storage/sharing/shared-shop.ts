/** A shop of three real hosts, whose application has one replica on each and a ReadWriteMany PVC without a class. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ReplicatedVolume } from '../../../api/object/volume-kind.ts'
import type { Pod, PodSpec } from '../../../api/schema/generated/types/core-v1.ts'
import type { RealServer } from '../../lab/real-server.ts'
import { claim, claimed } from '../../lab/script-pod.ts'
import { isServing, Shop, smallShop } from '../../lab/sites/shop.ts'

export const image = 'registry.test/python:1'

/** One acknowledged round of a process of writer.py. */
export interface Ack {
  writer: string
  number: number
  count: number
  atMs: number
}

/** What Pod Security's level `restricted` and the namespace's quota ask for. */
export function restrictedSpec(command: string[], claimName: string, subPath?: string): PodSpec {
  const container = {
    name: 'main',
    image,
    command,
    volumeMounts: [{ name: claimName, mountPath: '/data', subPath }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  }
  const seccompProfile = { type: 'RuntimeDefault' }
  const securityContext = { runAsUser: 1000, runAsNonRoot: true, fsGroup: 2000, seccompProfile }
  return { containers: [container], volumes: [claimed(claimName)], securityContext, terminationGracePeriodSeconds: 30 }
}

export const sharedClaim = (name: string, storageClassName?: string): object =>
  claim(name, { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '64Mi' } }, storageClassName })

export class SharedShop {
  readonly acks: Ack[] = []
  readonly errors: string[] = []
  readonly #collector: Bun.Subprocess<'ignore', 'pipe', 'inherit'>

  private constructor(readonly shop: Shop) {
    const listen = 'await Bun.udpSocket({ port: 9000, socket: { data: (_, bytes) => console.log(String(bytes)) } })'
    this.#collector = Bun.spawn(this.router.command([process.execPath, '-e', listen]), { stderr: 'inherit' })
    void this.#collect()
  }

  static async open(): Promise<SharedShop> {
    // As cloned machines have. The file server must still tell their locks apart.
    const hostname = 'clone'
    const hosts = { nodes: 4, perSite: 3, realHosts: [{ hostname }, { hostname }, { hostname }] }
    return new SharedShop(await Shop.open('sharing', { ...smallShop, ...hosts, flags: [], images: ['python'] }))
  }

  get servers(): RealServer[] {
    return this.shop.servers as RealServer[]
  }

  get router(): Shop['cluster']['sites'][number]['uplink'] {
    return this.shop.cluster.sites[1]!.uplink
  }

  kubectl(...args: string[]): Promise<string> {
    return this.shop.kubectl(this.shop.office, ...args)
  }

  async install(): Promise<void> {
    const { shop } = this
    await shop.cluster.start()
    const labels = { app: 'files' }
    const collector = shop.addressOf(this.servers[0]!).replace(/\d+$/, '1')
    const script = readFileSync(join(import.meta.dir, 'writer.py'), 'utf8')
    const apart = [{ labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' }]
    const spec = {
      ...restrictedSpec(['python3', '-c', script, collector], 'files', 'uploads'),
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } },
    }
    const egress = [{ ports: [{ protocol: 'UDP', port: 9000 }] }]
    const named = (apiVersion: string, kind: string, spec: object) => ({
      apiVersion,
      kind,
      metadata: { name: 'files' },
      spec,
    })
    const confined = { 'skein.local/site': 'shop', 'pod-security.kubernetes.io/enforce': 'restricted' }
    await shop.create(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'retail', labels: confined } },
      named('networking.k8s.io/v1', 'NetworkPolicy', { podSelector: {}, policyTypes: ['Ingress', 'Egress'], egress }),
      named('v1', 'ResourceQuota', { hard: { services: '0', 'count/statefulsets.apps': '0' } }),
      named('policy/v1', 'PodDisruptionBudget', { minAvailable: 2, selector: { matchLabels: labels } }),
      sharedClaim('files'),
      named('apps/v1', 'Deployment', {
        replicas: 3,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
      }),
    )
    await this.untilSettled()
  }

  async volume(claimName = 'files'): Promise<ReplicatedVolume> {
    const { items } = JSON.parse(await this.kubectl('get', 'volumes', '-o', 'json'))
    return (items as ReplicatedVolume[]).find(({ spec }) => spec.claim.name === claimName)!
  }

  named(name: string): RealServer {
    return this.servers.find((server) => server.name === name)!
  }

  async replicas(): Promise<Pod[]> {
    return (await this.shop.pods(this.shop.office)).filter(
      (pod) => pod.metadata!.labels?.app === 'files' && isServing(pod),
    )
  }

  /** Waits until each of these pods has finished a round that began from now on. */
  async untilWriting(pods: Pod[]): Promise<void> {
    const from = this.acks.length
    const writes = ({ metadata }: Pod): boolean =>
      this.acks.slice(from).filter(({ writer }) => writer.startsWith(metadata!.name!)).length >= 2
    await this.shop.until('the replicas write', async () => this.errors.length > 0 || pods.every(writes))
    if (this.errors.length > 0) throw new Error(this.errors.splice(0).join('\n'))
  }

  /** Waits for three replicas that write, and a current mirror. Returns the primary. */
  async untilSettled(): Promise<RealServer> {
    const isSettled = async (): Promise<boolean> => {
      await Bun.sleep(2000)
      const { status } = await this.volume()
      return status.mirror?.state === 'current' && !status.handover && (await this.replicas()).length >= 3
    }
    await this.shop.until('three replicas run on a mirror', isSettled)
    await this.untilWriting(await this.replicas())
    return this.named((await this.volume()).status.primary)
  }

  /** The longest time between two rounds of any of these pods, of those that ended after `sinceMs`. */
  longestPauseMs(pods: Pod[], sinceMs: number): number {
    const pauses = pods.flatMap(({ metadata }) => {
      const times = this.acks.filter(({ writer }) => writer.startsWith(metadata!.name!)).map(({ atMs }) => atMs)
      return times.slice(1).flatMap((atMs, index) => (atMs > sinceMs ? atMs - times[index]! : []))
    })
    return Math.max(...pauses)
  }

  /** The acknowledged writes that the volume lacks, and the counts that two writers got despite the lock. */
  async losses(): Promise<string[]> {
    const acks = [...this.acks]
    const [pod] = await this.replicas()
    const read = 'cd /data; for f in *.log; do echo $f $(wc -l < $f); done; grep -H . *.latest | tr : " "'
    const output = await this.kubectl('exec', pod!.metadata!.name!, '--', 'sh', '-c', read)
    const stored = new Map(output.split('\n').map((line) => line.split(' ') as [string, string]))
    const lacks = ({ writer, number }: Ack) =>
      ['log', 'latest'].some((end) => !(Number(stored.get(`${writer}.${end}`)) >= number))
    const twice = [...Map.groupBy(acks, ({ count }) => count).values()].filter(({ length }) => length > 1).flat()
    return [...acks.filter(lacks), ...twice].map((ack) => JSON.stringify(ack))
  }

  async close(): Promise<void> {
    this.#collector.kill('SIGKILL')
    await this.shop.close()
  }

  async #collect(): Promise<void> {
    let rest = ''
    for await (const bytes of this.#collector.stdout) {
      const lines = (rest + Buffer.from(bytes).toString()).split('\n')
      rest = lines.pop()!
      for (const line of lines) {
        const [writer = '', kind, number, count] = line.split(' ')
        if (kind === 'ack') this.acks.push({ writer, number: Number(number), count: Number(count), atMs: Date.now() })
        else if (kind === 'note') console.log(new Date().toISOString(), line)
        else this.errors.push(line)
      }
    }
  }
}
