/** A webhook receiver on the host outside the cluster. */
import type { Alert } from '../../../agent/feature/operations/alerts/model/alert.ts'
import { ports } from '../world/services.ts'
import type { World } from '../world/world.ts'

export async function addReceiver({ outside, admin }: World): Promise<void> {
  const fetch = 'async (request) => (console.log(JSON.stringify(await request.json())), new Response())'
  await outside.serve(ports.alerts, [process.execPath, '-e', `Bun.serve({ port: ${ports.alerts}, fetch: ${fetch} })`])
  // The default delay would add two minutes to each fault.
  await admin.require(`skein notify add drill --webhook http://${outside.address}:${ports.alerts} --after 10s`)
}

export async function openAlerts({ outside }: World): Promise<(Alert & { sentMs: number })[]> {
  const open = new Map<string, Alert & { sentMs: number }>()
  for (const line of (await Bun.file(outside.path(`${ports.alerts}.log`)).text()).match(/^\{.*\n/gm) ?? []) {
    const { time, wrong, over } = JSON.parse(line) as { time: string; wrong: Alert[]; over: Alert[] }
    for (const { id } of over) open.delete(id)
    for (const alert of wrong) open.set(alert.id, { ...alert, sentMs: Date.parse(time) })
  }
  return [...open.values()]
}
