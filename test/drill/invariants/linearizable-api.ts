import { checkLinearizable, type Operation } from '../../../mesh/raft/test/simulator/linearizability.ts'
import { configMapsUrl } from '../applications/clients.ts'
import type { Invariant } from '../contracts.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

const attempts = 10

/** The reads and writes of a ConfigMap through all servers have one order. A restore or recovery begins a new history. */
export const invariant: Invariant = async (world) => {
  const { clients, round, present, log } = world
  if (round.isRestored) clients.register = { key: `restored-${Date.now()}`, history: [] }
  const violations: string[] = []
  if (Object.values(round.unhealed).flat().length === 0)
    for (const [at, reader] of present.entries())
      violations.push(...(await readAfterWrite(world, present.at(at - 1)!, reader)))
  const { history } = clients.register
  const reads = history.filter(({ kind }) => kind === 'get').length
  log(`the API's history has ${reads} reads and ${history.length - reads} writes`)
  const { verdict } = checkLinearizable(history)
  return verdict === 'linearizable' ? violations : [...violations, `${verdict}:\n${excerptOf(history)}`]
}

/** The clients read too late to notice a short lag. They also ignore failed reads, and writes alone are always linearizable. */
async function readAfterWrite(world: World, writer: Machine, reader: Machine): Promise<string[]> {
  const { clients, admin } = world
  const { key, history } = clients.register
  for (let attempt = 1; ; attempt++) {
    await clients.putRegister(writer)
    const callMs = performance.now()
    const { status, body, warning } = await reader.request(`${configMapsUrl}/${key}`, { tls: admin.credential })
    if (status === 200 && !warning) {
      const found = JSON.parse(body).data?.value ?? null
      history.push({ key, kind: 'get', found, callMs, returnMs: performance.now() })
      return []
    }
    if (attempt === attempts) return [`${reader.name} serves no current read: ${warning ?? `status ${status}`}`]
    await world.sleep(3000)
  }
}

/** The operations that end with the first read that no order explains. */
function excerptOf(history: Operation[]): string {
  let [good, bad] = [0, history.length]
  while (bad - good > 1) {
    const middle = (good + bad) >> 1
    const { verdict } = checkLinearizable(history.filter(({ kind }, at) => kind !== 'get' || at < middle))
    if (verdict === 'linearizable') good = middle
    else bad = middle
  }
  const time = (ms: number): string =>
    Number.isFinite(ms) ? new Date(performance.timeOrigin + ms).toISOString().slice(11, 23) : 'no acknowledgement'
  return history
    .slice(Math.max(0, bad - 20), bad)
    .map(({ kind, value, found, callMs, returnMs }) => `${kind} ${value ?? found}: ${time(callMs)}, ${time(returnMs)}`)
    .join('\n')
}
