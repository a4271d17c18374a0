/** Carries the result of a conversion to the command that asked for it, and to the node's warnings. */
import { existsSync, readFileSync } from 'node:fs'
import { removeDurably, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import { bootFile } from './header.ts'

/** `failure`: why data is still unencrypted. `remnants`: a directory whose disk could not discard its free blocks. */
type Outcome = 'failure' | 'remnants'

export const readOutcome = (root: string, kind: Outcome): string | undefined =>
  existsSync(bootFile(root, kind)) ? readFileSync(bootFile(root, kind), 'utf8') : undefined

/** Never rejects: a full disk must not stop the node, and the log has the same information. */
export const recordOutcome = (root: string, kind: Outcome, text: string): Promise<void> =>
  writePrivateFile(bootFile(root, kind), text).catch(() => {})

export async function clearOutcomes(root: string): Promise<void> {
  for (const kind of ['failure', 'remnants']) await removeDurably(bootFile(root, kind))
}
