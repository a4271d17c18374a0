/** Where BIRD's files are, and how to end it without a running agent. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { processesOf, signal } from '../../../../payload/processes.ts'

export const configurationName = 'bird.conf'
export const socketName = 'bird.sock'
const exitWithinMs = 5000

export interface BirdPaths {
  program: string
  /** BIRD's working directory. */
  run: string
}

export const birdPaths = ({ network, run }: Pick<DataDirectory, 'network' | 'run'>): BirdPaths => ({
  program: join(network, 'bgp'),
  run: join(run, 'bgp'),
})

/** With SIGTERM, BIRD closes its sessions and removes imported routes. After SIGKILL, routers wait for a graceful restart. */
export async function killBird({ program }: BirdPaths, name: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  let pids = await processesOf(program)
  signal(pids, name)
  // The process may be the child of an earlier agent, so there is no exit event.
  for (const endMs = performance.now() + exitWithinMs; pids.length > 0 && performance.now() < endMs;) {
    await Bun.sleep(20)
    pids = await processesOf(program, pids)
  }
  signal(pids, 'SIGKILL')
}

/** Withdraws all routes, and removes the passwords from the disk. */
export async function endBird(paths: BirdPaths): Promise<void> {
  await killBird(paths, 'SIGTERM')
  for (const name of [socketName, configurationName]) await rm(join(paths.run, name), { force: true })
}

export const uninstallBeforePods = (directory: DataDirectory): Promise<void> => endBird(birdPaths(directory))
