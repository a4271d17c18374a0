import { ApiError } from '../../../../../api/object/api-error.ts'
import { maxReasonLength, trailersText } from '../../../../../api/object/trailers.ts'
import type { WriteContext } from '../../../../../api/resource/definition.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { outsideCommand } from '../../../../framework/author/command-author.ts'
import { parsedDiff } from '../diff/shown-object.ts'
import { type QueryContext, slicesOf } from '../model/query-context.ts'
import { awaitedUndo } from '../model/reconcilers.ts'
import { keyOf, nameOf } from '../model/stored-object.ts'
import type { ObjectDiff, ReversalSpec, ReversalStatus } from '../shared/kinds.ts'
import { nameText } from '../shared/kinds.ts'
import { definitions } from './data/cluster-state.ts'
import { guardData } from './data/guard.ts'
import { keepScaledClaims, noteReleasedVolumes } from './former-volume.ts'
import { notePendingReleases } from './helm.ts'
import { fitOwners } from './owners.ts'
import { contentOf } from './plan/content.ts'
import type { Plan, Step } from './plan/plan.ts'
import { postponed } from './postponement.ts'
import { adaptRecreated } from './recreation.ts'
import { guardRemovals } from './removal.ts'
import { planRestore } from './restore.ts'
import { Staging } from './staging.ts'
import { findTrashedVolumes, noteTrashedOrdinals, undeleteVolumes } from './trashed-volumes.ts'
import { planUndo } from './undo.ts'
import { authorize, inOrder, stage } from './writes.ts'

/** A transaction is retried if the status of its objects changes while it is prepared. */
const maxAttempts = 10
/** How long to wait for a restored CRD to be served. */
const servedWithinMs = 30_000

type Options = Pick<WriteContext, 'dryRun' | 'annotate'>

/** Performs an undo or restore as the user. Throws AdminRefusal, ApiError, or StoreError without quorum. */
export async function reverse(inquiry: QueryContext, spec: ReversalSpec, options: Options): Promise<ReversalStatus> {
  checkSpec(spec)
  await inquiry.registry.refresh()
  const plan = await guarded(
    await (spec.to ? planRestore(inquiry, spec.to, spec) : planUndo(inquiry, spec, options.dryRun)),
    spec,
  )
  const unfinished = [...plan.unfinished].map(([key, message]) => ({ ...nameOf(key)!, message }))
  if (plan.steps.size === 0) plan.obstacles.push(...unfinished.splice(0))
  const steps = inOrder(plan)
  const changes = await diffsOf(plan, steps)
  const digest = Bun.SHA256.hash(JSON.stringify(changes), 'hex')
  if (spec.digest !== undefined && spec.digest !== digest) {
    throw new ApiError(
      409,
      'Conflict',
      'the changes now differ from the preview, so nothing was done: review them again',
    )
  }
  const dryRun = options.dryRun || plan.obstacles.length > 0
  const context = {
    ...options,
    dryRun,
    user: inquiry.rights.user,
    fieldManager: 'skein',
    warn: (text: string) => plan.notes.add(text),
  }
  const revision = await carryOut(plan, steps, context, spec.reason)
  if (revision !== undefined) unfinished.push(...(await undeleteVolumes(plan)))
  // The commands print only the notes.
  for (const one of unfinished) plan.notes.add(`${nameText(one)}: ${one.message}`)
  const { message, obstacles, notes } = plan
  return { message, changes, obstacles, notes: [...notes], digest, revision, ...(unfinished[0] && { unfinished }) }
}

/** The plan as it may be written: it fits the cluster of today, and deletes no data unless the user allows that. */
async function guarded(plan: Plan, { to, discardData }: ReversalSpec): Promise<Plan> {
  // An undo is done as a whole. A restore goes on without the PVCs that have another volume now, and so does an undo for which other PVCs wait.
  const isAwaited = plan.steps.values().some(({ now }) => now && awaitedUndo(now) !== undefined)
  if (plan.terminating.size > 0 || (plan.unfinished.size > 0 && !to && !isAwaited)) return postponed(plan)
  await findTrashedVolumes(plan)
  adaptRecreated(plan)
  fitOwners(plan)
  if (!discardData) guardData(plan, to !== undefined)
  // After the check, which retains the volumes: the pod may be gone before this is written.
  keepScaledClaims(plan)
  guardRemovals(plan)
  noteReleasedVolumes(plan)
  await noteTrashedOrdinals(plan)
  notePendingReleases(plan)
  return plan
}

