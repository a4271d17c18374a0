/** Ends the responder, also without a running agent. */
import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { packedNft } from '../../../../network/nftables/nft-program.ts'
import type { Payload } from '../../../../payload/payload.ts'
import { processesNamed, signal } from '../../../../payload/processes.ts'
import { setForwarding } from './connection-handover.ts'
import { ResponderFiles, responderName } from './files.ts'

const exitWithinMs = 5000

/** Other nodes take the addresses at once. Removes the bid keys too. */
export async function stopResponder(files: ResponderFiles): Promise<void> {
  if (!existsSync(files.directory)) return
  // Includes a responder that is still starting, and those of earlier releases that still relay connections.
  let pids = processesNamed(responderName, files.directory)
  signal(pids, 'SIGTERM')
  // The process may be the child of an earlier agent, so there is no exit event.
  for (const endMs = performance.now() + exitWithinMs; pids.length > 0 && performance.now() < endMs;) {
    await Bun.sleep(20)
    pids = processesNamed(responderName, files.directory, pids)
  }
  signal(pids, 'SIGKILL')
  for (const name of readdirSync(files.directory)) rmSync(join(files.directory, name), { force: true })
  rmdirSync(files.directory)
}

export const uninstallBeforePods = (directory: DataDirectory): Promise<void> =>
  stopResponder(ResponderFiles.of(directory))

/** A responder that was killed has left its tables. Without a payload, no responder can have run. */
export async function uninstallAfterPods(
  directory: DataDirectory,
  payload: Pick<Payload, 'path'> | undefined,
): Promise<void> {
  if (payload === undefined || !existsSync(payload.path('bin/nft'))) return
  await setForwarding({ table: ResponderFiles.of(directory).table, nft: packedNft(payload) }, [])
}
