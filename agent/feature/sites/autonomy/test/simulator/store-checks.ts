import { isBranchRevision } from '../../../../../../api/object/branch-revision.ts'
import { verdictOf } from '../../../../../../api/object/site.ts'
import type { ReplicaSet } from '../../../../../../api/schema/generated/types/apps-v1.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { Opening } from '../../../../../../mesh/branch/options.ts'
import type { Revision, StoreEvent, Transaction } from '../../../../../../mesh/store/store.ts'
import { controllerOf, nameOf, uidOf } from '../../../../../control/object/meta.ts'
import { isActive } from '../../../../../control/object/pod.ts'
import type { Host } from './host.ts'
import { parsed, textOf } from './objects.ts'
import type { World } from './world.ts'

const resourceOf = (key: string) => (key.startsWith('registry/') ? key.split('/')[2] : undefined)
/** The marks of merged records are the only values on main that may hold branch revisions. */
const isMark = (key: string) => /^branch\/(marks|merged|horizon)\//.test(key)
export const isMerge = ({ changes }: Transaction): boolean => changes.some(({ key }) => isMark(key))
const hashOf = (key: string, value: Uint8Array | null) =>
  value ? (Bun.hash(value, BigInt(Bun.hash(key))) as bigint) : 0n

/** The invariants about the transactions of main and of the openings. */
export class StoreChecks {
  /** A digest of the whole state at each branch revision. */
  readonly #digests = new Map<Revision, bigint>()
  readonly #newest = new Map<Host, Revision>()
  readonly #nodeOf = new Map<string, string>()
  readonly #sets = new Map<string, { replicas: number; active: number; isSizedByMerge: boolean }>()

  constructor(private readonly world: World) {}

  committedOnMain(transaction: Transaction, events: StoreEvent[]): void {
    const { world } = this
    if (isBranchRevision(transaction.cause)) world.fail('no branch revision on main', `cause of ${transaction.message}`)
    for (const event of events) {
      const { key, value } = event
      world.trace?.(`  main ${transaction.author.user.split(':').at(-1)} ${describe(event)}`)
      const isFromSite = transaction.author.peer !== 'leader' && !isMark(key)
      if (
        isFromSite &&
        textOf(value)
          .match(/\b\d{16}\b/g)
          ?.some(isBranchRevision)
      )
        world.fail('no branch revision on main', key)
      this.#countReplicas(transaction, event)
    }
  }

  /** A ReplicaSet controller that has seen a part of a merge moves away from the size that the merge has set. */
  #countReplicas(transaction: Transaction, { key, previous, value }: StoreEvent): void {
    const setOf = (name = '') => {
      if (!this.#sets.has(name)) this.#sets.set(name, { replicas: 0, active: 0, isSizedByMerge: false })
      return this.#sets.get(name)!
    }
    if (resourceOf(key) === 'replicasets' && value) {
      const rs = parsed<ReplicaSet>(value)!
      const [set, replicas] = [setOf(nameOf(rs)), rs.spec!.replicas]
      if (replicas !== set.replicas) Object.assign(set, { replicas, isSizedByMerge: isMerge(transaction) })
    }
    if (resourceOf(key) !== 'pods') return
    const [before, after] = [parsed<Pod>(previous), parsed<Pod>(value)]
    this.#checkBinding(after)
    const gained = Number(!!after && isActive(after)) - Number(!!before && isActive(before))
    if (gained === 0) return
    const set = setOf(controllerOf((after ?? before)!)?.name)
    set.active += gained
    if (
      set.isSizedByMerge &&
      transaction.author.user.endsWith('replicaset-controller') &&
      (set.active - set.replicas) * gained > 0
    ) {
      this.world.fail('controllers see whole merges', `${key} makes ${set.active} pods of ${set.replicas}`)
    }
  }

  /** Checks every state that this member's store of an opening shows. */
  async follow(host: Host, { store, isPrimary }: Opening): Promise<void> {
    const { entries, revision } = await store.list('')
    let digest = entries.reduce((sum, { key, value }) => sum ^ hashOf(key, value), 0n)
    this.#shown(host, revision, digest)
    for await (const { events } of store.watch('', revision)) {
      for (const [index, event] of events.entries()) {
        digest ^= hashOf(event.key, event.previous) ^ hashOf(event.key, event.value)
        if (events[index + 1]?.revision !== event.revision) this.#shown(host, event.revision, digest)
        if (isPrimary) this.#changedOnBranch(host, event)
      }
    }
  }

  /** After a write was acknowledged, a linearizable read on any member of the opening must include it, or fail. */
  readAfter(opening: Opening, written: Revision): void {
    for (const { agent, name } of this.world.hosts.values()) {
      if (agent?.opening?.id !== opening.id) continue
      const { store } = agent.opening
      const check = () =>
        store.revision < written &&
        this.world.fail('an opening is linearizable', `${name} read ${store.revision} after ${written}`)
      store.barrier().then(check, () => {})
    }
  }

  #checkBinding(pod: Pod | undefined): void {
    const nodeName = pod?.spec?.nodeName
    if (!nodeName) return
    const before = this.#nodeOf.get(uidOf(pod)) ?? nodeName
    if (before !== nodeName) this.world.fail('one node per pod', `${nameOf(pod)} is bound to ${before} and ${nodeName}`)
    this.#nodeOf.set(uidOf(pod), nodeName)
  }

  #shown(host: Host, revision: Revision, digest: bigint): void {
    const newest = this.#newest.get(host) ?? 0
    if (revision < newest) this.world.fail('revisions only rise', `${host.name} showed ${revision} after ${newest}`)
    if ((this.#digests.get(revision) ?? digest) !== digest)
      this.world.fail('one state per revision', `${revision} on ${host.name}`)
    this.#newest.set(host, revision)
    this.#digests.set(revision, digest)
  }

  #changedOnBranch(host: Host, event: StoreEvent): void {
    const { world } = this
    const { key, value, previous } = event
    const resource = resourceOf(key)
    world.trace?.(`  branch of ${host.name} ${describe(event)}`)
    if (!value && !['pods', 'replicasets', 'jobs'].includes(resource ?? '')) world.fail('a branch deletes no data', key)
    if (resource !== 'pods') return
    const [before, after] = [parsed<Pod>(previous), parsed<Pod>(value)]
    this.#checkBinding(after)
    const pod = (after ?? before)!
    const isDeleted = before && isActive(before) && !(after && isActive(after))
    if ((!before || isDeleted) && controllerOf(pod)?.kind !== 'ReplicaSet' && !world.bound)
      world.fail("a branch leaves a StatefulSet's pods", key)
    const site = world.hosts.get(pod.spec?.nodeName ?? '')?.site ?? host.site
    if (site !== host.site) world.fail("a branch leaves other sites' pods", key)
  }
}

function describe({ key, value }: StoreEvent): string {
  if (!value || !resourceOf(key)) return `${key} ${value ? textOf(value).slice(0, 300) : 'removed'}`
  const object = parsed<Pod & ReplicaSet>(value)!
  const { spec, status, metadata } = object
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')?.status
  const facts = {
    replicas: spec?.replicas,
    node: spec?.nodeName,
    ready,
    verdict: verdictOf(object),
    deleted: metadata?.deletionTimestamp,
  }
  return `${object.kind} ${nameOf(object)} ${JSON.stringify(facts)}`
}
