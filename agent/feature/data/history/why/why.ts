import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { pastWithCauses } from '../model/causes.ts'
import { isByController, isCreation, isReversal, Origins, type Outline, subjectsOf } from '../model/origins.ts'
import type { QueryContext } from '../model/query-context.ts'
import { neverExisted, rangesOf } from '../model/scope.ts'
import { controllerOf, keyOf, nameOf, presentObject } from '../model/stored-object.ts'
import type { ExplanationSpec, ExplanationStatus, Sentence } from '../shared/kinds.ts'
import { changeOf, changeText, type ObjectChange, objectChangesOf, subjectText } from './change.ts'
import { evidenceSentences } from './evidence.ts'
import { otherNamespaces } from './other-namespaces.ts'
import { presentSentences } from './present.ts'
import { ownerKeyOf, problemSentence } from './setting.ts'
import { conditionProblems, type ObjectProblem, podProblems } from './state/problem.ts'

/** The limit for all cause chains of one explanation. Most steps are status writes, which are not shown. */
const maxSteps = 2000
const maxLinks = 20

/** Explains an object's state or deletion. Throws AdminRefusal if the history has nothing about it. */
export async function explain(
  inquiry: QueryContext,
  { object, namespace }: ExplanationSpec,
): Promise<ExplanationStatus> {
  const scope = { objects: [object], namespace }
  for (const { from: key } of (await rangesOf(inquiry, scope))!) {
    const sentences = (await inquiry.rights.mayRead(key, inquiry.store.revision)) ? await sentencesOf(inquiry, key) : []
    if (sentences.length > 0) return { sentences }
    const others = (await otherNamespaces(inquiry, key)).slice(0, 5).map((other) => `-n ${other}`)
    if (others.length > 0)
      throw new AdminRefusal(`${object} is not in namespace ${namespace ?? 'default'}: add ${others.join(' or ')}`)
  }
  throw neverExisted(scope)
}

async function sentencesOf(inquiry: QueryContext, key: string): Promise<Sentence[]> {
  if (nameOf(key) === undefined) return []
  const isPod = nameOf(key)!.resource === 'pods'
  const newest = new Map<ObjectChange['verb'], ObjectChange>()
  // The changes between its creation and its last one need not be compared.
  const isWanted = (one: Outline) => !newest.has('changed') || isReversal(one) || isCreation(one)
  for await (const deed of objectChangesOf(inquiry, key, inquiry.store.revision + 1, isWanted)) {
    if (!newest.has(deed.verb)) newest.set(deed.verb, deed)
  }
  const present = presentObject(inquiry.registry, key)
  // A pod's deletion request stays in the history, and includes its status at that time.
  const last = present ? undefined : (newest.get('deleted')?.after ?? newest.get('deleted')?.before)
  const troubles: ObjectProblem[] = !last ? [] : isPod ? podProblems(last as unknown as Pod) : conditionProblems(last)
  const [sentences, evidence] = await Promise.all([
    presentSentences(inquiry, key),
    present || newest.size > 0 ? evidenceSentences(inquiry, key) : [],
  ])
  for (const trouble of troubles) sentences.push(await problemSentence(inquiry, key, last!, trouble))
  sentences.push(...evidence)
  const origins = new Origins(pastWithCauses(inquiry), maxSteps)
  for (const deed of newest.values()) {
    for (const [at, link] of (await chainOf(inquiry, origins, deed)).entries()) {
      sentences.push({
        text: await changeText(inquiry, link),
        depth: Math.min(at, 1),
        revision: link.operation.revision,
      })
    }
  }
  if (present && !newest.has('created')) {
    const since = `${subjectText(key, present)} has existed since ${present.metadata.creationTimestamp}`
    sentences.push({ text: `${since}: the history does not record who created it.`, depth: 0 })
  }
  return sentences
}

/** The change and its causes, back to a user's action or as far as the user may read. */
async function chainOf(inquiry: QueryContext, origins: Origins, first: ObjectChange): Promise<ObjectChange[]> {
  const chain = [first]
  for (let deed = first; chain.length < maxLinks;) {
    const cause = await reasonFor(inquiry, origins, deed)
    // The object's creation gets its own chain.
    if (cause === undefined || (cause.key === first.key && cause.verb === 'created')) break
    chain.push(cause)
    deed = cause
  }
  return chain
}

async function causeOf(inquiry: QueryContext, origins: Origins, deed: ObjectChange): Promise<ObjectChange | undefined> {
  const near = [ownerKeyOf(inquiry, deed), deed.key, keyOf('namespaces', '', nameOf(deed.key)!.namespace)]
  let step: Outline | undefined = await origins.read(deed.operation)
  for (step &&= await origins.behind(step); step !== undefined; step = await origins.behind(step)) {
    const keys = subjectsOf(step)
    const key = near.find((one) => one !== undefined && keys.includes(one)) ?? keys[0]!
    if (!(await inquiry.rights.mayRead(key, step.revision))) return undefined
    const cause = await changeOf(inquiry, step, key)
    if (cause) return cause
  }
  return undefined
}

/**
 * A controller records the last event that woke it, which may be a status update or lead to an old change. So when the
 * owner's controller acted, the owner's last change is the reason, unless somebody deleted one of its objects since.
 */
async function reasonFor(
  inquiry: QueryContext,
  origins: Origins,
  deed: ObjectChange,
): Promise<ObjectChange | undefined> {
  const { author, revision } = deed.operation
  const cause = await causeOf(inquiry, origins, deed)
  const owner = ownerKeyOf(inquiry, deed)
  const kind = controllerOf(deed.after ?? deed.before)?.kind.toLowerCase()
  const isOperator =
    !isByController(deed.operation) && deed.verb === 'created' && author.user.startsWith('system:serviceaccount:')
  const isOwnLoop = isOperator || author.user.replaceAll('-', '').endsWith(`:${kind}controller`)
  if (owner === undefined || !isOwnLoop) return cause
  const wish: ObjectChange | undefined = (await objectChangesOf(inquiry, owner, revision).next()).value
  const isOthers = cause !== undefined && cause.operation.author.user !== author.user && cause.verb === 'deleted'
  return wish === undefined || (isOthers && cause.operation.revision > wish.operation.revision) ? cause : wish
}
