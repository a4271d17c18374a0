import { registryPrefix } from '../../api/resource/cache/key.ts'
import type { Past, PastOperation } from '../../mesh/store/past.ts'
import type { Revision } from '../../mesh/store/store.ts'
import type { OperationPlace } from '../../mesh/store/view-rows.ts'

/** What is asked of the past here. */
export type PastReader = Pick<Past, 'read' | 'behind'>

const ownParts = /^system:(node:|kube-|apiserver$)/

/** Whether one of the cluster's own loops did it, or a node, and not somebody by the API. */
export function isByLoop({ author, term, cause }: Pick<PastOperation, 'author' | 'term' | 'cause'>): boolean {
  return term !== undefined || cause !== undefined || ownParts.test(author.user)
}

/** The object that an operation is about; what else it changed, such as addresses taken, goes with it. */
export function subjectOf({ changes }: Pick<PastOperation, 'changes'>): string {
  return (changes.find(({ key }) => key.startsWith(registryPrefix)) ?? changes[0])?.key ?? ''
}

const isDeletion = ({ message = '' }: Pick<PastOperation, 'message'>) => message.startsWith('delete ')

/** Follows operations back to what somebody did. Each is read once, and kept without its values. */
export class Origins {
  readonly #past: PastReader
  readonly #read = new Map<Revision, Promise<PastOperation | undefined>>()
  readonly #origins = new Map<Revision, Promise<PastOperation>>()

  #followed = 0

  /** After so many steps back none is followed any further: what loops did then seems to be of their own will. */
  constructor(
    past: PastReader,
    private readonly maxSteps: number,
  ) {
    this.#past = past
  }

  read(place: OperationPlace): Promise<PastOperation | undefined> {
    let reading = this.#read.get(place.revision)
    if (reading === undefined) {
      reading = this.#past.read(place).then((operation) => operation && withoutValues(operation))
      this.#read.set(place.revision, reading)
    }
    return reading
  }

  /** Itself, when nobody is known to have caused it. */
  of(operation: PastOperation): Promise<PastOperation> {
    let origin = this.#origins.get(operation.revision)
    if (origin === undefined) {
      origin = this.#find(operation)
      this.#origins.set(operation.revision, origin)
    }
    return origin
  }

  async #find(operation: PastOperation): Promise<PastOperation> {
    if (!isByLoop(operation) || ++this.#followed > this.maxSteps) return operation
    const place = await this.#past.behind(operation, subjectOf(operation))
    const behind = place && (await this.read(place))
    if (behind === undefined) return operation
    // Whoever made an object did not make a loop delete it.
    const isOwnWill = behind.revision !== operation.cause && isDeletion(operation) && !isDeletion(behind)
    return isOwnWill ? operation : this.of(behind)
  }
}

function withoutValues(operation: PastOperation): PastOperation {
  return { ...operation, changes: [{ key: subjectOf(operation), value: null }] }
}
