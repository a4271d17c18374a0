import type { PastOperation, TransactionHistory } from '../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision } from '../../../../mesh/store/store.ts'
import type { OperationPosition } from '../../../../mesh/store/view/rows.ts'
import { decodeOperationKind } from './operation-message.ts'
import { reasonsIn } from './reason.ts'
import { nameOf } from './stored-object.ts'

/** What is asked of the past here. */
export type PastReader = Pick<TransactionHistory, 'read' | 'behind'>

const ownParts = /^system:(node:|kube-|apiserver$)/

/** Whether one of the cluster's own loops did it, or a node, and not somebody by the API. */
export function isByController({ author, term, cause }: Pick<PastOperation, 'author' | 'term' | 'cause'>): boolean {
  return term !== undefined || cause !== undefined || ownParts.test(author.user)
}

/** The object that an operation is about. What goes with it, such as an address taken or a quota charged, stands before it. */
export function subjectOf({ changes }: Pick<PastOperation, 'changes'>): string {
  return (changes.findLast(({ key }) => nameOf(key) !== undefined) ?? changes[0])?.key ?? ''
}

/** An undo is about all that it changed. */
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
export const isOfStatus = ({ message }: PastOperation) => decodeOperationKind(message).isStatus

/** An operation without its values, of which thousands can be held. */
export interface Outline extends PastOperation {
  /** Of its object, see `reasonsIn`. */
  reasons: (string | undefined)[]
}

export function outlineOf(operation: PastOperation): Outline {
  const keys = subjectsOf(operation)
  // Loops copy annotations, and an undo brings old ones back.
  const isSaid = !isByController(operation) && !isReversal(operation) && nameOf(keys[0]!) !== undefined
  const reasons = isSaid ? reasonsIn(valueIn(operation, keys[0]!)) : []
  return { ...operation, reasons, changes: keys.map((key) => ({ key, value: null })) }
}

/** Follows operations back to what somebody did. Each is read once, and kept without its values. */
export class Origins {
  readonly #past: PastReader
  readonly #read = new Map<Revision, Promise<Outline | undefined>>()
  readonly #origins = new Map<Revision, Promise<Outline>>()

  #followed = 0

  /** After so many steps back none is followed any further: what loops did then seems to be of their own will. */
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

  /** Itself, when nobody is known to have caused it. */
  of(operation: Outline): Promise<Outline> {
    let origin = this.#origins.get(operation.revision)
    if (origin === undefined) {
      origin = this.behind(operation).then((behind) => (behind ? this.of(behind) : operation))
      this.#origins.set(operation.revision, origin)
    }
    return origin
  }

  /** One step back. Undefined when nothing is known to have caused it. */
  async behind(operation: Outline): Promise<Outline | undefined> {
    if (!isByController(operation) || ++this.#followed > this.maxSteps) return undefined
    const place = await this.#past.behind(operation, subjectOf(operation))
    const behind = place && (await this.read(place))
    if (behind === undefined || behind.revision === operation.cause) return behind
    // Whoever made an object did not make a loop delete it.
    return isDeletion(operation) && !isDeletion(behind) && !isReversal(behind) ? undefined : behind
  }
}
