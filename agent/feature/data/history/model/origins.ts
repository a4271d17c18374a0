import type { PastOperation, TransactionHistory } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import type { OperationPosition } from '../../../../../mesh/store/view/rows.ts'
import { decodeOperationKind } from './operation-message.ts'
import { reasonsIn } from './reason.ts'
import { nameOf } from './stored-object.ts'

/** The part of the history that tracing causes needs. */
export type PastReader = Pick<TransactionHistory, 'read' | 'behind'>

const ownParts = /^system:(node:|kube-|apiserver$)/

/** Whether a built-in controller or a node wrote it, rather than an API client. */
export function isByController({ author, term, cause }: Pick<PastOperation, 'author' | 'term' | 'cause'>): boolean {
  return term !== undefined || cause !== undefined || ownParts.test(author.user)
}

/** Manifests and imports apply what users wrote. */
const ownAuthors = /^system:(mesh$|skein\b(?!:(manifests|import)$))/

/** Whether Skein made the change on its own, rather than a user or a user's program. */
export function isBySkein(operation: Pick<PastOperation, 'author' | 'term' | 'cause' | 'message'>): boolean {
  if (['merge', 'hold'].includes(decodeOperationKind(operation.message).verb)) return false
  return isByController(operation) || ownAuthors.test(operation.author.user)
}

/** The key of the operation's main object. Side effects, such as an IP allocation or a quota charge, come before it. */
export function subjectOf({ changes }: Pick<PastOperation, 'changes'>): string {
  return (changes.findLast(({ key }) => nameOf(key) !== undefined) ?? changes[0])?.key ?? ''
}

/** The operation's main objects. For an undo or restore these are all the objects that it changed. */
export function subjectsOf(operation: PastOperation): string[] {
  if (!isReversal(operation)) return [subjectOf(operation)]
  return operation.changes.map(({ key }) => key).filter((key) => nameOf(key) !== undefined)
}

/** Of several changes of one key the last one counts. */
export const valueIn = ({ changes }: PastOperation, key: string) => changes.findLast((one) => one.key === key)?.value

export const isCreation = ({ message }: PastOperation) => decodeOperationKind(message).verb === 'create'
export const isDeletion = ({ message }: PastOperation) => decodeOperationKind(message).verb === 'delete'
export const isReversal = ({ message }: PastOperation) =>
  ['undo', 'restore'].includes(decodeOperationKind(message).verb)
export const isMerge = ({ message }: PastOperation) => decodeOperationKind(message).verb === 'merge'
/** It put a site's change into a Conflict, and left the object as it was. */
export const isHold = ({ message }: PastOperation) => decodeOperationKind(message).verb === 'hold'
export const isOfStatus = ({ message }: PastOperation) => decodeOperationKind(message).isStatus

/** An operation without its values, so that thousands fit in memory. */
export interface Outline extends PastOperation {
  /** The reason annotations of its object, see `reasonsIn`. */
  reasons: (string | undefined)[]
}

export function outlineOf(operation: PastOperation): Outline {
  const keys = subjectsOf(operation)
  // Controllers copy annotations and an undo restores old ones, so those do not explain the operation.
  const isSaid = !isByController(operation) && !isReversal(operation) && nameOf(keys[0]!) !== undefined
  const reasons = isSaid ? reasonsIn(valueIn(operation, keys[0]!)) : []
  return { ...operation, reasons, changes: keys.map((key) => ({ key, value: null })) }
}

/** Traces operations back to the user action that caused them. Each is read once and cached without its values. */
export class Origins {
  readonly #past: PastReader
  readonly #read = new Map<Revision, Promise<Outline | undefined>>()
  readonly #origins = new Map<Revision, Promise<Outline>>()

  #followed = 0

  /** After `maxSteps` steps in total no cause is traced, and controller operations appear as their own origin. */
  constructor(
    past: PastReader,
    private readonly maxSteps: number,
  ) {
    this.#past = past
  }

  read(place: OperationPosition): Promise<Outline | undefined> {
    let reading = this.#read.get(place.revision)
    if (reading === undefined) {
      reading = this.#past.read(place).then((operation) => operation && outlineOf(operation))
      this.#read.set(place.revision, reading)
    }
    return reading
  }

  /** The operation's origin, or the operation itself if no cause is known. */
  of(operation: Outline): Promise<Outline> {
    let origin = this.#origins.get(operation.revision)
    if (origin === undefined) {
      origin = this.behind(operation).then((behind) => (behind ? this.of(behind) : operation))
      this.#origins.set(operation.revision, origin)
    }
    return origin
  }

  /** The operation's direct cause, or undefined if none is known. */
  async behind(operation: Outline): Promise<Outline | undefined> {
    if (!isByController(operation) || ++this.#followed > this.maxSteps) return undefined
    const place = await this.#past.behind(operation, subjectOf(operation))
    const behind = place && (await this.read(place))
    if (behind === undefined || behind.revision === operation.cause) return behind
    // A write that created or updated an object is not the cause of its deletion by a controller.
    return isDeletion(operation) && !isDeletion(behind) && !isReversal(behind) ? undefined : behind
  }
}
