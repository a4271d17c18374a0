/**
 * Compatibility with releases that have no warning codes. They report each warning as a sentence, and derive the id of its alert from
 * the words. This is the only place where words decide anything; it can be deleted when upgrades from those releases are no longer
 * supported. Until then, add to `rewordings` when you reword the start of a warning, or an upgrade repeats its open alert. Pure.
 */
import type { Warning } from '../../../../framework/warning.ts'
import { digestOf } from './digest.ts'

/** The fields of a report that those releases send and expect. */
export interface LegacyFields {
  wrong: string[]
  /** The sentences of `wrong` that are failing health checks. */
  confirmed?: string[]
}

/** By code: a phrase of the warning, and the phrase that those releases use instead. */
const rewordings: Record<string, [current: string, legacy: string]> = {
  'alert-receiver-invalid': ['no alerts are sent to the receiver in the Secret', 'nobody is told by the Secret'],
  'audit-events-lost': ['and requests continue unrecorded', 'and goes on without'],
  'certificate-not-renewed': ['and has not been renewed', 'and no new one comes'],
  'dashboard-not-served': [
    'the dashboard is not served until skein dashboard is',
    'the page is not served until skein page is',
  ],
  'graceful-shutdown-unavailable': ['cannot stop its pods', 'cannot end its pods'],
  'image-damaged': ['no other node has provided a copy', 'no other node has given it'],
  'ingress-failed': ['routes cannot be applied', 'routes cannot be put in force'],
  'link-unstable': ['keeps changing its transport', 'keeps changing its way'],
  'manifest-fields-ignored': ['runs with unknown fields ignored', 'runs without what is not known'],
  'member-refused': ['is excluded from replication:', 'takes no part:'],
  'mirror-pod-refused': ['is running but has no mirror pod', 'runs, and the cluster does not show it'],
  'network-policies-not-enforced': [
    'cannot be updated, because the kernel refuses the rules',
    'are not in force as they are now; the kernel says',
  ],
  'network-policy-too-large': ['too large, so it allows no traffic', 'too large and lets nobody through'],
  'network-policy-unsupported': [
    'allows no traffic by rules with fields that this release does not support',
    'lets nobody through where this release does not understand it',
  ],
  'snapshot-copies-missing': ['backup is stored only on', 'snapshot lies only on'],
  'snapshot-failed': ['cannot take a backup', 'cannot take a snapshot'],
  'snapshot-fetch-failed': ['cannot fetch a backup', 'cannot fetch a snapshot'],
  'snapshot-overdue': ['no backup was taken', 'no snapshot was taken'],
  'snapshot-upload-failed': ['backups cannot be copied to', 'snapshots do not get to'],
  'status-unavailable': ['cannot report its status', 'cannot tell its status'],
  'too-many-warnings': ['more warnings are active on this node', 'more things are wrong with this node'],
}

/** The warning's line in the words from which those releases derive its id. */
export function legacyLine({ code, line }: Warning): string {
  return Object.hasOwn(rewordings, code) ? line.replace(...rewordings[code]!) : line
}

export function legacyFieldsOf(warnings: readonly Warning[]): LegacyFields {
  const confirmed = warnings.filter(({ isHealthCheck }) => isHealthCheck).map(legacyLine)
  return { wrong: warnings.map(legacyLine), ...(confirmed.length > 0 && { confirmed }) }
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
