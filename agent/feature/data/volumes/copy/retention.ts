/** Which versions a primary keeps. Pure, apart from changing the ledger that it is given. */

import { namesOf } from '../decision/lineage.ts'
import { owedVersion, type SendState } from './decisions.ts'
import type { Ledger } from './ledger.ts'

/** Lists exactly these copies. Until a copy has answered in this epoch, any version may be its base. */
export function listCopies(ledger: Ledger, epoch: number, nodes: readonly string[]): void {
  const known = ledger.primary?.epoch === epoch ? ledger.primary.copies : {}
  const recordOf = (node: string) => (Object.hasOwn(known, node) ? known[node]! : { bases: namesOf(ledger.versions) })
  const copies = Object.fromEntries(nodes.map((node) => [node, recordOf(node)]))
  ledger.primary = { epoch, copies, currentUntilMs: ledger.primary?.currentUntilMs ?? {} }
}

/** Keeps only what these copies need. */
export function pruneVersions(
  ledger: Ledger,
  nodes: readonly string[],
  setStates: (node: string) => SendState[],
): void {
  const { versions, head } = ledger
  const { copies, currentUntilMs } = ledger.primary!
  for (const [node, copy] of Object.entries(copies)) {
    if (!nodes.includes(node)) copies[node] = { bases: [], newest: copy.newest }
  }
  const needed = Object.entries(copies).flatMap(([node, copy]) => {
    const owed = nodes.includes(node) ? owedVersion({ versions, copy }, setStates(node)) : undefined
    return [head?.name, owed?.name, ...copy.bases]
  })
  ledger.versions = versions.filter(({ name }) => needed.includes(name))
  const dated = [...needed, ...Object.values(copies).map(({ newest }) => newest?.name)]
  for (const name of Object.keys(currentUntilMs)) if (!dated.includes(name)) delete currentUntilMs[name]
}
