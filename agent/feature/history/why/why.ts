import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ExplanationSpec, ExplanationStatus, Sentence } from '../api/kinds.ts'
import { isByLoop, isCreation, isReversal, Origins, type Outline, subjectsOf } from '../behind.ts'
import { pastWithCauses } from '../causes.ts'
import type { Inquiry } from '../inquiry.ts'
import { neverWas, rangesOf } from '../scope.ts'
import { controllerOf, keyOf, nameOf, presentObject } from '../stored-object.ts'
import { type Deed, deedOf, deedsOf, deedText, subjectText } from './deed.ts'
import { ownerKeyOf, troubleSentence } from './setting.ts'
import { conditionTroubles, podTroubles } from './trouble.ts'

/** Of all chains of one answer; most steps are reports of status, which are not told. */
const maxSteps = 2000
const maxLinks = 20

/** Why an object is as it is, or is gone. Throws AdminRefusal for one of which nothing is known. */
export async function explain(inquiry: Inquiry, { object, namespace }: ExplanationSpec): Promise<ExplanationStatus> {
  const scope = { objects: [object], namespace }
  for (const { from: key } of (await rangesOf(inquiry, scope))!) {
    const sentences = (await inquiry.rights.mayRead(key, inquiry.store.revision)) ? await sentencesOf(inquiry, key) : []
    if (sentences.length > 0) return { sentences }
  }
  throw neverWas(scope)
}

async function sentencesOf(inquiry: Inquiry, key: string): Promise<Sentence[]> {
  if (nameOf(key) === undefined) return []
  const isPod = nameOf(key)!.resource === 'pods'
  const newest = new Map<Deed['verb'], Deed>()
  // The changes between its creation and its last one need not be compared.
  const isWanted = (one: Outline) => !newest.has('changed') || isReversal(one) || isCreation(one)
  for await (const deed of deedsOf(inquiry, key, inquiry.store.revision + 1, isWanted)) {
    if (!newest.has(deed.verb)) newest.set(deed.verb, deed)
  }
  const present = presentObject(inquiry.registry, key)
  // The request to delete a pod is kept for good, and with it the status of then.
  const last = present ?? newest.get('deleted')?.after ?? newest.get('deleted')?.before
  const troubles = !last ? [] : isPod ? podTroubles(last as unknown as Pod) : conditionTroubles(last)
  const sentences: Sentence[] = []
  for (const trouble of troubles) sentences.push(await troubleSentence(inquiry, key, last!, trouble))
  const origins = new Origins(pastWithCauses(inquiry), maxSteps)
  for (const deed of newest.values()) {
    for (const [at, link] of (await chainOf(inquiry, origins, deed)).entries()) {
      sentences.push({ text: await deedText(inquiry, link), depth: Math.min(at, 1), revision: link.operation.revision })
    }
  }
  if (present && !newest.has('created')) {
    const since = `${subjectText(key, present)} is there since ${present.metadata.creationTimestamp}`
    sentences.push({ text: `${since}: the history does not tell who made it.`, depth: 0 })
  }
  return sentences
}

/** The deed, what made a loop do it, and so on back to what somebody did, as far as that may be read. */
async function chainOf(inquiry: Inquiry, origins: Origins, first: Deed): Promise<Deed[]> {
  const chain = [first]
  for (let deed = first; chain.length < maxLinks; ) {
    const cause = await reasonFor(inquiry, origins, deed)
    // That is told with a chain of its own.
    if (cause === undefined || (cause.key === first.key && cause.verb === 'created')) break
    chain.push(cause)
    deed = cause
  }
  return chain
}

async function causeOf(inquiry: Inquiry, origins: Origins, deed: Deed): Promise<Deed | undefined> {
  const near = [ownerKeyOf(inquiry, deed), deed.key, keyOf('namespaces', '', nameOf(deed.key)!.namespace)]
  let step: Outline | undefined = await origins.read(deed.operation)
  for (step &&= await origins.behind(step); step !== undefined; step = await origins.behind(step)) {
    const keys = subjectsOf(step)
    const key = near.find((one) => one !== undefined && keys.includes(one)) ?? keys[0]!
    if (!(await inquiry.rights.mayRead(key, step.revision))) return undefined
    const cause = await deedOf(inquiry, step, key)
    if (cause) return cause
  }
  return undefined
}

/**
 * A loop records the last event that woke it, which may be a passing report, or lead to an old change. Where an owner's own
 * loop acted, what was last asked of that owner is the reason, unless somebody deleted one of its objects since.
 */
async function reasonFor(inquiry: Inquiry, origins: Origins, deed: Deed): Promise<Deed | undefined> {
  const { author, revision } = deed.operation
  const cause = await causeOf(inquiry, origins, deed)
  const owner = ownerKeyOf(inquiry, deed)
  const kind = controllerOf(deed.after ?? deed.before)?.kind.toLowerCase()
  const isOperator =
    !isByLoop(deed.operation) && deed.verb === 'created' && author.user.startsWith('system:serviceaccount:')
  const isOwnLoop = isOperator || author.user.replaceAll('-', '').endsWith(`:${kind}controller`)
  if (owner === undefined || !isOwnLoop) return cause
  const wish: Deed | undefined = (await deedsOf(inquiry, owner, revision).next()).value
  const isOthers = cause !== undefined && cause.operation.author.user !== author.user && cause.verb === 'deleted'
  return wish === undefined || (isOthers && cause.operation.revision > wish.operation.revision) ? cause : wish
}
