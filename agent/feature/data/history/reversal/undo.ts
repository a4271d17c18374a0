import { ApiError } from '../../../../../api/object/api-error.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { rangeBelow } from '../../../../../mesh/store/view/operations.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { changedObjects } from '../diff/differences.ts'
import { maxReadOperations } from '../model/log.ts'
import { isByController, isHold, isOfStatus, isReversal, type Outline, outlineOf } from '../model/origins.ts'
import { closedSecret } from '../model/permissions.ts'
import type { QueryContext } from '../model/query-context.ts'
import { rangesOfCluster, rangesOfNamespace } from '../model/scope.ts'
import { isDerived, keyOf, living, nameOf, volumeResource } from '../model/stored-object.ts'
import { operationAt } from '../query/operation.ts'
import type { ReversalSpec } from '../shared/kinds.ts'
import {
  lastChange,
  othersOfCommand,
  outlinesAt,
  refuseColleaguesCommand,
  refuseIrreversibleCommand,
} from './command.ts'
import { claims, definitions } from './data/cluster-state.ts'
import { type Change, isReplaced, reportEarlierData } from './earlier-data.ts'
import { reportReplacedClaim } from './former-volume.ts'
import { refusePartOfHelmRun } from './helm.ts'
import { isSameContent } from './plan/content.ts'
import { Plan } from './plan/plan.ts'
import { createDependents, serviceAddresses } from './recreation.ts'
import { isReinstalled, isSupersededRelease, isWaitingFor, returnCompanions } from './reinstallation.ts'

/** Throws AdminRefusal if there is nothing to undo, and ApiError 403 if the user may not read part of it. */
export async function planUndo(inquiry: QueryContext, spec: ReversalSpec, isPreview = false): Promise<Plan> {
  const named =
    spec.revision === undefined
      ? await lastChange(inquiry, spec.namespace)
      : outlineOf(await operationAt(inquiry, spec.revision))
  if (spec.last && !isPreview && spec.digest === undefined) refuseColleaguesCommand(inquiry, named)
  const isWhole = spec.command || spec.last || isReversal(named)
  const others = othersOfCommand(inquiry, named, isWhole)
  const operations = [named, ...(isWhole ? await Array.fromAsync(others) : [])].sort((a, b) => a.revision - b.revision)
  refuseIrreversibleCommand(operations)
  const more = operations.length > 1 ? ` and ${operations.length - 1} more of its command` : ''
  const command = `skein undo ${named.revision}${more && ' --command'}`
  const plan = new Plan(inquiry, `undo ${named.revision}${more}`, command)
  refusePartOfHelmRun(plan, named, isWhole)
  if (spec.last && named.author.user !== inquiry.rights.user.name)
    plan.notes.add(
      `the last command is by ${named.author.user}: on a node, --last takes the last command of any person`,
    )
  if (!isWhole && !(await others.next()).done) {
    plan.notes.add(`the command that made revision ${named.revision} changed more: --command reverts all of it`)
  }
  let hasChanged = false
  let hasReplacedClaim = false
  const removals: Change[] = []
  for await (const change of changesOf(plan, operations)) {
    hasChanged = true
    const { key, before, after } = change
    const now = living(plan.present(key))
    const isRecreated = before && now && (!after || isWaitingFor(before, now))
    if (isRecreated && (await reportReplacedClaim(plan, key, before, now))) hasReplacedClaim = true
    else await takeBack(plan, change)
    if (after === undefined || isReplaced(change)) removals.push(change)
  }
  const deleted = removals.filter(({ after }) => after === undefined)
  if (plan.obstacles.length === 0) {
    for (const change of deleted) if (await reportReplacedClaimsOf(plan, change)) hasReplacedClaim = true
    await createWhatWentWith(plan, deleted)
  }
  await reportEarlierData(plan, removals)
  if (plan.steps.size + plan.obstacles.length + plan.terminating.size + plan.unfinished.size > 0) return plan
  if (hasReplacedClaim) throw new AdminRefusal(`revision ${named.revision} cannot be undone: ${[...plan.notes].at(-1)}`)
  if (isHold(named))
    throw new AdminRefusal(
      `revision ${named.revision} cannot be undone: the site's change was held, not applied; see skein conflicts`,
    )
  throw new AdminRefusal(
    hasChanged
      ? `revision ${named.revision} is undone already: none of its changes remain`
      : `revision ${named.revision} cannot be undone: it changed only data that the cluster manages automatically, such as a status or a Deployment's pod`,
  )
}

/** The changes of these operations, except those that left the desired state the same. */
async function* changesOf(plan: Plan, operations: readonly Outline[]): AsyncGenerator<Change> {
  const spans = new Map<string, Change>()
  for (const { revision, changes, class: kind } of operations) {
    for (const { key } of kind === 'durable' ? changes : []) {
      if (nameOf(key) !== undefined) spans.set(key, { key, first: spans.get(key)?.first ?? revision, last: revision })
    }
  }
  // Restoring a PVC edits its volume's claimRef, which the binder then changes again. That field is ignored.
  const passing = isReversal(operations[0]!) ? [['spec', 'claimRef']] : []
  const objectAt = async (key: string, revision: Revision) => (await plan.objectsAt([key], revision).next()).value![1]
  for (const span of spans.values()) {
    const { key, first, last } = span
    const name = nameOf(key)!
    if (name.resource === volumeResource) continue
    const [before, after] = await Promise.all([objectAt(key, first - 1), objectAt(key, last)])
    const isKnown = before !== 'unknown' && after !== 'unknown'
    if (isKnown) {
      const but = name.resource === 'persistentvolumes' ? passing : []
      const either = before ?? after
      const isNone =
        before && after ? isSameContent(before, after, plan.definitionOf(key), but) : !either || isDerived(name, either)
      if (isNone) continue
    }
    if (!(await plan.inquiry.rights.mayRead(key, first))) {
      throw new ApiError(403, 'Forbidden', `revision ${first} changed objects that you may not list`)
    }
    if (!(await plan.inquiry.rights.mayOpen(key, first))) throw new ApiError(403, 'Forbidden', closedSecret)
    if (isKnown) yield { ...span, before, after }
    else plan.refuseUnknown(key)
  }
}

