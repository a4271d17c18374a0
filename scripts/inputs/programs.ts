/** The bundled programs that must be current for a release: their locked versions, and the published ones. */

import { devDependencies } from '../../package.json'
import { isOlder } from '../debian/version.ts'
import { clientsPin, clientVersions, goPins, helmModule } from '../payload/go-pins.ts'
import { goToolchain } from '../payload/go-toolchain.ts'
import type { Lock, ProgramName, Reason } from './lock-file.ts'

const modules = new Map([
  ...goPins.map(({ name, module }) => [name, module] as const),
  ['kubectl', clientsPin.module],
  ['helm', helmModule],
])

const timeoutMs = 120_000

export function lockedVersion({ others, debian }: Lock, name: ProgramName): string {
  // Helm shares kubectl's line of the lock file.
  if (name === 'helm') return clientVersions.helm
  // The lock file pins the npm packages together, by the hash of bun.lock.
  if (name === 'moment-timezone') return devDependencies[name]
  return [...others, ...debian].find((each) => each.name === (modules.get(name) ?? name))!.version
}

/** The lock file's reason not to update the program to `version`. */
export function reasonFor(lock: Lock, name: string, version: string): Reason | undefined {
  return lock.reasons.find(
    (reason) =>
      reason.name === name && reason.kept === lockedVersion(lock, reason.name) && !isOlder(reason.newest, version),
  )
}

async function ask(command: string[], variables: Record<string, string>): Promise<string> {
  const env = { ...process.env, ...variables }
  // Bun needs a package.json above this folder, and Go must find no go.mod.
  const child = Bun.spawn(command, { cwd: import.meta.dir, env, stderr: 'pipe', timeout: timeoutMs })
  const [output, errors, status] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited])
  if (status === 0) return output
  if (child.signalCode) throw new Error(`no response in ${timeoutMs / 1000} s`)
  throw new Error((errors.trim() || output.trim()).replace(/\s+/g, ' '))
}

/** Asks the Go module proxy or the npm registry that this machine's settings, and `variables`, name. */
export async function publishedVersions(
  name: Exclude<ProgramName, 'haproxy'>,
  variables: Record<string, string>,
): Promise<string[]> {
  if (name === 'bun' || name === 'moment-timezone') {
    const npmName = name === 'bun' ? '@oven/bun-linux-x64' : name
    return JSON.parse(await ask([process.execPath, 'info', npmName, 'versions', '--json'], variables))
  }
  const { go, environment } = goToolchain()
  const settings = { ...environment, GO111MODULE: 'on', GOWORK: 'off', GOFLAGS: '-mod=mod', ...variables }
  const [, ...versions] = (await ask([go, 'list', '-m', '-versions', modules.get(name)!], settings)).trim().split(' ')
  return versions.map((version) => version.slice(1))
}
