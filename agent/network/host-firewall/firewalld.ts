import { existsSync } from 'node:fs'
import { mkdir, readFile, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import { findProgram, ProgramError, tryProgram } from '../../../mesh/program/program.ts'
import { type AllowRule, type Hook, type HostChain, hooks, textOf } from './chain.ts'
import { policyFile, policyName, richRule, settingsIn, zoneFile, zoneName } from './firewalld-policy.ts'

const configuration = '/etc/firewalld'

export const unsavedSettingsMessage =
  "firewalld must be reloaded once to load Skein's policies, and its runtime settings differ from its permanent ones"

export class UnsavedSettingsError extends Error {
  constructor() {
    super(unsavedSettingsMessage)
  }
}

export const reloadRemedy =
  'run `firewall-cmd --runtime-to-permanent` if you want to keep the runtime settings, then `firewall-cmd --reload`'

/** With its table open to others, firewalld is treated like any other firewall. */
export const ownerRemedy =
  'set NftablesTableOwner=no in /etc/firewalld/firewalld.conf, then run `systemctl restart firewalld`'

/**
 * From version 2.2 on, the kernel lets only firewalld change firewalld's table. Skein then keeps two policies there, for
 * forwarded packets and for packets to this host, and a zone for the pods. Their files make them permanent; `firewall-cmd`
 * changes the policies at run time. firewalld learns of a new policy or zone only by a reload.
 */
export class Firewalld {
  readonly #mark: string
  /** Since the policies were last seen loaded. If one reload did not load them, another would not either. */
  #hasReloaded = false
  /** firewalld's table when unsaved settings were found: firewall-cmd is slow, and is not asked again until that changes. */
  #unsavedIn: unknown

  /** `mark` is `skein-INSTANCE`. */
  constructor(mark: string) {
    this.#mark = mark
  }

  /** Writes the permanent configuration, if it differs. */
  async store(wanted: Record<Hook, AllowRule[]>): Promise<void> {
    for (const hook of hooks) await writeChanged(this.#file(hook), policyFile(hook, wanted[hook]))
  }

  /** Has the running firewalld load the stored policies. Throws when it cannot, or must not. */
  async load(podRanges: string[], table: ReadonlyMap<string, HostChain>): Promise<void> {
    if (this.#hasReloaded) return
    if (Bun.deepEquals(table, this.#unsavedIn)) throw new UnsavedSettingsError()
    const sources: string[] = []
    for (const range of podRanges) if (!(await isInOtherZone(range, zoneName(this.#mark)))) sources.push(range)
    if (sources.length > 0) {
      const stored = existsSync(this.#zoneFile) ? await readFile(this.#zoneFile, 'utf8') : ''
      await writeChanged(this.#zoneFile, zoneFile(sources, stored))
    }
    if (await hasUnsavedSettings()) {
      this.#unsavedIn = table
      throw new UnsavedSettingsError()
    }
    await firewallCommand('--reload')
    this.#hasReloaded = true
  }

  /** Brings the policies that firewalld has loaded from `present` to `wanted`. Throws when it cannot. */
  async update(present: Record<Hook, AllowRule[]>, wanted: Record<Hook, AllowRule[]>): Promise<void> {
    this.#hasReloaded = false
    this.#unsavedIn = undefined
    for (const hook of hooks) {
      await this.#change(hook, 'add', without(wanted[hook], present[hook]))
      await this.#change(hook, 'remove', without(present[hook], wanted[hook]))
    }
  }

  /**
   * Removes policies and zone, also when firewalld is stopped (`present` is undefined then). If a reload would discard
   * somebody's settings, they stay in the running firewalld, empty, until its next reload.
   */
  async remove(present: Record<Hook, AllowRule[]> | undefined): Promise<void> {
    const files = [...hooks.map((hook) => this.#file(hook)), this.#zoneFile].filter((file) => existsSync(file))
    // Asked first: firewall-cmd cannot list the permanent zones while a zone without a file is active.
    const mayReload = present !== undefined && files.length > 0 && !(await hasUnsavedSettings().catch(() => true))
    // firewalld keeps the previous version of a file that it rewrites.
    for (const file of files) for (const name of [file, `${file}.old`]) await rm(name, { force: true })
    if (mayReload) await firewallCommand('--reload')
    if (mayReload || present === undefined || present.forward.length === 0) return
    for (const hook of hooks) await this.#change(hook, 'remove', present[hook])
    if (!files.includes(this.#zoneFile)) return
    const sources = present.forward.flatMap(({ source }) => (source ? `--remove-source=${source}` : []))
    await firewallCommand(`--zone=${zoneName(this.#mark)}`, ...sources)
  }

  async #change(hook: Hook, verb: 'add' | 'remove', allowRules: AllowRule[]): Promise<void> {
    if (allowRules.length === 0) return
    const rules = allowRules.map((allowRule) => `--${verb}-rich-rule=${richRule(allowRule)}`)
    await firewallCommand(`--policy=${policyName(this.#mark, hook)}`, ...new Set(rules))
  }

  #file(hook: Hook): string {
    return join(configuration, 'policies', `${policyName(this.#mark, hook)}.xml`)
  }

  get #zoneFile(): string {
    return join(configuration, 'zones', `${zoneName(this.#mark)}.xml`)
  }
}

async function writeChanged(file: string, text: string): Promise<void> {
  if (existsSync(file) && (await readFile(file, 'utf8')) === text) return
  await mkdir(dirname(file), { recursive: true, mode: 0o750 })
  // Flushed, because firewalld falls back to its stock configuration if a file is damaged.
  await writeAtomically(file, text, { mode: 0o644, sync: 'content' })
}

/** A source can be in one zone only, and k3s has its users put the same range into `trusted`. */
async function isInOtherZone(source: string, own: string): Promise<boolean> {
  const zoneOf = (...flags: string[]) =>
    firewallCommand(...flags, `--get-zone-of-source=${source}`).catch((error: Error) => {
      if (error.message.includes('no zone')) return own
      throw error
    })
  return (await Promise.all([zoneOf(), zoneOf('--permanent')])).some((zone) => zone.trim() !== own)
}

/** Whether a reload would change anything but Skein's policies: a port opened for now may be the administrator's way in. */
export async function hasUnsavedSettings(): Promise<boolean> {
  for (const listing of [['--list-all-zones'], ['--list-all-policies'], ['--direct', '--get-all-rules']]) {
    const [now, stored] = await Promise.all([firewallCommand(...listing), firewallCommand('--permanent', ...listing)])
    if (!Bun.deepEquals(settingsIn(now), settingsIn(stored))) return true
  }
  return false
}

async function firewallCommand(...args: string[]): Promise<string> {
  const program = findProgram('firewall-cmd')
  if (program === null) throw new Error('firewall-cmd is not installed')
  const { exitCode, outcome, stdout, stderr } = await tryProgram([program, ...args])
  // It prints some errors to standard output.
  if (exitCode !== 0) throw new ProgramError(program, { outcome, stderr: stderr || stdout })
  return stdout
}

export function without(allowRules: AllowRule[], others: AllowRule[]): AllowRule[] {
  const texts = new Set(others.map(textOf))
  return allowRules.filter((allowRule) => !texts.has(textOf(allowRule)))
}
