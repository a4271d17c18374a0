import { Reconciler as PlainReconciler, type ReconcilerOptions } from '../../mesh/concurrency/reconciler.ts'
import { outsideCommand } from './author/command-author.ts'

export type { ReconcilerOptions, Requeue } from '../../mesh/concurrency/reconciler.ts'

/** A reconciler whose writes are not attributed to the command that woke it. Work with a key for each object belongs on a `WorkQueue`. */
export class Reconciler extends PlainReconciler {
  constructor(options: ReconcilerOptions) {
    super({ ...options, reconcile: () => outsideCommand(options.reconcile) })
  }
}
