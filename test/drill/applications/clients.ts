import type { Operation } from '../../../mesh/raft/test/simulator/linearizability.ts'
import type { Machine } from '../world/machine.ts'
import type { Reply } from '../world/relay.ts'
import { recorded } from '../world/services.ts'
import { marker } from '../world/site.ts'
import type { World } from '../world/world.ts'
import type { Ledger } from './ledger.ts'
import { composePort } from './manifests.ts'
import { OutageWatch } from './outage-watch.ts'

export const configMapsUrl = 'https://127.0.0.1:6443/api/v1/namespaces/default/configmaps'
const intervalMs = 1500
/** Every real host must store each write to the API, so the register gets one turn in this many. A prime reaches all servers. */
const realHostRegisterTurns = 7

/** Beside each server in turn, a client writes to every ledger through the Ingress, and uses a ConfigMap as a register. */
export class Clients {
  register: { key: string; history: Operation[] } = { key: 'register', history: [] }
  readonly outages: OutageWatch
  readonly #world: World
  #timer: Timer | undefined
  #ids = 0
  #cronRuns = 0

  constructor(world: World) {
    this.#world = world
    this.outages = new OutageWatch(world)
  }

  start(): void {
    let turn = 0
    this.outages.start()
    this.#timer = setInterval(() => {
      const { present, ledgers, realHosts, bound, controls } = this.#world
      const machine = present[turn++ % present.length]
      if (!machine?.isOn) return
      const id = `w${++this.#ids}`
      if (machine.site === bound?.site) controls.append(id)
      for (const ledger of ledgers)
        if (this.#world.serversFor(ledger.pvc).includes(machine)) void this.append(ledger, machine, id)
      if (realHosts.length > 0 && turn % realHostRegisterTurns !== 0) return
      void this.getRegister(machine).then(() => this.putRegister(machine))
    }, intervalMs)
  }

  stop(): void {
    clearInterval(this.#timer)
    this.outages.stop()
  }

  /** Returns the problem, if there is one. */
  async append(ledger: Ledger, machine: Machine, id = `w${++this.#ids}`): Promise<string | undefined> {
    const sentMs = Date.now()
    const { status, body } = await this.#call(ledger, machine, id)
    if (ledger.owner !== 'compose') this.outages.record(machine, `${ledger.name}.test`, status, sentMs)
    return ledger.record(body, sentMs, Date.now()) ? undefined : `status ${status}`
  }

  async read(ledger: Ledger, machine: Machine): Promise<boolean> {
    const atMs = Date.now()
    const ids = new Set((await this.#call(ledger, machine, '')).body.split(/[\n\0]/))
    ledger.read = ids.has('end') ? { ids, atMs } : undefined
    return ids.has('end')
  }

  /** Adds the CronJob's writes to the first ledger, and returns the time of the last. */
  async collectCronRuns(): Promise<number> {
    const runs = await recorded(this.#world.outside)
    for (const { query, atMs } of runs.slice(this.#cronRuns)) this.#world.ledgers[0]!.record(query, 0, atMs)
    this.#cronRuns = runs.length
    return runs.at(-1)?.atMs ?? 0
  }

  async getRegister(machine: Machine): Promise<void> {
    const [{ key, history }, callMs] = [this.register, performance.now()]
    const { status, body, warning } = await machine.request(`${configMapsUrl}/${key}`, {
      tls: this.#world.admin.credential,
    })
    // Without quorum, a node serves its last state and says so.
    if (warning || ![200, 404].includes(status)) return
    history.push({ key, kind: 'get', found: JSON.parse(body).data?.value ?? null, callMs, returnMs: performance.now() })
  }

  /** Returns the problem, if there is one. */
  async putRegister(machine: Machine): Promise<string | undefined> {
    const [{ key, history }, value] = [this.register, `v${++this.#ids}`]
    const put: Operation = { key, kind: 'put', value, callMs: performance.now(), returnMs: Number.POSITIVE_INFINITY }
    history.push(put)
    const { status } = await machine.request(`${configMapsUrl}/${key}?fieldManager=drill&force=true`, {
      method: 'PATCH',
      tls: this.#world.admin.credential,
      headers: { 'content-type': 'application/apply-patch+yaml' },
      body: JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: key }, data: { value } }),
    })
    if (![200, 201].includes(status)) return `status ${status}`
    put.returnMs = performance.now()
  }

  #call({ name, owner }: Ledger, machine: Machine, id: string): Promise<Reply> {
    const url = `http://${machine.address}:${owner === 'compose' ? composePort : 80}/cgi-bin/ledger?${id}`
    return machine.request(url, { headers: { host: `${name}.test`, 'x-card': marker } })
  }
}
