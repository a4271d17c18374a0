import type { NetworkPolicy } from '../../../api/schema/generated/types/networking-v1.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { packedNft } from '../nftables/nft-program.ts'
import { Nftables } from '../nftables/nftables.ts'
import { readPolicy } from '../policy/policy.ts'
import { PolicyRules } from '../policy/policy-rules.ts'
import type { PolicyPod } from '../policy/policy-table.ts'
import { policyTableName, removalScript } from '../policy/script.ts'
import { Namespace } from '../test/namespace.ts'
import { testPayload } from '../test/test-payload.ts'

const log = { ...silentLogger, error: console.error }
const instance = 'benchmark'
const podsANode = 100
const namespaces = 50
const applications = 20

/** Pod `index` of all; those of a node are in its range, and in every namespace. */
function pod(index: number, node: number, turn = 0): PolicyPod {
  const [host, place] = [Math.floor(index / podsANode), index % podsANode]
  const app = `app-${(index + turn) % applications}`
  return {
    namespace: `n${(host + place) % namespaces}`,
    labels: { app, tier: `${index % 3}` },
    address: `10.42.${host}.${place + 2}`,
    isLocal: host === node,
    ports: new Map([['tcp http', 8080]]),
  }
}

/** From an application of any namespace, from one of its own, and from an office: as people write them. */
function policy(index: number, turn = 0): NetworkPolicy {
  const app = (number: number) => ({ matchLabels: { app: `app-${number % applications}` } })
  const office = { ipBlock: { cidr: `192.168.${index % 250}.0/24`, except: [`192.168.${index % 250}.7/32`] } }
  const from = [{ podSelector: app(index + 1) }, { namespaceSelector: {}, podSelector: app(index + turn + 2) }, office]
  const ports = [{ port: 5201 }, { port: 'http' }, { port: 9000, endPort: 9100 }]
  return {
    metadata: { name: `p${index}`, namespace: `n${index % namespaces}` },
    spec: {
      podSelector: app(Math.floor(index / namespaces)),
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from, ports }],
      egress: [{ to: from, ports }],
    },
  }
}

export interface PolicyMeasurements {
  /** All at once, as at start. */
  wholeMs: number
  /** One pod of another node gets another label, or one policy another peer: until it is in force. */
  podChangesMs: number[]
  policyChangesMs: number[]
}

/** Times `changes` of each kind on a node that knows so many pods and policies, in a network namespace of its own. */
export async function measurePolicies(pods: number, policies: number, changes: number): Promise<PolicyMeasurements> {
  const namespace = new Namespace('bench')
  const node = await PolicyBenchmarkNode.open(namespace, 0)
  try {
    const metrics: PolicyMeasurements = { wholeMs: 0, podChangesMs: [], policyChangesMs: [] }
    const { table } = node.rules
    const timed = async (change: () => void) => {
      const start = performance.now()
      change()
      await node.rules.apply()
      return performance.now() - start
    }
    metrics.wholeMs = await timed(() => node.fill(pods, policies))
    for (let turn = 1; turn <= changes; turn++) {
      const index = podsANode + ((turn * 7919) % (pods - podsANode))
      metrics.podChangesMs.push(await timed(() => table.setPod(`${index}`, pod(index, 0, turn))))
      const changed = (turn * 7919) % policies
      const change = () => table.setPolicy(`${changed}`, readPolicy(policy(changed, turn)))
      metrics.policyChangesMs.push(await timed(change))
    }
    return metrics
  } finally {
    await node.close()
    namespace.remove()
  }
}

/** A node whose pods have network policies. */
export class PolicyBenchmarkNode {
  readonly rules: PolicyRules
  readonly #nftables: Nftables
  readonly #number: number

  private constructor(nftables: Nftables, number: number) {
    this.#nftables = nftables
    this.#number = number
    this.rules = new PolicyRules({ nftables, instance, ownServices: [], log })
  }

  static async open(namespace: Namespace, number: number): Promise<PolicyBenchmarkNode> {
    const options = { tables: [policyTableName(instance)], nft: packedNft(await testPayload()) }
    return new PolicyBenchmarkNode(await namespace.enter(() => Nftables.open(options, log)), number)
  }

  fill(pods: number, policies: number): void {
    const { table } = this.rules
    for (let index = 0; index < namespaces; index++) table.setNamespace(`n${index}`, { name: `n${index}` })
    for (let index = 0; index < policies; index++) table.setPolicy(`${index}`, readPolicy(policy(index)))
    for (let index = 0; index < pods; index++) table.setPod(`${index}`, pod(index, this.#number))
  }

  /** Holds the pod with this address, too, to every tenth policy and to one that lets through what is measured. */
  async hold(address: string, pods: number, policies: number): Promise<void> {
    this.fill(pods, policies)
    const { table } = this.rules
    const own = { namespace: 'measured', labels: {}, address, isLocal: true, ports: new Map() }
    const measured = { name: 'measured', namespace: own.namespace }
    table.setPod('measured', own)
    for (let index = 0; index < policies; index += 10)
      table.setPolicy(
        `own-${index}`,
        readPolicy({ ...policy(index), metadata: measured, spec: { ...policy(index).spec, podSelector: {} } }),
      )
    const everybody = { podSelector: {}, policyTypes: ['Ingress', 'Egress'], ingress: [{}], egress: [{}] }
    table.setPolicy('own', readPolicy({ metadata: measured, spec: everybody }))
    await this.rules.apply()
  }

  /** Without the rules connections are tracked all the same, as services need it on every node. */
  async setActing(isActing: boolean): Promise<void> {
    await this.#nftables.run(`add table ip ${policyTableName(instance)} { ${isActing ? '' : 'flags dormant;'} }\n`)
  }

  async close(): Promise<void> {
    await this.rules.stop()
    await this.#nftables.run(removalScript(instance))
    await this.#nftables.close()
  }
}
