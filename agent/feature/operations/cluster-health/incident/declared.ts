/** What a warning declares about its causes and its nodes. */

import type { Fault, WarningCause } from '../../../../framework/warning.ts'
import { type Warning, warningKindOf } from '../../../../framework/warning.ts'

export const causesOf = ({ code }: Warning): readonly WarningCause[] => warningKindOf(code)?.causedBy ?? []

/** The fault that a warning is the evidence of. */
export function faultOf({ code, subject }: Pick<Warning, 'code' | 'subject'>): Fault | undefined {
  const signals = warningKindOf(code)?.signals
  return typeof signals === 'function' ? signals(subject) : signals
}

export function namedNodes({ peer, aboutNodes }: Warning): readonly string[] {
  return aboutNodes ?? (peer === undefined ? [] : [peer])
}
