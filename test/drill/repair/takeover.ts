/** The advice to run `skein site takeover` if the other servers are certainly off, or have lost the site's log. */
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

export async function takeOverIfAdvised(world: World, machine: Machine): Promise<void> {
  const { admin, round } = world
  const { siteLog, warnings = [] } = (await machine.status()) ?? {}
  const { hasLog, leader, voters = [] } = siteLog ?? {}
  const hasOnlyCopy = warnings.some(({ line }) => line.includes("only this server still has the site's log"))
  const isOff = (name: string): boolean => !world.named(name)?.isOn || round.lostDisks.has(name)
  if (!hasLog || leader) return
  if (!hasOnlyCopy && !voters.every((name) => name === machine.name || isOff(name))) return
  const { text } = await admin.run('skein site takeover --yes', machine)
  round.isTakenOver ||= !text.includes('nothing was changed')
}

/** During a fault, the administrator follows only this advice. */
export async function followTakeoverAdvice(world: World): Promise<void> {
  for (const machine of world.bound!.servers.filter(({ isOn }) => isOn)) {
    const { warnings = [] } = (await machine.status()) ?? {}
    if (warnings.some(({ line }) => line.includes('skein site takeover'))) await takeOverIfAdvised(world, machine)
  }
}
