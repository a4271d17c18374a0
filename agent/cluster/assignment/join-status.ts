import { rm } from 'node:fs/promises'
import { JoinRefused } from '../../../mesh/identity/join.ts'
import { writePrivateFile } from '../../../mesh/identity/private-file.ts'
import { TokenError } from '../../../mesh/identity/token.ts'
import { lastJoinRefusal } from '../../framework/command/no-node.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { RunningFeatures } from '../../framework/lifecycle/running-features.ts'

/** Runs a join, and shows in the status why it is waiting or was refused. */
export async function explainingJoin<T>(
  { directory, running }: { directory: DataDirectory; running: RunningFeatures },
  join: (retrying: (reason: string) => void) => Promise<T>,
): Promise<T> {
  // systemd restarts a refused node at once, so the status usually finds it starting.
  const refusal = lastJoinRefusal(directory.root)
  if (refusal) running.explainWait('mesh', refusal)
  const retrying = (reason: string) => running.explainWait('mesh', `cannot join yet: ${reason}`)
  const entered = await join(retrying).catch(async (error) => {
    if (error instanceof JoinRefused || error instanceof TokenError)
      await writePrivateFile(directory.joinRefusal, error.message)
    throw error
  })
  if (refusal) {
    await rm(directory.joinRefusal, { force: true })
    running.explainWait('mesh', '')
  }
  return entered
}
