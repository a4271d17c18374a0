/** Removes the demo's cluster, at whatever point it was interrupted. */

import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Host } from '../../test/lab/host.ts'
import { Lab } from '../../test/lab/lab.ts'
import { Server } from '../../test/lab/server.ts'

export const labName = 'quickstart'

if (import.meta.main) {
  const prefix = `skein-${labName}-`
  // An agent that is still starting cannot be asked to stop, so every server loses power first.
  for (const host of Host.all(prefix)) {
    const name = host.name.slice(prefix.length)
    const directory = join(tmpdir(), `skein-lab-${labName}`, name)
    if (existsSync(directory)) await new Server({ host, name, directory, cgroupRoot: `/${host.name}` }).powerOff()
  }
  await Lab.removeLeft(labName)
}