function checkSpec({ revision, last, to, command, objects = [], namespace, reason = '' }: ReversalSpec): void {
  const refuse = (isWrong: unknown, why: string) => {
    if (isWrong) throw new AdminRefusal(why)
  }
  refuse(
    [revision !== undefined, last, to].filter(Boolean).length !== 1,
    'specify exactly one of these: a revision to undo, the last change, or a state to restore',
  )
  refuse(!to && objects.length > 0, 'undo reverts a whole change: use restore for single objects')
  refuse(
    revision !== undefined && namespace !== undefined,
    'a revision is undone in all namespaces: leave the namespace out',
  )
  refuse(to && command, 'a command can only be undone, not restored')
  refuse(reason.length > maxReasonLength, `a message can have at most ${maxReasonLength} characters`)
}

async function diffsOf(plan: Plan, steps: readonly Step[]): Promise<ObjectDiff[]> {
  const diffs: ObjectDiff[] = []
  for (const slice of slicesOf(steps)) {
    for (const { key, name, now, wanted } of slice) {
      const [was, is] = [now, wanted].map((object) => object && contentOf(object, plan.definitionOf(key)))
      const diff = parsedDiff(key, was, is, { secrets: false, status: false })
      diffs.push(diff ?? { ...name, change: 'changed', lines: [], note: 'only hidden fields differ' })
    }
    await new Promise(setImmediate)
  }
  return diffs
}

/**
 * Admits all steps first, then writes them in one transaction. Steps that do not fit, or whose kind is not served yet,
 * follow in further transactions of the same command. Returns the first revision, if anything was written.
 */
async function carryOut(
  plan: Plan,
  steps: Step[],
  context: WriteContext,
  reason?: string,
): Promise<Revision | undefined> {
  const { registry } = plan.inquiry
  let first: Revision | undefined
  let session: string | undefined
  let left = steps
  try {
    for (let attempt = 1; left.length > 0; attempt++) {
      if (attempt > maxAttempts) throw new ApiError(409, 'Conflict', 'its objects keep changing: try again')
      const { draft, count } = await staged(plan, left, context, first === undefined)
      const [obstacle] = plan.obstacles
      if (obstacle && first !== undefined) throw new AdminRefusal(`${nameText(obstacle)}: ${obstacle.message}`)
      if (obstacle || context.dryRun) break
      if (draft.changes.length === 0)
        throw new AdminRefusal('admission changes it back to its current state: there is nothing to write')
      if (count < left.length) session ??= crypto.randomUUID()
      const trailers = trailersText({ session, reason })
      const committed = await outsideCommand(() =>
        registry.commit({ ...draft, class: 'durable' }, { ...context, trailers }, plan.message),
      )
      await (committed ? registry.catchUp() : registry.refresh())
      if (committed === undefined) continue
      first ??= committed.revision
      left = left.slice(count)
      attempt = 0
    }
    return first
  } catch (error) {
    if (first === undefined) throw error
    const done = `${steps.length - left.length} of ${steps.length} objects were written, which skein undo ${first} reverts`
    throw new ApiError(409, 'Conflict', `${done}; the rest failed: ${(error as Error).message}`)
  }
}

/**
 * Stages the next transaction and counts its steps. With `isFirst`, all later steps are admitted too. Refusals are
 * added to the plan.
 */
async function staged(plan: Plan, steps: readonly Step[], context: WriteContext, isFirst: boolean) {
  const staging = new Staging(plan.inquiry.registry, context)
  let count = 0
  for (const [at, step] of steps.entries()) {
    if (staging.isFull && !isFirst) break
    // Yields to the event loop.
    if (at % 16 === 15) await new Promise(setImmediate)
    try {
      authorize(plan, step)
      const definition = isFirst ? plan.definitionOf(step.key) : await served(plan, step)
      if (definition) await stage(plan, staging, step, definition)
      else if (isFirst && plan.steps.get(keyOf(definitions, '', step.name.resource))?.wanted) staging.isFull = true
      else plan.refuse(step.key, 'its kind is not served: restore its CustomResourceDefinition first')
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      plan.refuse(step.key, error.message)
    }
    if (!staging.isFull) count++
    if (!isFirst && plan.obstacles.length > 0) break
  }
  return { draft: staging.draft, count }
}

async function served(plan: Plan, { key }: Step) {
  const endMs = performance.now() + servedWithinMs
  while (plan.definitionOf(key) === undefined && performance.now() < endMs) await Bun.sleep(50)
  return plan.definitionOf(key)
}
