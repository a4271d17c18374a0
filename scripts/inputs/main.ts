/** `scripts/lock`: updates the lock file, or lists what an update would change. */

import { checkLock } from './check.ts'
import { updateLock } from './update.ts'

const mode = process.argv.slice(2).join(' ')
if (!['', '--check', '--keep-versions'].includes(mode)) {
  console.error('usage: scripts/lock [--check | --keep-versions]')
  process.exit(2)
}
try {
  if (mode === '--check') {
    const { state, text } = await checkLock()
    console.log(text)
    process.exitCode = { current: 0, outdated: 1, unknown: 2 }[state]
  } else {
    const changes = updateLock({ keepsVersions: mode === '--keep-versions' })
    console.log([...changes, 'wrote scripts/inputs.lock and NOTICE'].join('\n'))
  }
} catch (error) {
  console.error(`lock: ${(error as Error).message}`)
  process.exit(2)
}
