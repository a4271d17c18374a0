import { dataDirectoryAt } from '../../../agent/framework/data-directory.ts'
import type { Invariant } from '../contracts.ts'
import { marker } from '../world/site.ts'

/** If a server has recorded a stop of its agent, `skein why` on another server shows a stop, and never the marker. */
export const invariant: Invariant = async ({ present, peers, admin, tasks }) => {
  const violations: string[] = []
  for (const machine of tasks.size === 0 ? present : []) {
    const { name, dataDirectory } = machine
    const other = peers.find((peer) => peer.name !== name)
    const search = `grep -rq '"node":"${name}".*"restartedMs"' ${dataDirectoryAt(dataDirectory).evidence}`
    if (!other || (await machine.shell(search)).exitCode !== 0) continue
    const { text } = await admin.read(`skein why node/${name}`, other)
    if (!text.includes('started again on')) violations.push(`${other.name} does not know why ${name} stopped: ${text}`)
    if (text.includes(marker)) violations.push(`the marker is in the evidence of ${name}`)
  }
  return violations
}
