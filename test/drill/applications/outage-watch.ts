/** Compares what the clients of the Ingresses see with what Skein reports at the same time. */
import { brokenOf } from '../../../agent/feature/operations/cluster-health/shared/health.ts'
import { isLasting } from '../repair/lasting-warnings.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

/** An outage of this length needs an incident. */
const longMs = 60_000
/** Health is read from this age of an outage, so that a slow response still arrives in time. */
const askFromMs = 40_000
/** A warning may outlast its outage by this time. */
const lagMs = 15_000
const intervalMs = 5000
/** No response, or the proxy's own errors. Other statuses come from a pod. */
const outageStatuses = [0, 502, 503, 504]

/** Equal results in a row, of the client beside one server for one host. */
interface Streak {
  machine: Machine
  host: string
  isDown: boolean
  firstMs: number
  lastMs: number
  /** The title of an incident during the outage, or null if a health that was read after `longMs` had none. */
  incident?: string | null
}

export class OutageWatch {
  /** The outages that had no incident, and the warnings about addresses that served. */
  readonly violations: string[] = []
  readonly #world: World
  readonly #streaks = new Map<string, Streak>()
  /** A host that has never served is starting, which is no outage. */
  readonly #servedHosts = new Set<string>()
  #timer: Timer | undefined
  #isLooking = false

  constructor(world: World) {
    this.#world = world
  }

  start(): void {
    this.#timer = setInterval(() => {
      if (this.#isLooking) return
      this.#isLooking = true
      Promise.all(this.#world.present.map((machine) => this.#look(machine)))
        // A server that loses power breaks its response. The next look asks again.
        .catch(() => {})
        .finally(() => {
          this.#isLooking = false
        })
    }, intervalMs)
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  record(machine: Machine, host: string, status: number, sentMs: number): void {
    const [key, isDown] = [`${machine.name} ${host}`, outageStatuses.includes(status)]
    if (status === 200) this.#servedHosts.add(host)
    if (!this.#servedHosts.has(host)) return
    const streak = this.#streaks.get(key)
    // A request that timed out can end after later ones.
    if (streak && sentMs < streak.lastMs && (isDown || !streak.isDown)) return
    if (streak?.isDown === isDown && machine.isOn && sentMs - streak.lastMs < longMs / 2) streak.lastMs = sentMs
    else {
      if (streak?.isDown) this.#judge(streak)
      this.#streaks.set(key, { machine, host, isDown, firstMs: sentMs, lastMs: sentMs })
    }
  }

  #judge({ machine, host, firstMs, lastMs, incident }: Streak): void {
    if (lastMs - firstMs < longMs || incident === undefined) return
    const outage = `${host} was down for ${Math.round((lastMs - firstMs) / 1000)} s at ${machine.name}`
    if (incident !== null) this.#world.log(`${outage}, and health said: ${incident}`)
    else if (!this.#world.round.mayStopApplications) this.violations.push(`${outage}, and health had no incident`)
  }

  async #look(machine: Machine): Promise<void> {
    if (!machine.isOn) return
    const own = [...this.#streaks.values()].filter((streak) => streak.machine === machine)
    await Promise.all([this.#findIncident(machine, own), this.#findFalseWarnings(machine, own)])
  }

  async #findIncident(machine: Machine, streaks: Streak[]): Promise<void> {
    const open = streaks.filter((one) => one.isDown && one.lastMs - one.firstMs >= askFromMs && !one.incident)
    if (open.length === 0) return
    const { admin, peers } = this.#world
    const askedMs = Date.now()
    const health = await admin.health(peers.includes(machine) ? machine : undefined)
    if (health === undefined) return
    const incident = brokenOf(health).find(
      (one) => !one.details.every(({ code }) => isLasting(this.#world, { ...one, code })),
    )
    for (const streak of open) {
      const isOverdue = askedMs - streak.firstMs >= longMs && streak.lastMs >= askedMs - intervalMs
      streak.incident = incident?.title ?? (isOverdue ? null : streak.incident)
    }
  }

  /** Each node reports the outages at its own address, which is where the client beside it connects. */
  async #findFalseWarnings(machine: Machine, streaks: Streak[]): Promise<void> {
    const askedMs = Date.now()
    const warnings = (await machine.status())?.warnings ?? []
    const answeredMs = Date.now()
    for (const streak of streaks.filter(({ isDown, firstMs }) => !isDown && firstMs < askedMs - lagMs)) {
      const place = `${streak.host} (${machine.address})`
      const warning = warnings.find(({ code, text }) => code === 'address-down' && text.includes(` ${place}`))
      if (!warning) continue
      // The warning is false only if the client was also served after it.
      await this.#world.sleep(2 * intervalMs)
      if (streak.lastMs > answeredMs)
        this.violations.push(`${place} was served while ${machine.name} said: ${warning.text}`)
    }
  }
}
