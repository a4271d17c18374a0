/** What a warning declares about its causes and its nodes. */

import type { Fault, WarningCause } from '../../../../framework/warning.ts'
import { type Warning, warningKindOf } from '../../../../framework/warning.ts'

export const causesOf = ({ code }: Warning): readonly WarningCause[] => warningKindOf(code)?.causedBy ?? []

/** The fault that a warning is the evidence of. */
export function faultOf({ code, subject }: Pick<Warning, 'code' | 'subject'>): Fault | undefined {
  const signals = warningKindOf(code)?.signals
  return typeof signals === 'function' ? signals(subject) : signals
}

/** Release 0.4.0 names the nodes of these warnings only in their subjects. New codes do not belong here. */
const legacyCodes = [
  'edge-warnings',
  'link-unstable',
  'member-refused',
  'node-without-runtime',
  'quorum-lost',
  'server-cannot-yield',
  'server-yielded',
  'volume-copy-stale',
  'voters-unreachable',
]

export function namedNodes({ code, subject, peer, aboutNodes }: Warning): readonly string[] {
  if (aboutNodes) return aboutNodes
  if (peer !== undefined) return [peer]
  return legacyCodes.includes(code) ? subject.split('@').at(-1)!.split(',') : []
}
