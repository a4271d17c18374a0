import type { Repair } from '../../lab/faults/lan.ts'
import type { Pair } from '../prediction/situation.ts'
import type { Expected } from '../status/expected.ts'
import type { Machine } from '../world/machine.ts'

export interface ActiveFault extends Expected {
  /** The arguments of `skein why`. The default is the protected application's Ingress. */
  why?: string
  /** Ends the fault, unless the remedy has named another action. */
  repair: Repair
  /** The words with which the remedy asks for `repair`. */
  advice?: RegExp
}

/** Each row injects one fault into a healthy cluster. */
export type Rows = Record<string, (pair: Pair<Machine>) => Promise<ActiveFault>>

/** Begins a fault that lasts while its callback runs. */
export async function begin(fault: (during: () => Promise<void>) => Promise<void>): Promise<Repair> {
  const [begun, repaired] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const ended = fault(() => {
    begun.resolve()
    return repaired.promise
  })
  await Promise.race([begun.promise, ended])
  return () => {
    repaired.resolve()
    return ended
  }
}
