import { parseMessage } from '../../../../../api/object/trailers.ts'

/** What the stored message of an operation says about it. */
export interface OperationKind {
  /** `merge` and `hold` are the outcomes of a change from a site's branch. `other` is any other write, such as an update or a quota charge. */
  verb: 'create' | 'delete' | 'undo' | 'restore' | 'merge' | 'hold' | 'other'
  /** It wrote the `status` subresource. */
  isStatus: boolean
  /** An undo or restore that only saved data for a later one. */
  isRetention: boolean
}

/** Ends the message of an operation that only saved data for a later undo or restore. */
export const retentionSuffix = ' (retain data first)'

/**
 * The only reader of the stored format `VERB RESOURCE[/SUBRESOURCE] NAME`, `undo REVISION ...` and `restore ...`. Messages stay
 * in the replicated log for as long as history is kept, and all releases write them, so the format cannot change.
 */
export function decodeOperationKind(message = ''): OperationKind {
  const verb = (/^(create|delete|undo|restore|merge|hold) /.exec(message)?.[1] ?? 'other') as OperationKind['verb']
  return {
    verb,
    isStatus: /^[a-z ]+ [a-z0-9-]+\/status /.test(message),
    isRetention: (verb === 'undo' || verb === 'restore') && parseMessage(message).message.endsWith(retentionSuffix),
  }
}
