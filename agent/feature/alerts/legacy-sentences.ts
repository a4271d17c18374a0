/**
 * Compatibility with releases that have no warning codes. They report each warning as a sentence, and derive the id of its alert from
 * the words. This is the only place where words decide anything; it can be deleted when upgrades from those releases are no longer
 * supported. Until then, rewording the start of a warning repeats its open alert once in a cluster that still has such a node. Pure.
 */
import type { Warning } from '../../framework/warning.ts'
import { digestOf } from './digest.ts'

/** The fields of a report that those releases send and expect. */
export interface LegacyFields {
  wrong: string[]
  /** The sentences of `wrong` that are failing health checks. */
  confirmed?: string[]
}

export function legacyFieldsOf(warnings: readonly Warning[]): LegacyFields {
  const confirmed = warnings.filter(({ isHealthCheck }) => isHealthCheck).map(({ line }) => line)
  return { wrong: warnings.map(({ line }) => line), ...(confirmed.length > 0 && { confirmed }) }
}

/** The id that those releases give to a sentence that `node` reports. It must stay exactly as it is. */
export function legacyAlertId(node: string, sentence: string): string {
  const owner = /this (?:node|machine|server)/.test(sentence) ? node : ''
  const head = sentence.split(/: | \(/)[0]!.split(' ')
  const isNumber = (word: string) => /^\(?\d/.test(word) && word.split('.').length < 4
  const words = (head.length >= 5 ? head : sentence.split(' ')).filter((word) => !isNumber(word))
  return digestOf(`${owner} ${words.sort().join(' ')}`)
}

/** Remembers which members are known to report codes. */
export class CodeSupport {
  readonly #withCodes = new Set<string>()

  /** True while a member may run such a release, and so may become the coordinator and look for its own ids in the ledger. */
  needsLegacyIds(reports: readonly { node: string; warnings?: unknown }[], members: readonly string[]): boolean {
    for (const { node, warnings } of reports) {
      if (warnings === undefined) this.#withCodes.delete(node)
      else this.#withCodes.add(node)
    }
    for (const node of this.#withCodes) if (!members.includes(node)) this.#withCodes.delete(node)
    return members.some((name) => !this.#withCodes.has(name))
  }
}
