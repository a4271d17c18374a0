/** The advice "if they are certainly off, run skein site takeover". */
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

export async function takeOverIfOthersAreOff(world: World, machine: Machine): Promise<void> {
  const { admin, round } = world
  const { hasLog, leader, voters = [] } = (await machine.status())?.siteLog ?? {}
  const isOff = (name: string): boolean => !world.named(name)?.isOn || round.lostDisks.has(name)
  if (!hasLog || leader || !voters.every((name) => name === machine.name || isOff(name))) return
  const { text } = await admin.run('skein site takeover --yes', machine)
  round.isTakenOver ||= !text.includes('nothing was changed')
}

/** During a fault, the administrator follows only this advice. */
export async function followTakeoverAdvice(world: World): Promise<void> {
  for (const machine of world.bound!.servers.filter(({ isOn }) => isOn)) {
    const { warnings = [] } = (await machine.status()) ?? {}
    if (warnings.some(({ line }) => line.includes('skein site takeover'))) await takeOverIfOthersAreOff(world, machine)
  }
}
