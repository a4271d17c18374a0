/** Renews a server's right to run its guarded pods from the site log. All I/O is passed in, so the simulator runs this code. */
import { type Fence, fencePrefix } from '../../../../control/object/fencing.ts'
import type { Peers } from './exchange.ts'
import type { Hosts } from './lease.ts'
import { modeOf } from './mode.ts'
import {
  type FencingLog,
  type GuardedPod,
  type GuardRecord,
  guardPrefix,
  isExternal,
  isForgotten,
  isReplaced,
  isSoleVoter,
  recordKeysOf,
} from './records.ts'

/** What the agent tells its guard. A guard of another release may read it, so add only optional fields. */
export interface Order {
  pods: GuardedPod[]
  confirmedMs: number
  /** When the agent last had a leader of the site log, and nothing to confirm. It keeps the guard quiet, but extends no lease. */
  idleMs?: number
  hosts?: Hosts | undefined
  /** The address at which each host listens for this server. Without it, a host that replies can still report silence. */
  ownAddresses?: Hosts | undefined
  /** The guards to challenge and to grant to. It contains keys, so never log an order. */
  peers?: Peers | undefined
  /** Grants extend the lease, and ARP does not. */
  usesGrants?: true | undefined
  /** No agent will confirm the pods again, so they are killed instead of frozen. */
  isFinal?: boolean
  /** See `GuardedServer.ban`. Only the agent reads it. */
  banned?: GuardedPod[]
}

export interface GuardedServer {
  name: string
  uptimeMs(): number
  /** The last order of this boot. */
  readonly order: Order | undefined
  /** The pods that need a guard, including those that are about to start. */
  pods(): GuardedPod[]
  readonly frozen: GuardedPod[]
  /** Undefined while the neighbours are unknown. */
  hosts(): Hosts | undefined
  /** The facts for `modeOf`. The guard reports `waitMs` once it has switched to grants. */
  grants(hosts: Hosts): { isPathProven?: boolean; waitMs?: number | undefined }
  /** See `GuardReport.resetsHost`. */
  readonly resetsHost?: boolean
  /** Its guard asks to yield. */
  readonly hasFault?: boolean
  kill(pod: GuardedPod): void
  /** Keeps the worker from restarting the pod from an outdated object. */
  ban(pod: GuardedPod): void
  instruct(order: Order): void
  /** Lets the pods run without confirmations, until the site log withdraws that. */
  exempt(): void
}

/** Lifts this server's fence, kills the pods that were replaced, and renews the lease of the rest. Throws StoreError. */
export async function confirm(server: GuardedServer, { own, client }: FencingLog): Promise<void> {
  const { name } = server
  // The time is read first, because the agent may stall for any time after the barrier.
  const confirmedMs = server.uptimeMs()
  const wasSoleVoter = isSoleVoter(own.status, name)
  await own.barrier()
  const fence = own.records.get<Fence>(fencePrefix + name)
  // A server that was removed and has joined again has lost its fence together with its promise.
  const unvouched = own.records.get(guardPrefix + name) ? [] : server.frozen
  const suspects = fence?.value.isComplete || fence?.value.leaseEnded ? (server.order?.pods ?? []) : unvouched
  // Once the fence is lifted, a pod without records looks like a pod of a newly bound namespace.
  for (const pod of suspects) {
    if (isForgotten(pod, own.records)) server.ban(pod)
    else if (!isReplaced(pod, name, own.records)) continue
    server.kill(pod)
  }
  // The only voter has nobody to yield to.
  if (fence?.value.yielded && server.hasFault && !wasSoleVoter) {
    const { order } = server
    // The lease is not renewed. A replaced pod must thaw to exit, unless the others wait for the reset that it causes.
    const stays = (pod: GuardedPod): boolean => isExternal(pod) || !isReplaced(pod, name, own.records)
    return order && server.instruct({ ...order, pods: order.pods.filter(stays) })
  }
  if (fence) {
    const keys = [...new Set(suspects.flatMap(recordKeysOf))]
    const unchanged = keys.map((key) => ({ key, version: own.records.get(key)?.version ?? 0 }))
    await client.commit([...unchanged, { key: fence.key, version: fence.version, value: null }])
  }

  const pods = server.pods().filter((pod) => !isReplaced(pod, name, own.records))
  for (const pod of server.order?.pods ?? []) if (isReplaced(pod, name, own.records)) server.kill(pod)
  const promise = own.records.get<GuardRecord>(guardPrefix + name)
  const hosts = server.hosts() ?? promise?.value.hosts ?? {}
  // An earlier change may have an unknown outcome. Only a further write rules it out.
  const isChanging = server.order !== undefined && server.order.hosts === undefined
  const changesHosts = isChanging || !Bun.deepEquals(hosts, promise?.value.hosts)
  const { usesGrants, waitMs, resetsHost } = promiseOf(server, pods, hosts, promise?.value)
  // The last of these pods leave the order only after a write, which also rules out an earlier one with an unknown outcome.
  const leaving = pods.some(isExternal) ? [] : (server.order?.pods.filter(isExternal) ?? [])
  if (changesHosts || waitMs !== promise?.value.waitMs || leaving.length > 0) {
    // Until the commit, the guard must keep the old promise and the new one.
    server.instruct({
      pods: [...pods.filter(({ uid }) => !leaving.some((pod) => pod.uid === uid)), ...leaving],
      confirmedMs,
      hosts: changesHosts ? undefined : hosts,
      usesGrants: modeOf(promise?.value).name === 'grants' ? true : usesGrants,
    })
    await client.commit([
      { key: guardPrefix + name, version: promise?.version ?? 0, value: { hosts, waitMs, resetsHost } },
      { key: fencePrefix + name, version: 0 },
    ])
  }
  server.instruct({ pods, confirmedMs, hosts, usesGrants })
  if (wasSoleVoter && isSoleVoter(own.status, name) && !own.records.get(fencePrefix + name)) server.exempt()
}

/** The next order and record. The guard switches to grants first, and the record follows once the guard has reported its wait. */
function promiseOf(
  server: GuardedServer,
  pods: GuardedPod[],
  hosts: Hosts,
  promise: GuardRecord | undefined,
): Pick<Order, 'usesGrants'> & Omit<GuardRecord, 'hosts'> {
  const { isPathProven, waitMs: reportedMs } = server.grants(hosts)
  const publishedMs = promise?.resetsHost ? promise.waitMs! - 1 : promise?.waitMs
  const next = modeOf({ isPathProven, usesGrants: server.order?.usesGrants, waitMs: publishedMs })
  if (next.name !== 'grants') return {}
  const waitMs = modeOf(server.order) === next ? (reportedMs ?? publishedMs) : publishedMs
  const resetsHost = modeOf({ waitMs }).resetsHost && server.resetsHost && pods.some(isExternal)
  return resetsHost ? { usesGrants: true, waitMs: waitMs! + 1, resetsHost } : { usesGrants: true, waitMs }
}

/** A server without guarded pods needs no lease, and so causes no traffic. */
export function needsConfirmation(server: GuardedServer, { own: { records } }: FencingLog): boolean {
  const hosts = server.hosts()
  if (server.order?.pods.length || server.pods().length > 0 || records.get(fencePrefix + server.name)) return true
  if (hosts === undefined) return false
  const promise = records.get<GuardRecord>(guardPrefix + server.name)?.value
  const { usesGrants, waitMs } = promiseOf(server, [], hosts, promise)
  return !Bun.deepEquals(hosts, promise?.hosts) || waitMs !== promise?.waitMs || usesGrants !== server.order?.usesGrants
}
