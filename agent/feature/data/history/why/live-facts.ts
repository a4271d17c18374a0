/** Fetches what only running nodes know. */
import { within } from '../../../../../mesh/clock/deadline.ts'
import { forwardCall } from '../../../../framework/admin-api/forward.ts'
import { adminGroup } from '../../../../framework/admin-api/wire.ts'
import type { NodeStatus } from '../../../../framework/status.ts'
import { listAddressesCall } from '../../../network/addresses/index.ts'
import { healthCall } from '../../../operations/cluster-health/index.ts'
import { nodeStatusCall } from '../../../operations/node-control/index.ts'
import { volumeOverviewCall } from '../../volumes/index.ts'
import type { OwnNode, QueryContext } from '../model/query-context.ts'
import { claimFullness } from './state/claim.ts'
import type { Facts, ObjectFacts } from './state/facts.ts'

const timeoutMs = 5000
/** Health itself waits for nodes that have just stopped responding. */
const healthTimeoutMs = 16_000
/** For each kind of request. Further nodes are judged by their stored state. */
const maxNodes = 10
const maxRounds = 5

/** Runs the pure function `explain`, fetches in parallel the facts that it asked for, and runs it again with them. */
export async function withLiveFacts<T>(
  { node, rights }: QueryContext,
  readObjects: () => Promise<ObjectFacts>,
  explain: (facts: Facts) => T,
): Promise<T> {
  const wanted: (() => Promise<unknown>)[] = []
  function onDemand<Value>(
    limitMs: number,
    load: (own: OwnNode, name: string) => Promise<Value>,
    ifFailed?: Value,
  ): (name: string) => Value | undefined {
    const values = new Map<string, Value | undefined>()
    return (name) => {
      if (node && !values.has(name) && (values.size < maxNodes || name === node.name)) {
        values.set(name, undefined)
        // The explanation is needed most when nodes fail, so it continues without their response.
        wanted.push(async () =>
          values.set(name, await within(limitMs, load(node, name), () => new Error('late')).catch(() => ifFailed)),
        )
      }
      return values.get(name)
    }
  }
  const overview = onDemand(timeoutMs, ({ admin }, name) => admin.call(volumeOverviewCall, { node: name }))
  const health = onDemand(healthTimeoutMs, ({ admin }) => admin.call(healthCall))
  const addresses = onDemand(timeoutMs, ({ admin }) => admin.call(listAddressesCall))
  const seesHealth = rights.may('get', { resource: `calls.${adminGroup}`, namespace: '', name: healthCall.name })
  const live: Omit<Facts, keyof ObjectFacts | 'fullness'> = {
    report: onDemand<ReturnType<Facts['report']>>(
      timeoutMs,
      (own, name) => statusOf(own, name, rights.user.name),
      'silent',
    ),
    volumeSummary: (primary, name) => overview(primary)?.summaries.find((one) => one.name === name),
    addresses: () => addresses('') ?? [],
    // Health asks every node, so it waits for the other requests, whose responses may make it unnecessary.
    incidents: () => (seesHealth && wanted.length === 0 && health('')?.incidents) || [],
  }
  for (let round = 0; ; round++) {
    // A server's state can change during a round, and must match the remedy from health.
    const facts: Facts = { ...(await readObjects()), ...live, fullness: (claim) => claimFullness(facts, claim) }
    const result = explain(facts)
    if (wanted.length === 0 || round === maxRounds) return result
    await Promise.all(wanted.splice(0).map((load) => load()))
  }
}

async function statusOf({ name, admin, peers }: OwnNode, node: string, user: string): Promise<NodeStatus | undefined> {
  if (node === name) return admin.call(nodeStatusCall)
  if (!peers?.members().some((member) => member.name === node)) return undefined
  const author = { user, command: 'why', session: crypto.randomUUID() }
  const request = { name: nodeStatusCall.name, fields: {}, node }
  const parts = await Array.fromAsync(forwardCall(peers, request, author, AbortSignal.timeout(timeoutMs)))
  return parts.find((part) => 'result' in part)?.result as NodeStatus | undefined
}
