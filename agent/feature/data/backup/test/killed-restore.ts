/** Test program: restores a snapshot, and is killed before a change to the disk, by its number. */
import { createRequire, syncBuiltinESMExports } from 'node:module'

const [file, dataDirectory, recoveryKey, last] = process.argv.slice(2) as [string, string, string, string]
const calls = createRequire(import.meta.url)('node:fs/promises') as Record<string, (...args: unknown[]) => unknown>
let changes = 0
for (const name of ['rename', 'rm', 'unlink', 'rmdir', 'copyFile']) {
  const call = calls[name]!
  calls[name] = (...args) => {
    if (changes++ === Number(last)) process.kill(process.pid, 'SIGKILL')
    return call(...args)
  }
}
syncBuiltinESMExports()
const { restoreSnapshot } = await import('../archive/snapshot.ts')
const { silentLogger } = await import('../../../../../mesh/logger/logger.ts')
await restoreSnapshot({ file, dataDirectory, nodeName: 'fresh', recoveryKey, logger: silentLogger })
