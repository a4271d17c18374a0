import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { deletion, txtData, types, type Update } from '../../../../network/dns-update/messages.ts'
import { PrimaryServer } from '../../../../network/dns-update/primary-server.ts'
import type { WantedName } from '../plan/plan.ts'
import type { Publisher } from '../plan/publisher.ts'
import type { ZoneSettings } from '../plan/settings.ts'
import type { Outcome } from '../shared/report.ts'
import { TxtRegistry } from './txt-registry.ts'
import { ZoneDiff } from './zone-diff.ts'

/** How often an unchanged zone's serial number is compared. */
const recheckMs = 300_000
const checkTimeoutMs = 8000
/** The response codes for a prerequisite that does not hold: NXDOMAIN, YXDOMAIN, YXRRSET and NXRRSET. */
const outdatedCodes = [3, 6, 7, 8]

const serverOf = ({ server, key }: ZoneSettings, signal: AbortSignal) =>
  new PrimaryServer({ ...server!, key: key!, signal })
const refusalOf = ({ address }: PrimaryServer, code: number) =>
  `${address} refused the update (RCODE ${code}): check the zone's update policy, and that the server can write its journal`

async function serialOf(server: PrimaryServer, zone: string): Promise<number> {
  const soa = await server.querySoa(zone)
  if (soa?.type !== types.SOA)
    throw new Error(`${server.address} has no zone ${zone}: give the zone's exact name and its primary server`)
  return soa.data.readUInt32BE(soa.data.length - 20)
}

/** Checks that the key may transfer and update the zone. Changes nothing. */
export async function checkZone(settings: ZoneSettings): Promise<{ error?: string }> {
  const { zone } = settings
  const server = serverOf(settings, AbortSignal.timeout(checkTimeoutMs))
  try {
    await serialOf(server, zone)
    await server.transfer(zone)
    const absent = { name: `skein-check.${zone}`, type: types.TXT, ttl: 0, data: txtData(crypto.randomUUID()) }
    const code = await server.update(zone, { prerequisites: [], changes: [deletion(absent)] })
    return code === 0 ? {} : { error: refusalOf(server, code) }
  } catch (error) {
    return { error: (error as Error).message }
  }
}

/** Keeps records in a DNS server. The zone's ownership records are its only lasting state, so any node can take over. */
export class ZoneUpdater implements Publisher {
  readonly #closing = new AbortController()
  readonly #server: PrimaryServer
  readonly #registry: TxtRegistry
  readonly #log: Logger
  #outcomes = new Map<string, Outcome>()
  #copy: { serial: number; diff: ZoneDiff } | undefined
  #settled: { wanted: readonly WantedName[]; atMs: number } | undefined

  constructor(settings: ZoneSettings, log: Logger) {
    this.#server = serverOf(settings, this.#closing.signal)
    this.#registry = new TxtRegistry(settings)
    this.#log = log
  }

  async publish(wanted: readonly WantedName[], mayDelete: () => Promise<boolean>): Promise<boolean> {
    const settled = this.#settled
    if (settled && performance.now() < settled.atMs + recheckMs && Bun.deepEquals(settled.wanted, wanted)) return true
    this.#settled = undefined
    const diff = await this.#read()
    const outcomes = new Map<string, Outcome>()
    for (const one of wanted.filter(({ targets }) => targets.length > 0)) {
      const step = diff.publish(one)
      outcomes.set(one.name, 'state' in step ? step : await this.#send(one.name, step, one.targets))
    }
    this.#outcomes = outcomes
    // Somebody may resolve a conflict without raising the serial number.
    if (outcomes.values().some(({ state }) => state === 'conflict')) this.#copy = undefined
    const obsolete = diff.ownedNames.difference(new Set(wanted.map(({ name }) => name)))
    if (obsolete.size > 0 && !(await mayDelete())) return false
    const deletions: Outcome[] = []
    for (const name of obsolete) deletions.push(await this.#send(name, diff.withdraw(name), []))
    const refused = deletions.find(({ state }) => state === 'refused')
    if (refused) throw new Error(refused.message)
    if ([...outcomes.values(), ...deletions].some(({ state }) => state === 'pending')) return false
    this.#settled = { wanted, atMs: performance.now() }
    return true
  }

  outcomeOf(name: string): Outcome | undefined {
    return this.#outcomes.get(name)
  }

  close(): void {
    this.#closing.abort()
  }

  async #read(): Promise<ZoneDiff> {
    const { zone } = this.#registry
    const serial = await serialOf(this.#server, zone)
    if (this.#copy?.serial !== serial)
      this.#copy = { serial, diff: new ZoneDiff(await this.#server.transfer(zone), this.#registry) }
    return this.#copy.diff
  }

  async #send(name: string, update: Update, targets: string[]): Promise<Outcome> {
    this.#copy = undefined
    const code = await this.#server.update(this.#registry.zone, update)
    if (outdatedCodes.includes(code)) return { state: 'pending', message: 'the zone changed during the update' }
    if (code !== 0) return { state: 'refused', message: refusalOf(this.#server, code) }
    this.#log.info(targets.length > 0 ? 'published a DNS name' : 'withdrew a DNS name', {
      host: name,
      targets: targets.join(),
    })
    return { state: 'published' }
  }
}