async function takeBack(plan: Plan, change: Change): Promise<void> {
  const { key, before, after, last } = change
  const now = living(plan.present(key))
  if (now === undefined) {
    if (before && after) plan.refuse(key, 'it was deleted since: undo that first')
    else if (before) plan.create(key, before)
  } else if (before && after) {
    // A replaced Service has a new address, which cannot be changed.
    const isNewService = nameOf(key)!.resource === 'services' && isReplaced(change)
    plan.change(key, { before, after, now }, isNewService ? serviceAddresses : [])
  } else {
    const isSame = isSameContent((before ?? after)!, now, plan.definitionOf(key), [['metadata', 'finalizers']])
    const later = isSame ? undefined : await newestByPerson(plan.inquiry, key, last)
    // Its reconciler has already created it again, and would overwrite the earlier version.
    if (later && before && isReinstalled(plan, before, now)) return
    // An object that an undo recreated differs in the fields that the cluster assigns, such as uids.
    if (later && !(before && isReversal(later))) {
      const what = before ? 'recreated' : 'changed'
      plan.refuse(key, `it was ${what} since, last by ${later.author.user} in revision ${later.revision}`)
    } else if (after) plan.add({ key, now })
    else if (!isSame && !later && isReplacement(key, before!, now))
      plan.change(key, { before: before!, after: now, now })
  }
}

/** A controller has created another object of that name, which lacks what people had set. PVCs and PVs stand for other data. */
function isReplacement(key: string, before: ApiObject, now: ApiObject): boolean {
  return before.metadata.uid !== now.metadata.uid && ![claims, 'persistentvolumes'].includes(nameOf(key)!.resource)
}

async function newestByPerson(inquiry: QueryContext, key: string, after: Revision): Promise<Outline | undefined> {
  const places = await inquiry.past.before(
    inquiry.store.revision + 1,
    maxReadOperations,
    [{ from: key, to: key }],
    after,
  )
  let oldest: Outline | undefined
  for await (const operation of outlinesAt(inquiry, places)) {
    if (!isByController(operation) && !isOfStatus(operation) && !isHold(operation)) return operation
    oldest = operation
  }
  // If the search hit its limit, a user's change may be among the unread operations.
  return places.length === maxReadOperations ? oldest : undefined
}

/** Recreates what was deleted by cascade: a namespace's contents, a CRD's objects, and an owner's dependents. */
async function createWhatWentWith(plan: Plan, deleted: readonly Change[]): Promise<void> {
  const { past, store } = plan.inquiry
  const goneSince = async function* (ranges: Parameters<typeof changedObjects>[1], revision: Revision) {
    const changed = await changedObjects(past, ranges, revision, store.revision)
    const gone = changed.filter((key) => !plan.steps.has(key) && living(plan.present(key)) === undefined)
    yield* plan.objectsAt(await plan.readable(gone, revision), revision)
  }
  const owners: Change[] = []
  for (const change of deleted) {
    const { resource, name } = nameOf(change.key)!
    if (resource !== 'namespaces' && resource !== definitions) {
      owners.push(change)
      continue
    }
    const ranges = resource === definitions ? [rangeBelow(keyOf(name, '', ''))] : await rangesOfNamespace(past, name)
    for await (const [key, object] of goneSince(ranges, change.first - 1)) {
      if (object === 'unknown') plan.missUnknown(key)
      else if (object && !isDerived(nameOf(key)!, object) && !isSupersededRelease(plan, object))
        plan.create(key, object)
    }
    if (resource === definitions) owners.push(change)
    else await returnCompanions(plan, name, change.first - 1)
  }
  for (const [namespace, [change]] of Map.groupBy(owners, ({ key }) => nameOf(key)!.namespace)) {
    const ranges = namespace === '' ? await rangesOfCluster(past) : await rangesOfNamespace(past, namespace)
    const owned = new Map<string, ApiObject>()
    for await (const [key, object] of goneSince(ranges, change!.first - 1)) {
      if (object !== 'unknown' && object?.metadata.ownerReferences && !isDerived(nameOf(key)!, object))
        owned.set(key, object)
    }
    createDependents(plan, owned)
  }
}

/** The deleted namespace or owner may have been applied again since, and have new, empty PVCs. Returns whether it has. */
async function reportReplacedClaimsOf(plan: Plan, { key, first, before }: Change): Promise<boolean> {
  const { resource, namespace, name } = nameOf(key)!
  const isNamespace = resource === 'namespaces'
  if (plan.present(key) === undefined || (namespace === '' && !isNamespace)) return false
  let isFound = false
  const present = plan.inquiry.registry.cache.of(keyOf(claims, '', '')).list(isNamespace ? name : namespace)
  const keys: string[] = []
  for (const claim of present) if (await plan.inquiry.rights.mayRead(claim.key, first - 1)) keys.push(claim.key)
  for await (const [claimKey, claim] of plan.objectsAt(keys, first - 1)) {
    const now = living(plan.present(claimKey))
    if (claim === undefined || claim === 'unknown' || now === undefined) continue
    const wentWithIt = isNamespace || claim.metadata.ownerReferences?.some(({ uid }) => uid === before?.metadata.uid)
    if (wentWithIt && (await reportReplacedClaim(plan, claimKey, claim, now))) isFound = true
  }
  return isFound
}
